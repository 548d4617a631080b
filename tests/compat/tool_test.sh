#!/bin/bash
# The flags, variables, exit codes and JSON fields of each released tool. Frozen: if a test fails,
# fix the tool. Usage: tool_test.sh REDLOCK [TEST]
set -euo pipefail
here=$(dirname "$(realpath "$0")")
# shellcheck source=../tool/common.sh
. "$here/../tool/common.sh"

gives() { await exits "$1" "$redlock" "${@:2}"; }  # CODE ARGUMENT…

expect_fields() {
  local field
  for field; do expect_line "$scratch/exits.out" "\"$field\":"; done
}

expect_flags() {  # COMMAND FLAG…
  local flag
  "$redlock" "$1" --help >"$scratch/help"
  for flag in "${@:2}"; do expect_line "$scratch/help" "^ +(-[a-z], *)?--$flag( |\$)"; done
}

use_common_interface() {  # TTL_FLAG…
  local command token flags=("$@" --no-restart-guard --no-clock-guard)
  for command in run acquire renew release status; do
    expect_flags "$command" node password-file resource
  done
  gives 0 --version
  gives 0 sandbox --nodes 1 -- printenv REDLOCK_NODES REDLOCK_SANDBOX
  gives 0 run "${flags[@]}" --wait forever --policy fixed --stop-margin 1s --kill-after 1s \
    --resource=-job -- printenv REDLOCK_RESOURCE REDLOCK_TOKEN
  expect_line "$scratch/exits.out" '^-job$'
  gives 7 run --policy exponential job -- sh -c 'exit 7'
  gives 126 run job -- "$scratch/help"
  gives 127 run job -- "$scratch/missing"
  gives 64 acquire --ttl 61s r

  gives 0 acquire "${flags[@]}" --wait 30s --policy hybrid --json r
  expect_fields resource token valid_ms
  token=$(sed 's/.*"token":"\([^"]*\)".*/\1/' "$scratch/exits.out")
  gives 0 renew "${flags[@]}" --json r "$token"
  expect_fields resource token valid_ms
  gives 75 acquire --policy spin r
  gives 0 status --json r
  expect_fields resource held holder votes nodes node answer ttl_ms
  gives 74 release r "$token"  # once it is gone
  gives 74 renew r "$token"
  gives 0 acquire --ttl 1m r
  gives 0 release --force --yes r
  gives 1 status r
  gives 78 acquire --node "redis://nobody:wrong@127.0.0.1:$(node_ports | sed -n 1p)" r
  gives 69 acquire --node "unix:$scratch/missing" r
}

it_keeps_the_interface_of_bd41aff() {
  use_common_interface --ttl 1h --max-ttl 1h
  gives 0 acquire --ttl 1h --max-ttl 2h --json long
  expect_line "$scratch/exits.out" '"valid_ms":3[0-9]{6}[,}]'
  gives 64 acquire --ttl 10s --max-ttl 5s r
  expect_line "$scratch/exits.err" '--ttl is 10 s, above --max-ttl, 5 s'
  gives 64 acquire --max-ttl 0 r
}

it_keeps_the_interface_of_20a68ef() {
  use_common_interface --ttl 1m
  local command
  for command in run acquire renew release status list top nodes doctor bench; do
    expect_flags "$command" node password-file tls-ca tls-cert tls-key tls-name
  done
  gives 0 run --fence --hold-at-least 1ms a b -- printenv REDLOCK_FENCE
  gives 0 run --owner me owned -- "$redlock" run --owner me owned -- true
  gives 0 run --permits 2 pool -- "$redlock" status --json pool
  expect_fields holders shared permits
  expect_line "$scratch/exits.out" '"answer":"held"'
  gives 0 run --shared book -- "$redlock" list --json 'bo*'
  expect_fields resource held holder holders votes left_ms waiting
  gives 0 top --every 1ms --times 2
  gives 0 nodes --no-restart-guard --no-clock-guard --json
  expect_fields node state votes no_vote latency_ms server eviction error
  gives 1 doctor --node "unix:$scratch/missing" --json
  expect_fields severity finding node what fix
  expect_flags bench plot
  gives 0 bench --no-restart-guard --no-clock-guard --for 50ms --at-once 2 --json
  expect_fields nodes quorum median_ms p99_ms per_second failed
}

main "$1" "${2-}" "$1" sandbox -n 3 --
