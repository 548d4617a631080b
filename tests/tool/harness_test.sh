#!/usr/bin/env bash
# Tests that the checks of common.sh can fail. Usage: harness_test.sh /bin/true [TEST]
set -euo pipefail
here=$(dirname "$(realpath "$0")")
# shellcheck source=common.sh
. "$here/common.sh"

# Fails the first time, with this code and message, and succeeds from then on.
fails_once() {  # CODE MESSAGE
  if [ -e "$scratch/called" ]; then return 0; fi
  touch "$scratch/called"
  echo "$2" >&2
  return "$1"
}

it_repeats_a_command_after_a_timeout() { answers 0 fails_once 69 'timed_out: 127.0.0.1:1'; }

it_does_not_repeat_a_command_after_a_wrong_answer() {
  local code
  for code in 69 75; do
    rm -f "$scratch/called"
    if (answers 0 fails_once "$code" refused); then fail "exit code $code was hidden"; fi
  done
}

# Runs a test file with these functions, and checks its exit code.
expect_suite() {  # CODE FUNCTIONS
  printf '%s\n' "set -e; . '$here/common.sh'" "$2" "main \"\$1\" \"\${2-}\"" >"$scratch/suite"
  expect "$1" bash "$scratch/suite" "$redlock" >"$scratch/out"
}

it_reports_a_skip_unless_a_test_fails() {
  expect_suite 77 'it_a() { need no-such-program; }; it_b() { :; }'
  expect_line "$scratch/out" '^skipped it_a: no-such-program is not installed$'
  expect_suite 1 'it_a() { need no-such-program; }; it_b() { false; }'
  expect_suite 1 'it_a() { exit 77; }'
  expect_suite 0 'it_a() { need sh; }'
}

main "$1" "${2-}"
