#!/bin/bash
# run_test.sh: .ci/run finds its stages when it is called by a relative path from another directory.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir -p "$work"/clone/{.ci,tools}
cp "$(dirname "$0")"/{run,stages.txt} "$work/clone/.ci"
cp "$(dirname "$0")/../tools/signals.sh" "$work/clone/tools"
cd "$work"
ln -s /bin/true clone/tools/packages.sh
ln -s /bin/true clone/tools/check

if ! clone/.ci/run check check_rest >log 2>&1 || ! grep -qx '2 passed, 0 failed' log; then
  cat log
  exit 1
fi
