import ts from 'typescript';

/** A use of `@Idempotent`, `makeIdempotent` or `runIdempotent` in an example. */
export interface ProtectedMethod {
  /** Empty if the call neither decorates a method nor initializes a variable. */
  readonly name: string;
  /** The source code of the method's own `ttl`. */
  readonly ttl: string | undefined;
}

export function listProtectedMethods(code: string): ProtectedMethod[] {
  return findNodes(code, ts.isCallExpression)
    .filter(({ expression }) => /^(make|run)?Idempotent$/.test(expression.getText()))
    .map(({ arguments: args, parent }) => {
      const declaration = ts.isDecorator(parent) ? parent.parent : parent;
      const options = args.find(ts.isObjectLiteralExpression);
      const properties = options?.properties.filter(ts.isPropertyAssignment) ?? [];
      const ttls = properties.filter((property) => getName(property) === 'ttl');
      return { name: getName(declaration) ?? '', ttl: ttls.at(-1)?.initializer.getText() };
    });
}

/** Lists the names that an object literal sets more than once. */
export function listRepeatedProperties(code: string): string[] {
  return findNodes(code, ts.isObjectLiteralExpression).flatMap(({ properties }) =>
    properties
      .flatMap((property) => getName(property) ?? [])
      .filter((name, index, names) => names.indexOf(name) < index),
  );
}

function getName(node: ts.Node): string | undefined {
  return (node as ts.NamedDeclaration).name?.getText();
}

function findNodes<Found extends ts.Node>(
  code: string,
  matches: (node: ts.Node) => node is Found,
): Found[] {
  const found: Found[] = [];
  function visit(node: ts.Node): void {
    if (matches(node)) found.push(node);
    node.forEachChild(visit);
  }
  visit(ts.createSourceFile('example.ts', code, ts.ScriptTarget.Latest, true));
  return found;
}
