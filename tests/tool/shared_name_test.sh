#!/usr/bin/env bash
# doctor and a node whose name has several addresses. Usage: shared_name_test.sh REDLOCK [TEST]
set -euo pipefail
here=$(dirname "$(realpath "$0")")
# shellcheck source=common.sh
. "$here/common.sh"
# shellcheck source=deployment_common.sh
. "$here/deployment_common.sh"

is_up() { [ "$(redis-cli -h "$1" -p "$2" PING 2>&1)" = PONG ]; }  # HOST PORT

resolves_to() { printf '%s redis.test\n' "$@" >"$scratch/hosts"; }

has_no_shared_name() {
  with_name doctor --json >"$scratch/findings" || true
  expect_line "$scratch/findings" '"finding":"count"'
  ! contains "$scratch/findings" shared_name || fail "$(cat "$scratch/findings")"
}

# The sandbox's server keeps the port reserved, and a second one has it on two other addresses.
it_finds_two_masters_behind_one_name() {
  local port other tool=$redlock
  local redlock=with_name
  port=$(port_of 1)
  resolves_to 127.0.0.2 127.0.0.3 127.0.0.4
  exits 0 with_name --version || skip "no mount namespace: $(cat "$scratch/exits.err")"
  redis-server --bind 127.0.0.2 127.0.0.3 --port "$port" --dir "$scratch" --save '' \
    --protected-mode no >"$scratch/log" &
  other=$!
  await is_up 127.0.0.2 "$port"
  local direct=redis://127.0.0.1:$port
  REDLOCK_NODES=redis://redis.test:$port
  has_no_shared_name

  resolves_to 127.0.0.1 127.0.0.2 127.0.0.3 127.0.0.4
  says 1 "^unsafe +redis.test:$port +leads to 2 different masters" doctor
  says 1 '"finding":"shared_name"' doctor --json --node "$direct" --change-to "$REDLOCK_NODES"
  says 1 '"finding":"shared_name"' doctor --json --change-to "$direct"

  redis-cli -h 127.0.0.2 -p "$port" ACL SETUSER default -info >/dev/null
  with_name doctor >"$scratch/findings" || true
  expect_line "$scratch/findings" 'That is unknown for 127.0.0.2: NOPERM'
  ! contains "$scratch/findings" 127.0.0.4 || fail "a note on an address without a server"
  redis-cli -h 127.0.0.2 -p "$port" ACL SETUSER default +info >/dev/null

  redis-cli -h 127.0.0.2 -p "$port" REPLICAOF 127.0.0.1 "$port" >/dev/null
  says 1 "^unsafe +redis.test:$port +leads to several servers, at " doctor
  send_signal TERM "$other"
}

main "$1" "${2-}" "$1" sandbox -n 1 --
