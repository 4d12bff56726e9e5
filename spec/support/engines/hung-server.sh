#!/bin/sh
# Stands in for a server that hangs during startup, and ignores SIGTERM.
trap '' TERM
echo 'Loading data' >&2
exec sleep 30
