#!/usr/bin/env bash
# The tool on `redlock sandbox --sentinel`. Usage: sentinel_test.sh REDLOCK [TEST]
# Server 1 is the master, 2 its replica, and 3 to 5 are the Sentinels. All checks share one sandbox,
# because Sentinels take 2 s to find each other.
set -euo pipefail
here=$(dirname "$(realpath "$0")")
# shellcheck source=common.sh
. "$here/common.sh"
# shellcheck source=deployment_common.sh
. "$here/deployment_common.sh"

blames_witnesses() {
  exits 69 "$redlock" acquire r --node "$1" && contains "$scratch/exits.err" 'have the same ID'
}

check_witnesses() {
  local one
  one=redis+sentinel://127.0.0.1:$(port_of 3)
  says 0 'lists 1 of the 3 Sentinels' doctor --node "$one?master=locks1"
  says 1 '"duplicate_witness"' doctor --json --node "$one?addr=localhost:$(port_of 3)&master=locks1"
  expect_line "$scratch/exits.out" '"unconfirmed"'
  await blames_witnesses "$one?addr=localhost:$(port_of 3)&master=locks1"
  says 1 'a wrong master= in the URI' doctor --node "$one?master=other"
  says 1 'stop all clients' doctor --change-to "$one?master=locks1"
  says 1 'stop all clients' doctor --change-to "redis://127.0.0.1:$(port_of 1)"
}

# The Sentinels and the master have different users.
check_permissions() {
  local n uri="${REDLOCK_NODES/:\/\//://locker:a@}&sentinel_username=poller&sentinel_password=b"
  order 1 ACL SETUSER locker on '>a' '~*' '&*' +@all '-config'
  for n in 3 4 5; do order "$n" ACL SETUSER poller on '>b' '+sentinel|master'; done
  says 1 "ACL SETUSER poller '\+sentinel\|myid'  # save it too: SENTINEL" doctor --node "$uri"
  for n in 3 4 5; do order "$n" ACL SETUSER poller '+sentinel|myid' '+client|setname'; done
  says 1 'is a replica .*WRONGPASS' doctor --node "$uri"
  order 1 CONFIG SET maxmemory 1
  says 1 'OOM.*WRONGPASS' doctor --json --node "$uri"  # the master comes first
  order 1 CONFIG SET maxmemory 0
  order 2 ACL SETUSER locker on '>a' '~*' '&*' +@all '-config'
  REDLOCK_NODES=$uri check_doctor_is_silent
}

starts_failover() { [ "$(ask 3 SENTINEL FAILOVER locks1)" = OK ]; }
shows_new_master() { exits 69 "$redlock" nodes && contains "$scratch/exits.out" "is 127.0.0.1:$(port_of 2)"; }

it_works_on_a_sentinel_group() {
  local n
  # A stalled test machine must not cause a failover.
  for n in 3 4 5; do order "$n" SENTINEL SET locks1 down-after-milliseconds 60000; done
  check_commands 1
  check_doctor_is_silent
  await has_only_markers 1
  check_witnesses
  check_permissions
  await starts_failover
  exits 69 "$redlock" nodes --require all || fail "the gate passes during a failover"
  await shows_new_master
  says 1 '"(unconfirmed|unmarked|new_owner)"' doctor --json
}

main "$1" "${2-}" "$1" sandbox --sentinel --
