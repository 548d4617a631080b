#!/usr/bin/env bash
# What `redlock nodes` shows and how it ends, on real servers. Usage: nodes_test.sh REDLOCK [TEST]
set -euo pipefail
here=$(dirname "$(realpath "$0")")
# shellcheck source=common.sh
. "$here/common.sh"

nodes() { "$redlock" nodes "$@"; }
doctor_says() { answers 1 "$redlock" doctor "${@:2}" && contains "$scratch/exits.out" "$1"; }

it_shows_each_node() {
  answers 0 nodes
  [ "$(grep -cE '^  127\.0\.0\.1:[0-9]+ +up +yes +(Redis|Valkey) [0-9.]+ +[0-9.]+ ms$' "$scratch/exits.out")" = 3 ] ||
    fail "$(cat "$scratch/exits.out")"
  exits 0 nodes --json
  local node='\{"node":"127\.0\.0\.1:[0-9]+","state":"up","votes":true,"no_vote":null,"latency_ms":[0-9.]+,'
  node+='"server":"[^"]+","eviction":"noeviction","error":null,"entry":[0-2],"address":null,"ownership":null,"warnings":\[\]\}'
  expect_line "$scratch/exits.out" "^\\[$node,$node,$node\\]\$"
}

it_says_what_speaks_against_a_node() {
  local first=${REDLOCK_NODES%%,*}
  redis-cli -u "${first%%[?]*}" CONFIG SET maxmemory-policy allkeys-lru >"$scratch/out"
  answers 0 nodes --node "$first"
  expect_line "$scratch/exits.out" 'would evict keys under a memory limit: maxmemory-policy is allkeys-lru'
  expect_line "$scratch/exits.out" '^One node tolerates no failure'
  redis-cli -u "${first%%[?]*}" CONFIG SET maxmemory-policy noeviction >"$scratch/out"
  exits 69 nodes --node "${first%%[?]*}" || fail "$(cat "$scratch/exits.out")"
  expect_line "$scratch/exits.out" 'no vote for another [0-9.]+ s: restarted'
}

it_warns_once_of_a_node_that_can_evict() {
  local first=${REDLOCK_NODES%%,*}
  local cli=(redis-cli -u "${first%%[?]*}")
  "${cli[@]}" CONFIG SET maxmemory-policy volatile-lru >"$scratch/out"
  "${cli[@]}" CONFIG SET maxmemory 1gb >"$scratch/out"
  # The release needs a new connection, which must not repeat the warning.
  answers 0 "$redlock" run --node "$first" a -- "${cli[@]}" CLIENT KILL TYPE normal
  [ "$(grep -c 'warning: .*it can evict keys' "$scratch/exits.err")" = 1 ] || fail "$(cat "$scratch/exits.err")"
  answers 0 "$redlock" run --quiet --node "$first" b -- true
  if contains "$scratch/exits.err" evict; then fail "--quiet prints the warning"; fi
  answers 0 "$redlock" acquire --ttl 1m --node "$first" c
  expect_line "$scratch/exits.err" 'warning: .*it can evict keys'
  "${cli[@]}" CONFIG SET maxmemory 1 >"$scratch/out"
  "${cli[@]}" CONFIG SET maxmemory 1gb >"$scratch/out"
  answers 69 nodes --node "$first" --json
  expect_line "$scratch/exits.out" '"no_vote":"evicted".*"warnings":\[\{"code":"eviction","text":"it has evicted keys'
  answers 69 nodes --node "$first"
  expect_line "$scratch/exits.out" 'warning: it has evicted keys'
}

it_reports_the_guard_that_max_ttl_asks_for() {
  local fresh=(--node "${REDLOCK_NODES%%[?]*}") guard='no vote for another 39[0-6][0-9][. ]'
  exits 69 nodes "${fresh[@]}" --max-ttl 1h
  expect_line "$scratch/exits.out" "$guard"
  answers 1 "$redlock" status "${fresh[@]}" --max-ttl 1h r
  expect_line "$scratch/exits.out" "$guard"
  expect 64 "$redlock" doctor --max-ttl 0
  await doctor_says 'has just started' "${fresh[@]}" --max-ttl 1h
  expect_line "$scratch/exits.out" "$guard"
  await doctor_says 'has just started' "${fresh[@]}" --max-ttl 1s
  expect_line "$scratch/exits.out" 'no vote for another [1-6][0-9] s'
}

it_skips_the_guard_of_a_throw_away_server_and_calls_that_unsafe() {
  local fresh=${REDLOCK_NODES%%[?]*}
  exits 69 "$redlock" run --node "$fresh" a -- true
  expect_line "$scratch/exits.err" 'restart_guard=0 .* second holder'
  answers 0 "$redlock" run --node "$fresh?restart_guard=0" a -- true
  expect_line "$scratch/exits.err" 'warning: .*restart_guard=0'
  doctor_says '"severity":"unsafe","finding":"restart_guard"' --json --node "$fresh?restart_guard=0"
}

