#!/bin/bash
# The flags, variables, exit codes and JSON fields of each released tool. Frozen: if a test fails,
# fix the tool. Usage: tool_test.sh REDLOCK [TEST]
set -euo pipefail
here=$(dirname "$(realpath "$0")")
# shellcheck source=../tool/common.sh
. "$here/../tool/common.sh"

gives() { answers "$1" "$redlock" "${@:2}"; }  # CODE ARGUMENT…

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
  local command port token flags=("$@" --no-restart-guard --no-clock-guard)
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
  "$redlock" release r "$token" || [ $? = 69 ]  # an unconfirmed release still takes effect
  await exits 1 "$redlock" status r
  for port in $(node_ports); do  # a slow node may still have the key
    redis-cli -p "$port" DEL redlock:r >/dev/null
  done
  gives 74 release r "$token"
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

it_keeps_the_interface_of_afa8315() {
  it_keeps_the_interface_of_20a68ef
  local command first=${REDLOCK_NODES%%,*}
  local flags=(--key-prefix app: --client-name frozen --quorum 2 --node-timeout 5s
    --connect-timeout 1m30s)
  for command in run acquire renew release status list top nodes doctor; do
    expect_flags "$command" node-timeout connect-timeout key-prefix client-name quorum
  done
  expect_flags bench node-timeout connect-timeout key-prefix client-name
  for command in run acquire renew status nodes doctor; do expect_flags "$command" max-ttl; done

  gives 0 acquire "${flags[@]}" --ttl 1h --max-ttl 1h taken
  gives 0 status "${flags[@]}" --json taken
  expect_line "$scratch/exits.out" '"holder":"frozen"'
  gives 1 status taken
  gives 9 run "${flags[@]}" --conflict-exit-code 9 taken -- true
  gives 0 run "${flags[@]}" -E 0 taken -- false
  gives 0 run --max-hold 1h free -- true

  gives 0 nodes --require all --wait 30s
  gives 69 nodes --require quorum --node "unix:$scratch/missing"
  gives 0 doctor
  gives 0 doctor --change-to "$REDLOCK_NODES"
  gives 1 doctor --change-to "$first" --json
  expect_line "$scratch/exits.out" '"severity":"unsafe","finding":"change"'
  expect_fields steps
}

# Only its additions: the tests above cover the rest.
it_keeps_the_interface_of_3927951() {
  expect_flags sandbox sentinel cluster
  gives 0 run --no-batching --once-per 10m nightly -- true
  gives 75 run --quiet --once-per 10m nightly -- true
  [ ! -s "$scratch/exits.err" ] || fail "--quiet printed: $(cat "$scratch/exits.err")"
  # shellcheck disable=SC2016  # the job's shell expands it
  gives 3 run -q --signal-command-only --wait-for-children job -- \
    sh -c '(while kill -0 $$; do :; done; touch "$0") & exit 3' "$scratch/finished"
  [ -e "$scratch/finished" ] || fail "it did not wait for the child"

  gives 0 acquire --fence --json r
  expect_fields resource token valid_ms fence
  gives 0 status --json r
  expect_fields taken foreign last_fence key_ttl_ms
  gives 0 list --json
  expect_fields taken foreign
  gives 0 nodes --json
  expect_fields ownership entry address
}

