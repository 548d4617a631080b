#!/usr/bin/env bash
# test.sh WORKER [OPTION]: runs two workers through three faults, in a guarded sandbox.
set -eu
log=$REDLOCK_SANDBOX/workers.log
: >"$log"
trap 'jobs -p | xargs -r kill' EXIT
fail() { echo "FAILED: $*" && exit 1; }
count() { grep -c "$1" "$log" || true; }
await() {  # PATTERN [NUMBER OF LINES]
  local end=$((SECONDS + 40))
  until (($(count "$1") >= ${2:-1})); do ((SECONDS < end)) || fail "no '$1'"; sleep 0.1; done
}
check() {  # Once a holder has written, no earlier one may write.
  grep writes "$log" | sort --check=quiet --numeric-sort || fail "two holders wrote"
}

REDLOCK_NODES=$(redlock fault route a) "$1" a "${@:2}" >>"$log" &
await 'a writes' 10
REDLOCK_NODES=$(redlock fault route b) "$1" b "${@:2}" >>"$log" &

echo "A minority dies, and the holder works on."
redlock fault kill 1
await 'a writes' $(($(count 'a writes') + 60))  # two TTLs
(($(count granted) == 1 && $(count lost) == 0)) || fail "the lock has changed hands"

echo "The holder is cut off, and stops before the other worker starts."
redlock fault cut 1 2 3 --route a
await 'b writes' 10
check
await 'a lost'

echo "A majority restarts, and no lock is granted during its guard."
start=$SECONDS grants=$(count granted)
redlock fault restart 1 2
redlock fault heal
await granted $((grants + 1))
((SECONDS - start >= 10)) || fail "there was no pause"
check
echo "Passed. The pause took $((SECONDS - start)) s."
