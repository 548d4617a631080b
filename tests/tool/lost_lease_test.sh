#!/usr/bin/env bash
# `redlock run` keeps the remaining keys of a lost lease until its job has ended.
# Usage: lost_lease_test.sh REDLOCK [TEST]
set -euo pipefail
here=$(dirname "$(realpath "$0")")
# shellcheck source=common.sh
. "$here/common.sh"

on_node() { redis-cli -p "$(node_ports | sed -n "$1p")" "${@:2}"; }  # NUMBER COMMAND...
has_key() { [ "$(on_node "$1" EXISTS redlock:r)" = 1 ]; }
lacks_key() { ! has_key "$1"; }

# Starts a job that survives SIGTERM, and makes its lease lose two of its three keys. The first
# renewal finds that out, and leaves two thirds of the TTL for the test.
lose_the_lease() {
  cd "$scratch"
  # shellcheck disable=SC2016  # the job's shell expands it
  env --default-signal "$redlock" run --wait 30s --ttl 24s --kill-after 1h r -- \
    sh -c 'echo $PPID >watchdog.pid; trap "" INT HUP; exec "$0" job drain' "$here/worker.sh" 2>err &
  holder=$!
  await test -s job.pid
  local node
  for node in 1 2 3; do await has_key "$node"; done
  for node in 2 3; do on_node "$node" DEL redlock:r >/dev/null; done
  await test -s job.signals
  await contains err 'lost the lock on r'
}

expect_kept_key() {
  ! gone "$(cat job.pid)" || fail "the job has ended"
  answers 75 "$redlock" acquire --node "${REDLOCK_NODES%%,*}" r
}

has_logged() { (($(wc -l <job.signals) >= $1)); }

# One loss serves all cases, since each takes a renewal period.
it_keeps_the_keys_through_signals_and_the_death_of_the_watchdog() {
  lose_the_lease
  expect_kept_key

  send_signal INT "$holder"
  send_signal HUP "$holder"
  send_signal TERM "$holder"
  await has_logged 2
  expect_kept_key

  signal_descendant KILL "$(cat watchdog.pid)" $$
  await contains err 'the watchdog process has died'
  expect_kept_key

  on_node 1 PERSIST redlock:r >/dev/null  # only a release can remove it now
  touch finish
  expect_end 74 "$holder"
  await lacks_key 1
}

# The watchdog kills an orphaned job shortly before the last expiry, and not at once.
it_leaves_the_keys_and_lets_the_job_drain_if_it_is_killed() {
  lose_the_lease
  send_signal KILL "$holder"
  expect_end 137 "$holder"
  expect_kept_key
  touch finish
  await gone "$(cat watchdog.pid)"
  has_key 1 || fail "the key is gone"
}

main "$1" "${2-}" "$1" sandbox -n 3 --
