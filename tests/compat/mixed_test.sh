#!/bin/bash
# The tool of the baseline release and the current one on the same masters.
# Usage: REDLOCK_RELEASED=TOOL mixed_test.sh REDLOCK [TEST]
# Commands in single quotes are expanded by the shell that runs under the lock.
# shellcheck disable=SC2016
set -euo pipefail
here=$(dirname "$(realpath "$0")")
# shellcheck source=../tool/common.sh
. "$here/../tool/common.sh"

current=$(realpath "$1")
released=$REDLOCK_RELEASED

# The arguments of `run` for each lock kind, separated by commas. Each includes the resource r.
readonly kinds='r --fence,r --resource=q,r --shared,r --owner=a,r --owner=b,r
  --permits=1,r --permits=2,r'

# Both versions get the ACL that the baseline documents, as in a fleet that upgrades only its clients.
use_released_acl() {
  local port
  for port in $(node_ports); do
    [ "$(redis-cli -p "$port" ACL SETUSER locker on '>secret' '~redlock:*' '~redlock-queue:*' \
      '~redlock-fence:*' resetchannels '&redlock-wake:*' \
      +evalsha +eval '+script|load' +select '+client|setname' +info +ping \
      +get +getrange +set +pttl +pexpire +del +time '+config|get' \
      +llen +lindex +lpos +lrem +lpush +rpush +lpop +publish +subscribe \
      +hget +hmget +hgetall +hset +hdel +hlen +hrandfield)" = OK ] || fail "the ACL is rejected"
  done
  REDLOCK_NODES=${REDLOCK_NODES//redis:\/\//redis://locker:secret@}
}

expect_refusals() {  # HOLDER RIVAL
  local held wanted arguments holder code
  for held in $kinds; do
    IFS=, read -ra arguments <<<"$held"
    "$1" run --wait 30s "${arguments[@]}" -- \
      sh -c 'touch "$0"; while [ -e "$0" ]; do sleep 0.02; done' "$scratch/held" &
    holder=$!
    await test -e "$scratch/held"
    for wanted in $kinds; do
      if [[ $held = "$wanted" && $held =~ shared|owner|permits=2 ]]; then
        code=0
      else
        code=75
      fi
      IFS=, read -ra arguments <<<"$wanted"
      answers "$code" "$2" run "${arguments[@]}" -- true
    done
    rm "$scratch/held"
    expect_end 0 "$holder"
  done
}

it_excludes_the_release() {
  expect_refusals "$current" "$released"
  expect_refusals "$released" "$current"
}

pass_token() {  # FROM TO
  local token
  token=$("$1" acquire --wait 30s --ttl 1m r)
  answers 0 "$2" renew --ttl 1m r "$token"
  answers 0 "$2" status --json r
  contains "$scratch/exits.out" "\"holder\":\"${token#*@}\"" || fail "$2 names another holder"
  "$2" release r "$token" || [ $? = 69 ]
  await exits 1 "$2" status r
  answers 74 "$1" renew r "$token"
}

it_exchanges_tokens() {
  pass_token "$released" "$current"
  pass_token "$current" "$released"
}

it_keeps_the_lock_of_the_release_across_a_flush() {
  local port
  use_released_acl
  "$current" run --wait 30s r -- true
  "$released" acquire --wait 30s --ttl 1m r
  for port in $(node_ports); do redis-cli -p "$port" FLUSHDB; done
  exits 69 "$current" acquire r
  await exits 69 "$current" nodes --require all
  contains "$scratch/exits.out" flushed || fail "$(cat "$scratch/exits.out")"
}

take_fences_in_turn() {
  local kind tool
  for kind in --ttl=10s --resource=q --owner=a --shared; do
    for tool in "$released" "$current" "$released"; do
      "$tool" run --wait 30s --fence "$kind" r -- printenv REDLOCK_FENCE >>"$scratch/fences"
      await exits 1 "$current" status --json r
      expect_line "$scratch/exits.out" "\"last_fence\":$(tail -n 1 "$scratch/fences")"
    done
  done
  sort --check --numeric-sort --unique "$scratch/fences" || fail "$(cat "$scratch/fences")"
}

it_continues_the_fences_of_the_release() {
  local port
  # A counter ahead of the clocks shows that the fences come from the counter.
  echo $((($(date +%s) + 3600) * 1000000)) >"$scratch/fences"
  for port in $(node_ports); do
    redis-cli -p "$port" SET redlock-fence:redlock:r "$(cat "$scratch/fences")" EX 600
  done
  take_fences_in_turn
}

# Holds r for a moment, and for as long as the file GATE exists. Logs its entry and exit in the
# history. KIND is read, write or a number of permits.
hold() {  # TOOL KIND OWNER [GATE]
  local flags=()
  case $2 in
    read) flags=(--shared) ;;
    write) ;;
    *) flags=("--permits=$2") ;;
  esac
  if [ -n "$3" ]; then flags+=("--owner=$3"); fi
  "$1" run --wait 60s --ttl 30s "${flags[@]}" r -- sh -ec '
    echo "in $$ $1 ${2:-$$}" >>"$0"
    sleep 0.02
    while [ -e "$3" ]; do sleep 0.2; done
    echo "out $$" >>"$0"' "$scratch/history" "$2" "$3" "${4-}"
}