it_shows_that_clients_disagree_on_the_ttl_limit() {
  local plain=${REDLOCK_NODES%%,*}
  expect 64 "$redlock" run --node "$plain&ttl_limit=10s" --ttl 11s a -- true
  "$redlock" run --node "$plain" --wait 1m a -- sleep 100 &
  await exits 0 "$redlock" status --node "$plain" a
  await exits 1 "$redlock" doctor --node "$plain&ttl_limit=10s"
  await doctor_says 'another one can use TTLs up to 60 s' --node "$plain&ttl_limit=10s"
  for _ in 1 2 3 4 5 6 7 8; do
    doctor_says 'another client has a ttl_limit of 10 s' --node "$plain"
    answers 0 nodes --node "$plain&ttl_limit=10s"
    expect_line "$scratch/exits.out" 'warning: .*another one can use TTLs up to 60 s'
  done
  doctor_says 'first set max_ttl to 10 s' --node "$plain" --change-to "$plain&ttl_limit=10s"
  doctor_says 'keep max_ttl, lower all TTLs to 60 s or less, and wait 300 s; only then set max_ttl' \
    --node "$plain" --max-ttl 5m --change-to "$plain&ttl_limit=10s"
}

it_waits_for_a_quorum_but_not_for_a_holder() {
  local job
  answers 0 "$redlock" acquire --ttl 1m held
  expect 75 "$redlock" run --wait-for-quorum forever held -- true
  expect 69 "$redlock" acquire --node 127.0.0.1:1 --wait-for-quorum 300ms a
  send_signal STOP "$(server_pid 1)" "$(server_pid 2)"
  "$redlock" run --wait-for-quorum 1m --node-timeout 200ms a -- true 2>"$scratch/err" &
  job=$!
  await contains "$scratch/err" 'waiting for a quorum'
  send_signal CONT "$(server_pid 1)" "$(server_pid 2)"
  expect_end 0 "$job"
  "$redlock" run --node 127.0.0.1:1 --wait-for-quorum forever a -- true 2>"$scratch/never" &
  job=$!
  await contains "$scratch/never" 'waiting for a quorum'
  send_signal TERM "$job"
  expect_end 143 "$job"
}

it_waits_for_running_clients_after_a_restart() {
  expect 64 nodes --after-restart --require all
  expect 64 nodes --after-restart --require quorum --wait 1s
  local patient=(--node-timeout 20s --connect-timeout 20s)
  answers 69 nodes --require all --wait 1ns --after-restart "${patient[@]}"
  expect_line "$scratch/exits.err" 'all nodes vote, but running clients may still be reconnecting'
  answers 0 nodes --require all --wait 1ns
}

it_counts_no_vote_for_a_node_whose_writes_are_paused() {
  local -a ports
  mapfile -t ports < <(node_ports)
  redis-cli -p "${ports[0]}" CLIENT PAUSE 600000 WRITE >/dev/null
  answers 0 nodes
  expect_line "$scratch/exits.out" ":${ports[0]} +up +no "
  redis-cli -p "${ports[1]}" CLIENT PAUSE 600000 WRITE >/dev/null
  answers 69 nodes
  expect_line "$scratch/exits.out" '^No new locks: 1 of 3 nodes vote'
  expect_line "$scratch/exits.out" ' -> likely causes: a failover, CLIENT PAUSE WRITE$'
  answers 69 nodes --json
  expect_line "$scratch/exits.out" '"votes":false.*"votes":false.*"votes":true'
}

it_counts_no_vote_for_a_node_that_denies_scripts() {
  local port
  for port in $(node_ports); do redis-cli -p "$port" ACL SETUSER default -@scripting >/dev/null; done
  answers 69 nodes
  expect_line "$scratch/exits.out" ': grants no lock: NOPERM .*eval'
}

# The limit at which only the sockets fail depends on the build, so this tries each. It uses
# renew, since acquire opens one more descriptor of its own, in a race with the sockets.
it_blames_no_node_for_a_client_without_descriptors() {
  if grep -q libubsan "$redlock"; then skip "the checks of UBSan need descriptors"; fi
  local limit token
  answers 0 "$redlock" acquire --ttl 1m r
  token=$(cat "$scratch/exits.out")
  for limit in {8..24}; do
    (ulimit -n "$limit" && exec "$redlock" renew r "$token") >>"$scratch/renew" 2>&1 || true
    (ulimit -n "$limit" && exec "$redlock" doctor) >>"$scratch/doctor" 2>&1 || true
  done
  expect_line "$scratch/renew" 'cannot connect: Too many open files, so close files in this process'
  # A finding's fix comes after the lines of the other nodes that share the finding.
  grep -v ' likewise$' "$scratch/doctor" >"$scratch/findings"
  grep -A1 'cannot connect: Too many open files$' "$scratch/findings" | grep -e '->' >"$scratch/fixes" ||
    fail "doctor names no lack of descriptors: $(cat "$scratch/doctor")"
  if grep -v 'ulimit -n' "$scratch/fixes"; then fail "doctor blames a node"; fi
}

it_ends_with_69_without_a_quorum() {
  exits 69 nodes --node 127.0.0.1:1 --node 127.0.0.1:2 || fail "$(cat "$scratch/exits.out")"
  expect_line "$scratch/exits.out" '^127\.0\.0\.1:1: cannot connect: Connection refused$'
  # Half of them is no quorum.
  exits 69 nodes --node "${REDLOCK_NODES%%,*}" --node redis://127.0.0.1:1 ||
    fail "$(cat "$scratch/exits.out")"
  expect_line "$scratch/exits.out" '^No new locks: 1 of 2 nodes vote, 2 needed\.$'
}

main "$1" "${2-}" "$1" sandbox -n 3 --
