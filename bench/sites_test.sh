#!/bin/sh
# sites_test.sh BENCH_SITES: docs/performance.md has the table that the program prints.
set -eu
printed=$("$1")
documented=$(sed -n '/^| Sites | Masters |/,/^$/p' "$(dirname "$0")/../docs/performance.md")
if [ "$printed" != "$documented" ]; then
  printf 'docs/performance.md should have this table:\n%s\n' "$printed"
  exit 1
fi
