#!/usr/bin/env bash
# What `redlock status` shows and how it ends, on real servers. Usage: status_test.sh REDLOCK [TEST]
# shellcheck disable=SC2016  # what stands in single quotes is expanded by the commands
set -euo pipefail
here=$(dirname "$(realpath "$0")")
# shellcheck source=common.sh
. "$here/common.sh"

readonly no_waiters='"waiting":0,"waiters":\[\],"longest_wait_ms":null'

status() { "$redlock" status "$@"; }

# Holds a lock until the test is over.
hold() {
  "$redlock" run --wait 30s --ttl 30s --resource="$1" -- \
    sh -c 'echo >"$0"; while [ -e "$0" ]; do sleep 0.05; done' "$scratch/held" &
  holder=$!
  await test -e "$scratch/held"
}

let_go() {
  send_signal TERM "$holder"
  expect_end 143 "$holder"
}

# Checks the exit code of status, and tells whether its JSON matches.
shows() {
  local code=$1 pattern=$2
  shift 2
  answers "$code" status --json "$@" && grep -qE -e "$pattern" "$scratch/exits.out"
}

readonly node_pattern='\{"node":"127\.0\.0\.1:[0-9]+"'

it_shows_a_free_resource() {
  answers 1 status r
  expect_line "$scratch/exits.out" '^r: not held \(0 of 3 nodes, 2 needed\)$'
  local node="$node_pattern,\"answer\":\"absent\",\"holder\":null,\"ttl_ms\":null,\"taken\":false,\"foreign\":false,\"key_ttl_ms\":null\\}"
  local lock='"resource":"r","held":false,"holder":null,"holders":\[\],"shared":false,"permits":null,"votes":0'
  await shows 1 "^\\[\\{$lock,\"nodes\":\\[$node,$node,$node\\],\"taken\":false,\"foreign\":false,\"last_fence\":null,$no_waiters\\}\\]\$" r
}

it_shows_who_holds_a_resource() {
  hold r
  local name='"[^"]+:[0-9]+"'
  local node="$node_pattern,\"answer\":\"held\",\"holder\":$name,\"ttl_ms\":[0-9]+,\"taken\":true,\"foreign\":false,\"key_ttl_ms\":[0-9]+\\}"
  local lock="\"resource\":\"r\",\"held\":true,\"holder\":$name,\"holders\":\\[$name\\],\"shared\":false,\"permits\":null,\"votes\":3"
  await shows 0 "^\\[\\{$lock,\"nodes\":\\[$node,$node,$node\\],\"taken\":true,\"foreign\":false,\"last_fence\":null,$no_waiters\\}\\]\$" r
  answers 0 status r
  expect_line "$scratch/exits.out" '^r: held by .+:[0-9]+ \([23] of 3 nodes, 2 needed\)$'
  let_go
}

it_shows_that_another_program_has_taken_a_resource() {
  local port
  for port in $(node_ports); do redis-cli -p "$port" HSET redlock:r client 1 >"$scratch/out"; done
  await shows 1 '"held":false,.*\],"taken":true,"foreign":true,' r
  answers 1 status r
  expect_line "$scratch/exits.out" '^r: not held .*, but taken: [23] of the nodes would refuse an acquire$'
  expect_line "$scratch/exits.out" ' foreign +\(a key of another type\) +forever$'
}

it_shows_the_last_fence() {
  local fence
  fence=$("$redlock" run --fence --wait 30s r -- printenv REDLOCK_FENCE)
  await shows 1 "\"last_fence\":$fence," r
  answers 1 status r
  expect_line "$scratch/exits.out" "^  last fence: $fence\$"
}

it_shows_which_nodes_have_no_vote() {
  local first=${REDLOCK_NODES%%,*}
  exits 1 status --node "${first%%[?]*}" r || fail "$(cat "$scratch/exits.out")"
  expect_line "$scratch/exits.out" '^127\.0\.0\.1:[0-9]+: no vote for another [0-9.]+ s: restarted$'
}

it_is_zero_only_if_every_resource_is_held() {
  hold r
  answers 0 status r r
  answers 1 status r free
  answers 1 status free r
  let_go
}

it_says_when_it_does_not_know() {
  kill_servers 1 2
  answers 69 status r
  expect_line "$scratch/exits.out" '^r: unknown'
  await shows 69 '^\[\{"resource":"r","held":null,"holder":null,"holders":\[\],"shared":false,"permits":null,"votes":0,' r
}

it_does_without_a_minority() {
  hold r
  await shows 0 '"votes":3' r
  kill_servers 2
  await shows 0 '"votes":2,"nodes":.*"answer":"unreachable","holder":null,"ttl_ms":null' r
  let_go
}

it_is_safe_with_any_name() {
  local name=$'\e[31m\n\xc2\x9b\xff\\"'
  hold "$name"
  answers 0 status "--resource=$name"
  contains "$scratch/exits.out" '\x1b[31m\x0a\xc2\x9b\xff\\": held by' || fail "$(cat "$scratch/exits.out")"
  await shows 0 '^\[\{"resource":"\\u001b\[31m\\n\\u009b\\ufffd\\\\\\"","held":true,' "--resource=$name"
  [ "$(wc -l <"$scratch/exits.out")" -eq 1 ] || fail "more than one line"
  let_go
}

it_takes_what_follows_two_dashes_as_names() {
  await shows 1 '"resource":"--json".*"resource":"-x"' -- --json -x
  await shows 1 '"resource":"\[a,b\]".*"resource":"run"' '[a,b]' run
}

it_refuses_a_wrong_command_line() {
  expect 64 status
  expect 64 status --no-such-option r
  expect 64 status ''
  expect 64 status "$(printf '%04097d' 0)"
  expect 64 status --node '' r
  expect 64 env REDLOCK_NODES=redis://a,,redis://b "$redlock" status r
  unset REDLOCK_NODES
  expect 64 status r
}

it_notices_that_it_cannot_write() {
  expect 73 status r >/dev/full
  expect 73 status --json r >&-
}

main "$1" "${2-}" "$1" sandbox -n 3 --
