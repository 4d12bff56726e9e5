# When a tag such as v1.2.3 is pushed, publishes the package to npm with a provenance attestation,
# and then the documentation to GitHub Pages. "Releasing" in CONTRIBUTING.md lists the settings that
# this needs. Actions are pinned by commit, because their tags can be moved.
name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  ci:
    uses: ./.github/workflows/ci.yml

  publish:
    needs: ci
    runs-on: ubuntu-latest
    timeout-minutes: 15
    environment: npm
    permissions:
      contents: read
      id-token: write # Required for provenance and trusted publishing.
    steps:
      - uses: actions/checkout@d23441a48e516b6c34aea4fa41551a30e30af803 # v6.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@249970729cb0ef3589644e2896645e5dc5ba9c38 # v6.5.0
        with:
          node-version: 24
          package-manager-cache: false
      - name: Check that the tag matches the version in package.json
        run: test "$GITHUB_REF_NAME" = "v$(node -p 'require("./package.json").version')"
      - run: npm ci --ignore-scripts
      # Provenance requires package.json to name the repository that runs this workflow.
      - run: npm pkg set repository.type=git "repository.url=git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git"
      - name: Link to GitHub for the files that the package does not include
        run: |
          base="$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME"
          sed -i -E "s#\]\((\.\./\.\./)?(spec/|CONTRIBUTING)#]($base/\2#g" README.md CHANGELOG.md lib/docs/*.md
      - run: npm pack # Builds the package, through its prepare script.
      - name: Publish
        env:
          DIST_TAG: ${{ contains(github.ref_name, '-') && 'next' || 'latest' }}
        run: npm publish ./*.tgz --provenance --access public --tag "$DIST_TAG"

  # A job of its own, so that the site's dependencies never run with permission to publish.
  build-site:
    needs: publish
    if: ${{ !contains(github.ref_name, '-') }} # A prerelease does not replace the site.
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      contents: read
      pages: read
    steps:
      - uses: actions/checkout@d23441a48e516b6c34aea4fa41551a30e30af803 # v6.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@249970729cb0ef3589644e2896645e5dc5ba9c38 # v6.5.0
        with:
          node-version: 24
          package-manager-cache: false
      - name: Look up the site's URL, which determines its base path
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          url=$(gh api "repos/$GITHUB_REPOSITORY/pages" --jq .html_url)
          echo "DOCS_URL=$url" >>"$GITHUB_ENV"
      - run: npm ci --ignore-scripts
      - run: npm run docs
      - uses: actions/upload-pages-artifact@fc324d3547104276b827a68afc52ff2a11cc49c9 # v5.0.0
        with:
          path: .cache/docs

  deploy-site:
    needs: build-site
    runs-on: ubuntu-latest
    timeout-minutes: 15
    environment:
      name: github-pages
      url: ${{ steps.deploy.outputs.page_url }}
    permissions:
      pages: write
      id-token: write # Proves to GitHub Pages which tag is deploying.
    steps:
      - id: deploy
        uses: actions/deploy-pages@cd2ce8fcbc39b97be8ca5fce6e763baed58fa128 # v5.0.0
