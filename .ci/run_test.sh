#!/bin/bash
# run_test.sh: .ci/run selects the right stages and reports their failures, and every long stage is
# in a group that CONTRIBUTING.md names. It works on a copy, by a relative path from another
# directory.
set -euo pipefail
source=$(cd "$(dirname "$0")/.." && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir -p "$work"/{bin,clone/{.ci,tools}}
cp "$source"/.ci/{run,stages.txt} "$work/clone/.ci"
cp "$source/tools/signals.sh" "$work/clone/tools"
cd "$work"
printf '#!/bin/sh\n"%s/tools/packages.sh" --names "$@" >>"%s/installed"\n' "$source" "$work" \
  >clone/tools/packages.sh
chmod +x clone/tools/packages.sh
ln -s /bin/true clone/tools/check
ln -s /bin/true bin/bash

fail() {
  echo "run_test.sh: $*" >&2
  exit 1
}

expect_same() {  # CLAIM EXPECTED FOUND
  if [ -z "$2" ] || ! diff <(sort <<<"$2") <(sort <<<"$3"); then fail "expected that $1"; fi
}

# .ci/run starts each of several stages with the bash in PATH, which does nothing here.
selected_by() {  # ARGUMENT…
  PATH=$work/bin:$PATH clone/.ci/run "$@" | sed -n 's/^=== \([^ ]*\)$/\1/p'
}

if ! clone/.ci/run check check_rest >log 2>&1 || ! grep -qx '2 passed, 0 failed' log; then
  fail "two stages did not pass: $(cat log)"
fi

# Some stages start a Python program, which then installs their other packages.
grep -qE '(^| )python3( |$)' installed || fail "Python was not installed before the stages"

status=0
selected_by core no_such_name >log 2>usage || status=$?
if [ $status != 64 ] || [ -s log ]; then fail "an unknown name was not refused at once"; fi

# shellcheck disable=SC2016  # the backquotes are Markdown
mapfile -t groups < <(sed -n '/^## Long stages/,/^## /s/^| `\([a-z]*\)` |.*/\1/p' \
  "$source/CONTRIBUTING.md")
expect_same "CONTRIBUTING.md names exactly the groups" \
  "$(sed -n 's/^groups: //p' usage | tr ' ' '\n')" "$(printf '%s\n' "${groups[@]}")"

long=$(comm -23 <(selected_by --long | sort) <(selected_by | sort))
expect_same "the groups have exactly the long stages" "$long" "$(selected_by "${groups[@]}")"
expect_same "the weekly workflow runs exactly the long stages" "$long" \
  "$(clone/.ci/run --weekly | grep -oP '"stage":"\K[^"]+')"
expect_same "groups and stages can be mixed, and no stage runs twice" \
  "$(selected_by core && echo tsan)" "$(selected_by sim core tsan)"

# The default run has these two in the background, which must not hide their failures.
for stage in lint sanitized; do
  rm bin/bash
  # shellcheck disable=SC2016  # for the script to expand
  printf '#!/bin/sh\necho "output of $2"\n[ "$2" != %s ]\n' $stage >bin/bash
  chmod +x bin/bash
  if PATH=$work/bin:$PATH clone/.ci/run >log 2>&1 || ! grep -q "; failed: $stage\$" log; then
    fail "the failure of $stage was not reported: $(cat log)"
  fi
  expect_same "each stage's output is shown once" \
    "$(sed -n 's/^=== \([^ ]*\)$/\1/p' log)" "$(sed -n 's/^output of //p' log)"
done
