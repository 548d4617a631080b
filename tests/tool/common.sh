# shellcheck shell=bash
# What the tests of the command-line tool share: running each test by itself, and waiting for
# conditions. Sourced, never run.
#
# A test is a function whose name begins with it_. It waits for a state with `await`, and checks the
# command under test with `expect` or `answers`. It never awaits that command's exit code, because
# that would hide a wrong answer.

SIGNALS=$(realpath "$(dirname "${BASH_SOURCE[0]}")/../../tools/signals.sh")
# shellcheck source=tools/signals.sh
. "$SIGNALS"

readonly patience=60  # seconds; only a failing test ever waits so long
readonly start="$SECONDS"

fail() {
  echo "FAILED: ${FUNCNAME[1]}: $*" >&2
  exit 1
}

# Ends a test that cannot run on this machine.
skip() {
  echo "SKIPPED: $*" >&2
  exit 77
}

# Skips the test unless this program is installed.
need() { type "$1" >/dev/null 2>&1 || skip "$1 is not installed"; }

# Runs a command until it succeeds.
await() {
  until "$@"; do
    ((SECONDS - start < patience)) || fail "waited in vain for: $*"
    sleep 0.05
  done
}

# Runs a command and checks its exit code.
expect() {
  local code=$1 got=0
  shift
  "$@" || got=$?
  [ "$got" -eq "$code" ] || fail "exit code $got instead of $code: $*"
}

# Is the exit code of a command this one?
exits() {
  local code=$1 got=0
  shift
  "$@" >"$scratch/exits.out" 2>"$scratch/exits.err" || got=$?
  [ "$got" -eq "$code" ]
}

# Checks the exit code of the tool's first answer, and keeps the output as `exits` does. Under load a
# node may miss its timeout at any moment. Only that is no answer, and repeats the command.
answers() {
  local code=$1 got
  shift
  while :; do
    got=0
    "$@" >"$scratch/exits.out" 2>"$scratch/exits.err" || got=$?
    if [ "$got" -eq "$code" ]; then return; fi
    if [ "$got" -ne 69 ] || ((SECONDS - start >= patience)) ||
      ! grep -qE 'timed.out|timeout|no reply (with)?in|too.slow' "$scratch/exits.out" "$scratch/exits.err"; then
      fail "exit code $got instead of $code: $*: $(cat "$scratch/exits.out" "$scratch/exits.err")"
    fi
  done
}

# Waits for the end of our child and checks its exit code.
expect_end() {
  local code=$1 child=$2 got=0
  wait "$child" || got=$?
  [ "$got" -eq "$code" ] || fail "process ended with $got instead of $code"
}

contains() { grep -qF -e "$2" "$1"; }

# Checks that a file has a line that matches.
expect_line() { grep -qE -e "$2" "$1" || fail "no line '$2' in: $(cat "$1")"; }

# A process that ended and was not waited for yet by its parent is gone too.
gone() {
  local state
  state=$(sed 's/.*) //; s/ .*//' "/proc/$1/stat" 2>/dev/null) || return 0
  [ -z "$state" ] || [ "$state" = Z ]
}

# The server of the sandbox with this number.
server_pid() { cat "$REDLOCK_SANDBOX/$1/pid"; }

node_ports() { tr , '\n' <<<"$REDLOCK_NODES" | sed 's/.*://; s/?.*//'; }

kill_servers() {
  local n
  for n in "$@"; do send_signal KILL "$(server_pid "$n")"; done
  for n in "$@"; do await gone "$(server_pid "$n")"; done
}

# main REDLOCK TEST [AROUND...]: runs one test; or, if TEST is empty, all in turn, each by the
# command AROUND (a sandbox of its own, say) and within 150 seconds, and shows the output of those
# that fail. Returns 77, which ctest reports as a skip, if none failed and some were skipped.
main() {
  redlock=$(realpath "$1")
  local name=$2 failures=0 skips=0 count=0 code
  shift 2
  scratch=$(mktemp -d)
  trap 'clean_up' EXIT
  if [ -n "$name" ]; then
    "$name"
    return 0
  fi
  for name in $(compgen -A function it_); do
    count=$((count + 1))
    code=0
    timeout 150 "$@" bash "$0" "$redlock" "$name" >"$scratch/output" 2>&1 || code=$?
    if [ "$code" -eq 0 ]; then
      echo "ok $name"
    elif [ "$code" -eq 77 ] && grep -q '^SKIPPED: ' "$scratch/output"; then
      echo "skipped $name: $(sed -n 's/^SKIPPED: //p' "$scratch/output")"
      skips=$((skips + 1))
    else
      echo "not ok $name"
      sed 's/^/    /' "$scratch/output"
      failures=$((failures + 1))
    fi
  done
  echo "$((count - failures - skips)) passed, $failures failed, $skips skipped"
  [ "$failures" -eq 0 ] || return 1
  [ "$skips" -eq 0 ] || return 77
}

clean_up() {
  signal_jobs TERM
  rm -rf "$scratch"
}