# Prints the ports of a sandbox's masters and replicas, or of its Sentinels.
ports_of() {  # data|sentinel
  local pid port
  for pid in "$REDLOCK_SANDBOX"/*/pid; do
    port=$(grep -aoE -m 1 '127\.0\.0\.1:[0-9]+' "/proc/$(cat "$pid")/cmdline" | cut -d: -f2)
    if redis-cli -p "$port" INFO server | grep -q '_mode:sentinel'; then
      if [ "$1" = sentinel ]; then echo "$port"; fi
    elif [ "$1" = data ]; then
      echo "$port"
    fi
  done
}

add_user() {  # data|sentinel NAME RIGHT…
  local port
  for port in $(ports_of "$1"); do
    [ "$(redis-cli -p "$port" ACL SETUSER "$2" on '>secret' "${@:3}")" = OK ] ||
      fail "the ACL is rejected"
  done
}

shows_a_waiter() {  # URI
  exits 0 "$redlock" status --node "$1" --json r &&
    contains "$scratch/exits.out" '"waiters":[{"client":"reader","shared":true,"permits":null,'
}

# Takes each kind of lock, and inspects one, with the ACLs that a456dec documents for the topology
# of the enclosing sandbox.
use_the_acls_of_a456dec() {
  local kind token waiter nodes=$REDLOCK_NODES locking=() watching=()
  case $nodes in
    redis+cluster:*)
      watching=('+cluster|nodes' '+cluster|myid')
      locking=("${watching[@]}" +spublish +ssubscribe +watch +unwatch +multi +exec)
      watching+=(+get)
      ;;
    redis+sentinel:*)
      add_user sentinel observer '+sentinel|master' '+sentinel|myid' '+sentinel|sentinels' \
        '+sentinel|replicas' '+client|setname'
      nodes+='&sentinel_username=observer&sentinel_password=secret'
      watching=(+get)
      ;;
  esac
  add_user data locker '~redlock:*' '~redlock-queue:*' '~redlock-fence:*' resetchannels \
    '&redlock-wake:*' +evalsha +eval '+script|load' +select '+client|setname' +info +ping \
    +get +getrange +set +pttl +pexpire +del +time '+config|get' \
    +llen +lindex +lpos +lrem +lpush +rpush +lpop +publish +subscribe \
    +hget +hmget +hgetall +hset +hdel +hlen +hrandfield "${locking[@]}"
  add_user data watcher '%R~redlock:*' +getrange +pttl +hgetall +hrandfield +time +select +info \
    +ping +scan +llen +lindex '%R~redlock-queue:*' '%R~redlock-fence:*' "${watching[@]}"
  local locker=${nodes//:\/\//://locker:secret@} watcher=${nodes//:\/\//://watcher:secret@}

  for kind in --fence --shared --permits=2 --owner=me; do
    gives 0 run --node "$locker" --wait 30s "$kind" r -- true
  done
  gives 0 acquire --node "$locker" --wait 30s --ttl 1m --fence r
  token=$(cat "$scratch/exits.out")
  gives 0 renew --node "$locker" --ttl 1m r "$token"
  "$redlock" run --node "$locker" --client-name reader --wait 50s --shared r -- true &
  waiter=$!
  await shows_a_waiter "$watcher"
  expect_line "$scratch/exits.out" '"last_fence":[0-9]+,"waiting":1,'
  expect_line "$scratch/exits.out" '"waited_ms":[0-9]+}],"longest_wait_ms":[0-9]+'
  gives 0 list --node "$watcher" --json
  expect_fields waiters client shared permits waited_ms longest_wait_ms
  gives 0 nodes --node "$watcher"
  "$redlock" release --node "$locker" r "$token" || [ $? = 69 ]
  expect_end 0 "$waiter"
}

it_keeps_the_interface_of_a456dec() {
  local command topology
  for command in run acquire renew release status list top nodes doctor bench; do
    expect_flags "$command" tls-accept-announced-ip sentinel-password-file sentinel-tls-ca \
      sentinel-tls-cert sentinel-tls-key sentinel-tls-name
  done
  gives 0 run --wait-for-quorum forever job -- true
  gives 0 acquire --wait-for-quorum 30s --ttl 1m taken
  gives 75 acquire --wait-for-quorum forever taken

  local first=${REDLOCK_NODES%%,*}
  first=${first%%\?*}
  gives 0 nodes --node "$first?restart_guard=0" --json
  expect_line "$scratch/exits.out" '"warnings":\[\{"code":"restart_guard","text":"'
  gives 64 acquire --node "$first?ttl_limit=10s" --ttl 11s r

  use_the_acls_of_a456dec
  for topology in --sentinel --cluster; do
    "$redlock" sandbox "$topology" -- bash "$0" "$redlock" use_the_acls_of_a456dec
  done
}

# Runs the read-only commands with the monitoring ACL that f56e2e4 documents for the topology of the
# enclosing sandbox. Its ACLs for clients and Sentinels are those of a456dec.
use_the_acls_of_f56e2e4() {
  local port waiter nodes=$REDLOCK_NODES more=()
  case $nodes in
    redis+cluster:*) more=('+cluster|nodes' '+cluster|myid') ;;
    redis+sentinel:*)
      add_user sentinel observer '+sentinel|master' '+sentinel|myid' '+sentinel|sentinels' \
        '+sentinel|replicas' '+client|setname'
      nodes+='&sentinel_username=observer&sentinel_password=secret'
      ;;
  esac
  add_user data watcher '~redlock:*' '~redlock-queue:*' '~redlock-fence:*' \
    +get +getrange +pttl +hgetall +hrandfield +llen +lindex \
    +scan +time +select +info +ping '+client|setname' "${more[@]}"
  local watcher=${nodes//:\/\//://watcher:secret@}

  gives 0 acquire --wait 30s --ttl 1m --fence watched
  "$redlock" run --wait 50s watched -- true &
  waiter=$!
  await shows_one_waiter "$watcher"
  gives 0 list --node "$watcher"
  gives 0 top --node "$watcher" --times 1
  gives 0 nodes --node "$watcher"
  gives 0 doctor --node "$watcher" --change-to "$watcher"
  kill "$waiter"
  for port in $(ports_of data); do
    [ -z "$(redis-cli -p "$port" ACL LOG)" ] || fail "denied: $(redis-cli -p "$port" ACL LOG)"
  done
}

shows_one_waiter() {  # URI
  exits 0 "$redlock" status --node "$1" --json watched && contains "$scratch/exits.out" '"waiting":1,'
}

names_a_failover_leader() {
  "$redlock" nodes --json >"$scratch/nodes" || true
  contains "$scratch/nodes" "\"failover_leaders\":[\"127.0.0.1:$1\"]"
}

begins_a_failover() { [ "$(redis-cli -p "$1" SENTINEL FAILOVER "$2")" = OK ]; }  # PORT GROUP

# The replicas refuse their promotion, so the Sentinel remains the leader.
show_a_failover_leader() {
  local port sentinel group=${REDLOCK_NODES##*master=}
  group=${group%%[&,]*}
  for port in $(ports_of data); do
    redis-cli -p "$port" ACL SETUSER default -slaveof -replicaof >/dev/null
  done
  sentinel=$(ports_of sentinel | sed -n 1p)
  redis-cli -p "$sentinel" SENTINEL SET "$group" failover-timeout 600000 >/dev/null
  await begins_a_failover "$sentinel" "$group"
  await names_a_failover_leader "$sentinel"
  "$redlock" doctor --json >"$scratch/findings" || true
  expect_line "$scratch/findings" '"finding":"failover_leader"'
}

it_keeps_the_interface_of_f56e2e4() {
  local command topology
  gives 0 help
  for command in run acquire renew release status list top nodes doctor bench sandbox; do
    gives 0 help "$command"
    "$redlock" "$command" --help | cmp - "$scratch/exits.out" || fail "two helps for $command"
  done

  use_the_acls_of_f56e2e4
  for topology in --sentinel --cluster; do
    "$redlock" sandbox "$topology" -- bash "$0" "$redlock" use_the_acls_of_f56e2e4
  done
  "$redlock" sandbox --sentinel -- bash "$0" "$redlock" show_a_failover_leader

  local first=${REDLOCK_NODES%%,*}
  gives 0 acquire --node "$first" --wait 30s --ttl 1m long
  gives 0 doctor --node "$first" --max-ttl 10s --change-to "$first&ttl_limit=10s" --json
  expect_line "$scratch/exits.out" '"severity":"weak","finding":"long_ttl"'
}

# The ACLs that e9b1094 documents are those of f56e2e4, with optional additions.
it_keeps_the_interface_of_e9b1094() {
  expect_flags run label
  expect_flags acquire label
  expect_flags nodes after-restart
  gives 0 run --wait 30s --label 'job 7' job -- printenv REDLOCK_TOKEN
  expect_line "$scratch/exits.out" '@job 7$'
  gives 0 acquire --wait 30s --ttl 1m --label 'job 8' labelled
  gives 0 status --json labelled
  expect_line "$scratch/exits.out" '"holder":"[^"]*job 8"'
  gives 64 nodes --after-restart
  gives 0 nodes --require all --wait 30s --after-restart
}

# A missing directory keeps even root from rewriting the file.
show_an_unwritable_sentinel() {
  local directory
  directory=$(redis-cli -p "$(ports_of sentinel | sed -n 1p)" INFO server |
    sed -n 's,^config_file:\(.*\)/.*,\1,p')
  mv "$directory" "$directory.hidden"
  "$redlock" doctor --node-timeout 10s --json >"$scratch/findings" || true
  mv "$directory.hidden" "$directory"
  expect_line "$scratch/findings" '"severity":"unsafe","finding":"sentinel_file"'
}

# 82aeec5 added no flag, and only an optional permission to the documented ACLs.
it_keeps_the_interface_of_82aeec5() {
  "$redlock" sandbox --sentinel -- bash "$0" "$redlock" show_an_unwritable_sentinel
}

# f03e675 added no flag. Its doctor exits with 0 although its own guards are off.
it_keeps_the_interface_of_f03e675() {
  gives 0 doctor --no-restart-guard --no-clock-guard --json
  expect_fields severity finding node what fix
}

it_keeps_the_interface_of_f4a00a1() {
  expect_flags run drift-factor
  gives 0 run --wait 30s --drift-factor 0.1 r -- true
  gives 64 run --drift-factor 2 r -- true
  gives 0 doctor --drift-factor 0.1 --no-restart-guard --json
  expect_line "$scratch/exits.out" '"finding": *"guard_off"'
}

it_keeps_the_interface_of_5198323() {
  local name
  expect_flags nodes prometheus
  gives 0 nodes --prometheus --node-timeout 10s --connect-timeout 10s
  for name in quorum voters probe_timestamp_seconds; do
    expect_line "$scratch/exits.out" "^redlock_$name [0-9]+\$"
  done
  for name in up votes memory_used_bytes memory_limit_bytes; do
    expect_line "$scratch/exits.out" "^redlock_node_${name}[{]node=\"127.0.0.1:[0-9]+\"[}] [0-9]+\$"
  done
  for name in {node,client}_certificate_{expiry,start}_timestamp_seconds; do
    expect_line "$scratch/exits.out" "^# TYPE redlock_$name gauge\$"
  done
  gives 0 nodes --prometheus --node "unix:$scratch/missing"
  gives 64 nodes --prometheus --json
  REDLOCK_NODES=${REDLOCK_NODES//durable=1/durable=1\&fence_retention=1h} \
    gives 0 run --wait 30s --fence r -- true
}

main "$1" "${2-}" "$1" sandbox -n 3 --