expect_exclusion() {
  awk '$1 == "out" { delete kind[$2]; next }
    {
      rivals = 0
      for (other in kind) {
        if (owner[other] == $4) continue
        if (kind[other] != $3 || $3 == "write" || ($3 != "read" && ++rivals >= $3)) {
          print "line " NR ": " $0 " beside " other " " kind[other] " " owner[other]
          exit 1
        }
      }
      kind[$2] = $3
      owner[$2] = $4
    }' "$scratch/history" || fail "conflicting holders overlap"
}

# Runs a worker of each version for each argument. All keep competing until the last has had its
# turns, so that neither version depends on the other one finishing.
contend() {  # KIND[:OWNER]...
  local tool role kind owner turns worker workers=()
  for role in "$@"; do
    IFS=: read -r kind owner <<<"$role"
    for tool in "$released" "$current"; do
      for ((turns = 1; ; ++turns)); do
        hold "$tool" "$kind" "$owner"
        if ((turns == 8)); then touch "$scratch/served.${#workers[@]}"; fi
        if [ -e "$scratch/stop" ]; then break; fi
      done &
      workers+=($!)
    done
  done
  for worker in "${!workers[@]}"; do await test -e "$scratch/served.$worker"; done
  touch "$scratch/stop"
  for worker in "${workers[@]}"; do expect_end 0 "$worker"; done
  expect_exclusion
}

it_serves_plain_waiters_of_both_versions() { use_released_acl && contend write write; }
it_serves_readers_and_writers_of_both_versions() { use_released_acl && contend read read:a write write:b; }
it_serves_owners_of_both_versions() { use_released_acl && contend write:a write:b write:c; }
it_serves_permits_of_both_versions() { use_released_acl && contend 2 2 2; }
it_serves_permits_and_writers_of_both_versions() { use_released_acl && contend 2 2 write; }

shows() { exits 0 "$1" status --json r && contains "$scratch/exits.out" "$2"; }  # TOOL TEXT

expect_wakeups() {  # HOLDER WAITER
  local kind holder waiter
  for kind in --fence --shared --permits=2 --owner=me; do
    touch "$scratch/gate"
    hold "$1" write "" "$scratch/gate" &
    holder=$!
    await shows "$2" '"held":true'
    "$2" run --client-name 'web r' --wait 50s "$kind" r -- true &
    waiter=$!
    await shows "$1" '"client":"web r"'
    : >"$scratch/wakeups"
    rm "$scratch/gate"
    await grep -qE '^[0-9a-f]{32} .*redlock:r$' "$scratch/wakeups"
    expect_end 0 "$holder"
    expect_end 0 "$waiter"
  done
}

it_names_and_wakes_the_waiters_of_the_other_version() {
  REDLOCK_NODES=${REDLOCK_NODES%%,*}
  use_released_acl
  : >"$scratch/wakeups"
  redis-cli -p "$(node_ports)" PSUBSCRIBE 'redlock-wake:*' >>"$scratch/wakeups" &
  await contains "$scratch/wakeups" psubscribe
  expect_wakeups "$released" "$current"
  expect_wakeups "$current" "$released"
}

has_entered() { grep -qs "^in .* $1\$" "$scratch/history"; }  # OWNER

# Whether a waiting writer has set its flag on every node.
has_flags() {
  local port
  for port in $(node_ports); do
    [[ $(redis-cli -p "$port" HVALS redlock:r) =~ [0-9]\ f\  ]] || return 1
  done
}

# The hash is too large for a small sample, and both versions add and remove its entries.
it_shares_a_lock_among_many_readers_with_owners() {
  local i tool writer readers=() writers=() tools=("$released" "$current")
  use_released_acl
  for i in {0..31}; do
    touch "$scratch/gate.$((i / 2))"
    hold "${tools[i % 2]}" read "reader$i" "$scratch/gate.$((i / 2))" &
    readers+=($!)
    await has_entered "reader$i"
  done
  for tool in "${tools[@]}"; do
    answers 75 "$tool" run r -- touch "$scratch/intruded"
    answers 75 "$tool" run --owner reader0 r -- touch "$scratch/intruded"
    answers 75 "$tool" run --permits 2 r -- touch "$scratch/intruded"
    hold "$tool" write "" &
    writers+=($!)
  done
  [ ! -e "$scratch/intruded" ] || fail "a rival entered beside the readers"

  # The waiting writers keep new readers out, but not the owners that already read.
  await has_flags
  for tool in "${tools[@]}"; do answers 75 "$tool" run --shared --owner new r -- true; done
  for i in {0..30..2}; do
    for tool in "${tools[@]}"; do
      hold "$tool" read "reader$i"
      hold "$tool" read "reader$((i + 1))"
    done
    rm "$scratch/gate.$((i / 2))"
    expect_end 0 "${readers[i]}"
    expect_end 0 "${readers[i + 1]}"
  done
  for writer in "${writers[@]}"; do expect_end 0 "$writer"; done
  expect_exclusion
}

# Both versions must agree on the markers of owners, and on a cluster's lanes.
share_deployment() {
  local name
  it_excludes_the_release
  it_exchanges_tokens
  for name in job{1..16} 'a/{b}' '}{'; do
    answers 75 "$released" run --wait 30s "$name" -- "$current" run "$name" -- true
  done
  take_fences_in_turn
  contend read write write:a
}

# The released sandbox writes the markers, as in a fleet that is being upgraded.
on_deployment() { "$released" sandbox "$1" -- bash "$0" "$current" share_deployment; }  # FLAG
it_shares_a_sentinel_group() { on_deployment --sentinel; }
it_shares_a_cluster() { on_deployment --cluster; }

main "$1" "${2-}" "$1" sandbox -n 3 --
