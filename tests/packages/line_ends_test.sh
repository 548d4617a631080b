#!/bin/bash
# line_ends_test.sh: git leaves the files as they are, even for a user with core.autocrlf.
set -euo pipefail
source=$(cd "$(dirname "$0")/../.." && pwd)
if [ ! -e "$source/.git" ] || ! git -C "$source" rev-parse; then
  echo "SKIPPED: this is not a checkout that git can read"
  exit 77
fi
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

for setting in true false; do
  git -C "$source" -c core.autocrlf=$setting checkout-index --all --prefix="$work/$setting/"
done
diff --recursive --brief "$work/true" "$work/false"
