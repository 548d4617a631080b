#!/bin/sh
# sites_test.sh BENCH_SITES: docs/internals/benchmarks.md has the table that the program prints.
set -eu
printed=$("$1")
page=$(dirname "$0")/../docs/internals/benchmarks.md
documented=$(sed -n '/^| Sites | Masters |/,/^$/p' "$page")
if [ "$printed" != "$documented" ]; then
  printf 'docs/internals/benchmarks.md should have this table:\n%s\n' "$printed"
  exit 1
fi
