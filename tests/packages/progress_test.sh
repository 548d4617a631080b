#!/bin/bash
# progress_test.sh: what tools/progress prints to a log, to a terminal, and after a failure.
set -euo pipefail
cd "$(dirname "$0")/../.."
if ! command -v script >/dev/null; then
  echo "SKIPPED: script is not installed"
  exit 77
fi
OUTPUT=$(mktemp)
export OUTPUT
trap 'rm -f "$OUTPUT"' EXIT

fail() {
  cat "$OUTPUT"
  echo "progress_test: $*"
  exit 1
}

# A build of 500 steps that ends only after its progress has been shown.
# shellcheck disable=SC2016
export BUILD='seq -f "[%g/501] Compiling" 500; until grep -q 500/501 "$OUTPUT"; do sleep 0.1; done'

REDLOCK_PROGRESS_SECONDS=1 tools/progress Build timeout 30 sh -c "$BUILD" >"$OUTPUT" ||
  fail "a log shows no progress during the build"
if grep -qE $'Compiling|\r' "$OUTPUT"; then fail "a log gets every step, or terminal codes"; fi

: >"$OUTPUT"
# shellcheck disable=SC2016
SHELL=/bin/sh TERM=xterm script -qec 'tools/progress Build timeout 30 sh -c "$BUILD"' /dev/null \
  </dev/null >"$OUTPUT" || fail "a terminal shows no progress during the build"
[ "$(wc -l <"$OUTPUT")" = 1 ] || fail "a terminal gets more than one line"

status=0
tools/progress Build sh -c 'seq -f "error %g" 900; echo error >&2; exit 3' >"$OUTPUT" 2>&1 ||
  status=$?
[ $status = 3 ] || fail "the exit status is $status instead of 3"
[ "$(grep -c ^error "$OUTPUT")" = 901 ] || fail "errors are missing"
