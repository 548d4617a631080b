#!/usr/bin/env bash
# The tool with one name for real Sentinels. Usage: one_name_test.sh REDLOCK [TEST]
# Servers 3 to 5 of the sandbox are the Sentinels.
set -euo pipefail
here=$(dirname "$(realpath "$0")")
# shellcheck source=common.sh
. "$here/common.sh"
# shellcheck source=deployment_common.sh
. "$here/deployment_common.sh"

it_asks_the_whole_group_behind_one_name() {
  local n tool=$redlock all=$REDLOCK_NODES
  local redlock=with_name
  printf '127.0.0.%s sentinels.test\n' 1 2 >"$scratch/hosts"
  exits 0 with_name --version || skip "no mount namespace: $(cat "$scratch/exits.err")"
  for n in 3 4 5; do
    order "$n" SENTINEL SET locks1 down-after-milliseconds 60000
    order "$n" ACL SETUSER poller on '>b' '+sentinel|master' '+sentinel|myid'
  done
  REDLOCK_NODES="redis+sentinel://sentinels.test:$(port_of 3)?master=locks1"
  REDLOCK_NODES+='&sentinel_username=poller&sentinel_password=b'

  answers 0 with_name run a -- true
  expect_line "$scratch/exits.err" 'warning: .*only 1 of .* SENTINEL SENTINELS is denied'
  says 1 "ACL SETUSER poller '\+sentinel\|sentinels'" doctor
  says 1 'stop all clients' doctor --change-to "$all"

  for n in 3 4 5; do order "$n" ACL SETUSER poller '+sentinel|sentinels'; done
  says 0 '"votes":true.*"warnings":\[\]' nodes --json
  says 0 'clients find the others' doctor
  says 0 '^Check the unlisted Sentinels' doctor
  says 0 'can run side by side' doctor --change-to "$all"

  kill_servers 5
  answers 0 with_name run b -- true
  says 0 "127.0.0.1:$(port_of 5) +does not answer" doctor
  kill_servers 4
  answers 69 with_name run c -- true
  expect_line "$scratch/exits.err" "group's 3 Sentinels.*127.0.0.1:$(port_of 4).*Connection refused"
  says 1 '"unconfirmed"' doctor --json
}

main "$1" "${2-}" "$1" sandbox --sentinel --
