#!/bin/bash
# What scripts rely on: the fields of the JSON output, and the flags that no other test passes.
# Usage: interface_test.sh REDLOCK [TEST]
set -euo pipefail
here=$(dirname "$(realpath "$0")")
# shellcheck source=common.sh
. "$here/common.sh"

gives() { answers "$1" "$redlock" "${@:2}"; }  # CODE ARGUMENT…

expect_fields() {
  local field
  for field; do expect_line "$scratch/exits.out" "\"$field\":"; done
}

has_a_waiter() { exits 0 "$redlock" status --json r && contains "$scratch/exits.out" '"waiting":1,'; }

it_prints_the_fields_of_a_lock() {
  local token
  gives 0 acquire --wait 30s --ttl 1m --fence --json r
  expect_fields resource token valid_ms fence
  token=$(sed 's/.*"token":"\([^"]*\)".*/\1/' "$scratch/exits.out")
  gives 0 renew --ttl 1m --json r "$token"
  expect_fields resource token valid_ms

  "$redlock" run --wait 50s --shared r -- true &
  await has_a_waiter
  local common=(resource held holder holders votes taken foreign
    waiters client shared permits waited_ms longest_wait_ms)
  expect_fields "${common[@]}" nodes node answer ttl_ms key_ttl_ms last_fence
  gives 0 list --json
  expect_fields "${common[@]}" left_ms waiting
}

it_prints_the_fields_of_the_nodes() {
  gives 0 nodes --json
  expect_fields node state votes no_vote latency_ms server eviction error ownership entry address
  gives 0 nodes --node "${REDLOCK_NODES%%\?*}?restart_guard=0" --json
  expect_line "$scratch/exits.out" '"warnings":\[\{"code":"restart_guard","text":"'
  gives 0 bench --for 50ms --at-once 2 --json
  expect_fields nodes quorum median_ms p99_ms per_second failed
}

it_prints_the_fields_of_the_findings() {
  gives 1 doctor --node "unix:$scratch/missing" --json
  expect_fields severity finding node what fix
  gives 1 doctor --change-to "${REDLOCK_NODES%%,*}" --json
  expect_line "$scratch/exits.out" '"severity":"unsafe","finding":"change"'
  expect_fields steps
}

it_finds_that_its_own_guard_is_off() {
  local flag
  for flag in --no-restart-guard --no-clock-guard; do
    gives 0 doctor "$flag" --json
    expect_line "$scratch/exits.out" '"severity":"weak","finding":"guard_off"'
  done
}

it_finds_a_lock_that_outlasts_a_new_ttl_limit() {
  local first=${REDLOCK_NODES%%,*}
  gives 0 acquire --node "$first" --wait 30s --ttl 1m long
  gives 0 doctor --node "$first" --max-ttl 10s --change-to "$first&ttl_limit=10s" --json
  expect_line "$scratch/exits.out" '"severity":"weak","finding":"long_ttl"'
}

it_locks_without_batching() {
  answers 75 "$redlock" run --wait 30s --no-batching a --resource b -- "$redlock" run b -- true
}

it_has_the_flags_for_tls_and_sentinels_in_every_command() {
  local command flag
  for command in run acquire renew release status list top nodes doctor bench; do
    gives 0 help "$command"
    "$redlock" "$command" --help | cmp - "$scratch/exits.out" || fail "two helps for $command"
    for flag in tls-accept-announced-ip sentinel-password-file {sentinel-,}tls-{ca,cert,key,name}; do
      expect_line "$scratch/exits.out" "^ +--$flag( |\$)"
    done
  done
}

main "$1" "${2-}" "$1" sandbox -n 3 --
