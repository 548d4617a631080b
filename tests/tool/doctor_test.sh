#!/usr/bin/env bash
# What `redlock doctor` finds on real servers. Usage: doctor_test.sh REDLOCK [TEST]
# REDLOCK_CLOCK_SHIM is as for planted_faults.sh.
set -euo pipefail
here=$(dirname "$(realpath "$0")")
# shellcheck source=common.sh
. "$here/common.sh"

# The findings of the last call with --json, each as "node finding"; only the unsafe ones.
unsafe() {
  grep -oE '"severity":"unsafe","finding":"[a-z]+","node":"[^"]+"' "$scratch/exits.out" |
    sed -E 's/.*"finding":"([a-z]+)","node":"([^"]+)"/\2 \1/'
}

it_names_every_planted_fault() {
  local -a nodes faults
  exits 1 "$redlock" doctor --json || fail "$(cat "$scratch/exits.err")"
  mapfile -t nodes < <(tr , '\n' <<<"$REDLOCK_NODES" | sed 's/.*@//; s,.*//,,; s/?.*//')
  faults=(restart replica cluster clock rights duplicate)
  local i
  for i in "${!faults[@]}"; do echo "${nodes[i + 2]} ${faults[i]}"; done >"$scratch/expected"
  unsafe >"$scratch/found"
  expect_line "$scratch/exits.out" "\"severity\":\"weak\",\"finding\":\"eviction\",\"node\":\"${nodes[1]}\""
  diff "$scratch/expected" "$scratch/found" || fail "$(cat "$scratch/exits.out")"
  expect_line "$scratch/exits.out" '"severity":"unsafe","finding":"quorum","node":null'
  expect_line "$scratch/exits.out" '"severity":"weak","finding":"count","node":null'
  expect_line "$scratch/exits.out" '"severity":"weak","finding":"host","node":null'
}

it_gives_the_least_rights_that_work() {
  exits 1 "$redlock" doctor || fail "$(cat "$scratch/exits.err")"
  grep -o 'redis-cli .* ACL SETUSER .*' "$scratch/exits.out" >"$scratch/cures"
  expect_line "$scratch/cures" ' ACL SETUSER locker \+time \+pexpire  # save it'
  sh -e "$scratch/cures"
  exits 1 "$redlock" doctor || fail "$(cat "$scratch/exits.err")"
  if grep 'ACL SETUSER' "$scratch/exits.out"; then fail "rights are still missing"; fi
}

it_leaves_nothing_where_it_may_not_delete() {
  local port
  port=$(sed 's/.*://; s/?.*//' <<<"${REDLOCK_NODES%%,*}")
  redis-cli -p "$port" ACL SETUSER careful on '>secret' '~*' '&*' +@all -del -pexpire >"$scratch/out"
  exits 1 "$redlock" doctor --node "redis://careful:secret@127.0.0.1:$port" ||
    fail "$(cat "$scratch/exits.out")"
  expect_line "$scratch/exits.out" ' ACL SETUSER careful \+pexpire \+del  # save it'
  [ "$(grep -c 'ACL SETUSER' "$scratch/exits.out")" = 1 ] || fail "a right is named twice"
  # shellcheck disable=SC2016  # expanded by the inner shell
  await sh -c '[ "$(redis-cli -p "$0" KEYS "*")" = redlock-queue:redlock-queue:db0 ]' "$port"
}

it_names_what_a_user_lacks_for_fenced_locks() {
  local port
  port=$(sed 's/.*://; s/?.*//' <<<"${REDLOCK_NODES%%,*}")
  redis-cli -p "$port" ACL SETUSER plain on '>secret' '~redlock:*' '~redlock-queue:*' '&*' +@all >"$scratch/out"
  exits 0 "$redlock" doctor --node "redis://plain:secret@127.0.0.1:$port?durable=1" ||
    fail "$(cat "$scratch/exits.out")"
  expect_line "$scratch/exits.out" 'does not let user plain take fenced locks$'
  expect_line "$scratch/exits.out" " ACL SETUSER plain '~redlock-fence:\*'  # save it"
}

it_shows_colours_only_on_a_terminal() {
  need script
  exits 1 "$redlock" doctor || fail "$(cat "$scratch/exits.err")"
  if grep -q $'\x1b' "$scratch/exits.out"; then fail "colours in a pipe"; fi
  expect_line "$scratch/exits.out" '^7 things are unsafe\.$'
  script --quiet --command "'$redlock' doctor" /dev/null >"$scratch/out" </dev/null || true
  grep -q $'\x1b\\[1;31m7 things are unsafe' "$scratch/out" || fail "$(cat "$scratch/out")"
}

it_has_nothing_against_a_sound_deployment() {
  # shellcheck disable=SC2016  # expanded by the inner shell
  expect 0 env -u REDLOCK_SANDBOX "$redlock" sandbox -n 3 -- redlock doctor >"$scratch/out"
  expect_line "$scratch/out" '^Nothing is unsafe\.$'
}

it_gives_a_shared_finding_once_and_a_command_for_each_node() {
  local port nodes=()
  for port in $(node_ports | head -n 3); do
    redis-cli -p "$port" CONFIG SET maxmemory-policy allkeys-lru >/dev/null
    nodes+=(--node "127.0.0.1:$port")
  done
  exits 1 "$redlock" doctor --no-restart-guard --node-timeout 20s "${nodes[@]}" || fail "not unsafe"
  [ "$(grep -c 'when memory is short' "$scratch/exits.out")" = 1 ] || fail "$(cat "$scratch/exits.out")"
  expect_line "$scratch/exits.out" "^ +127\.0\.0\.1:$port +likewise\$"
  [ "$(grep -c 'CONFIG SET' "$scratch/exits.out")" = 3 ] || fail "$(cat "$scratch/exits.out")"
  expect_line "$scratch/exits.out" '^One thing is unsafe\.$'
  exits 1 "$redlock" doctor --json --no-restart-guard "${nodes[@]}" || fail "not unsafe"
  [ "$(unsafe | grep -c eviction)" = 3 ] || fail "$(cat "$scratch/exits.out")"

  exits 1 "$redlock" doctor --node 127.0.0.1:1 --node 127.0.0.1:2 || fail "not unsafe"
  [ "$(grep -c 'likely causes' "$scratch/exits.out")" = 1 ] || fail "$(cat "$scratch/exits.out")"
}

it_says_who_cannot_be_asked() {
  exits 1 "$redlock" doctor --node 127.0.0.1:1 || fail "$(cat "$scratch/exits.out")"
  expect_line "$scratch/exits.out" '^unsafe  127\.0\.0\.1:1  cannot connect: Connection refused$'
  expect 64 "$redlock" doctor --node 127.0.0.1:1 more
}

main "$1" "${2-}" "$here/planted_faults.sh" "$(realpath "$1")"
