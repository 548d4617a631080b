#!/usr/bin/env bash
# The tool on `redlock sandbox --cluster`. Usage: cluster_test.sh REDLOCK [TEST]
# Servers 1 to 3 are the masters, and 4 to 6 their replicas. All checks share one sandbox, because a
# cluster takes 2 s to come up.
# shellcheck disable=SC2016  # what stands in single quotes is expanded by the commands
set -euo pipefail
here=$(dirname "$(realpath "$0")")
# shellcheck source=common.sh
. "$here/common.sh"
# shellcheck source=deployment_common.sh
. "$here/deployment_common.sh"

check_bus_is_on_loopback() {
  local bus
  bus=$(printf %04X "$(sed -n 's/^cluster-port //p' "$REDLOCK_SANDBOX/1/server.conf")")
  [ "$(awk -v port=":$bus$" '$4 == "0A" && $2 ~ port { print $2 }' /proc/net/tcp*)" = "0100007F:$bus" ] ||
    fail "the bus listens elsewhere"
}

# {q56} is a tag of lane 0 on the first master, and {b} is no voting tag.
check_stray_keys() {
  local keys=('redlock:{q56}stray' 'redlock:{b}stray') key
  for key in "${keys[@]}"; do order 1 SET "$key" x; done
  says 0 '^\[\]$' list --json
  for key in "${keys[@]}"; do ask 1 DEL "$key" >/dev/null; done
}

check_mixed_list() {
  expect 0 env CLUSTER="${REDLOCK_NODES/votes=3/votes=1}" "$redlock" sandbox -n 2 -- \
    bash -c 'REDLOCK_NODES=$CLUSTER,$REDLOCK_NODES exec bash "$@"' - "$0" "$redlock" check_three_nodes
}
check_three_nodes() { check_commands 3; }

check_settings() {
  local n
  order 1 CONFIG SET maxmemory-policy allkeys-lru cluster-require-full-coverage yes
  for n in 1 2 3; do order "$n" ACL SETUSER locker on '>a' '~*' '&*' +@all -publish -subscribe; done
  order 2 ACL SETUSER locker -spublish -ssubscribe '-cluster|myid'
  order 3 ACL SETUSER locker '-cluster|nodes'
  says 1 ":$(port_of 1) .*maxmemory-policy is allkeys-lru" doctor --node "${REDLOCK_NODES/:\/\//://locker:a@}"
  expect_line "$scratch/exits.out" ":$(port_of 1) .*cluster-require-full-coverage is yes"
  expect_line "$scratch/exits.out" "$(port_of 2) ACL SETUSER locker '\+cluster\|myid'  # save it"
  expect_line "$scratch/exits.out" "$(port_of 2) ACL SETUSER locker \+spublish \+ssubscribe  # save it"
  expect_line "$scratch/exits.out" "$(port_of 3) ACL SETUSER locker '\+cluster\|nodes'  # save it"
  order 1 CONFIG SET maxmemory-policy noeviction cluster-require-full-coverage no
}

# Each run is a new client, which checks the three masters in a random order.
check_one_full_master() {
  local n
  order 1 CONFIG SET maxmemory 1
  for n in $(seq 20); do answers 0 "$redlock" run "full/$n" -- true; done
  says 1 '-> free memory' doctor
  order 1 CONFIG SET maxmemory 0
}

check_failover() {
  order 6 CLUSTER FAILOVER
  await doctor_finds "\"new_owner\",\"node\":\"127.0.0.1:$(port_of 6)\""
  says 0 "127.0.0.1:$(port_of 6) +up +no vote for another" nodes
  answers 0 "$redlock" run r -- true
}

# Slot 973 of lane 0 goes to the second master, which has another slot of that lane.
check_shared_lane() {
  local id n
  id=$(ask 2 CLUSTER MYID)
  ask 1 DEL 'redlock-queue:redlock-queue:{q56}owner' >/dev/null
  order 1 CLUSTER SETSLOT 973 MIGRATING "$id"
  await doctor_finds 'likely causes: an open migration'
  for n in 2 1 6; do order "$n" CLUSTER SETSLOT 973 NODE "$id"; done
  await doctor_finds "move slot 973 to 127.0.0.1:$(port_of 1);"
  kill_servers 5 2
  says 69 "^not counted: 127.0.0.1:$(port_of 2):" list
  expect_line "$scratch/exits.err" 'no quorum answered in lane 0$'
}

it_works_on_a_cluster() {
  local n
  # A stalled test machine must not cause a failover.
  for n in 1 2 3 4 5 6; do order "$n" CONFIG SET cluster-node-timeout 60000; done
  check_commands 3
  check_doctor_is_silent
  for n in 1 2 3; do await has_only_markers "$n"; done
  check_bus_is_on_loopback
  check_stray_keys
  check_mixed_list
  says 1 'stop all clients' doctor --change-to "${REDLOCK_NODES/votes=3/votes=1}"
  check_settings
  check_one_full_master
  check_failover
  check_shared_lane
}

main "$1" "${2-}" "$1" sandbox --cluster --
