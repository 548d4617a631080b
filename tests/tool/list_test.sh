#!/usr/bin/env bash
# What `redlock list`, `redlock top` and `redlock bench` show, on real servers.
# Usage: list_test.sh REDLOCK [TEST]
# shellcheck disable=SC2016  # what stands in single quotes is expanded by the commands
set -euo pipefail
here=$(dirname "$(realpath "$0")")
# shellcheck source=common.sh
. "$here/common.sh"

# Checks that a command exits with 0, and tells whether it shows this line.
shows() {
  local pattern=$1
  shift
  answers 0 "$@" && grep -qE -e "$pattern" "$scratch/exits.out"
}

it_shows_who_holds_what_and_how_many_wait() {
  "$redlock" run --wait 30s --ttl 30s one --resource two -- sh -c 'while [ -d "$0" ]; do sleep 0.05; done' "$scratch" &
  await shows '^  one +[^ ]+:[0-9]+ +3/3 +0 +[0-9.]+ s +- +-$' "$redlock" list
  expect_line "$scratch/exits.out" '^  two +[^ ]+:[0-9]+ +3/3 +0 +[0-9.]+ s +- +-$'
  "$redlock" run --client-name web-2 --wait 100s two -- true &
  await shows '^  two +[^ ]+:[0-9]+ +3/3 +1 +[0-9.]+ s +web-2 +[0-9.]+ s$' "$redlock" list 't*'
  if grep -q one "$scratch/exits.out"; then fail "one does not match"; fi
  local lock='\{"resource":"two","held":true,"holder":"[^"]+","holders":\["[^"]+"\],"votes":3,"left_ms":[0-9]+,"waiting":1,"taken":true,"foreign":false,'
  lock+='"waiters":\[\{"client":"web-2","shared":false,"permits":null,"waited_ms":[0-9]+\}\],"longest_wait_ms":[0-9]+\}'
  await shows "^\\[$lock\\]\$" "$redlock" list --json two

  # Those for whom most wait come first.
  await shows ' 2 held, 1 wait, on 3 of 3 nodes$' "$redlock" top -n 2 --every 100ms
  [ "$(grep -c RESOURCE "$scratch/exits.out")" = 2 ] || fail "not twice"
  [ "$(grep -A 1 RESOURCE "$scratch/exits.out" | grep -c '^  two')" = 2 ] || fail "$(cat "$scratch/exits.out")"
}

it_shows_the_labels_of_holders_and_waiters() {
  local token
  answers 0 "$redlock" acquire --wait 30s --ttl 1m --client-name web-1 --label 'job é@1' r
  token=$(cat "$scratch/exits.out")
  answers 0 "$redlock" renew --ttl 1m r "$token"
  "$redlock" run --label 'job 2' --wait 100s r -- sh -c 'echo "$REDLOCK_TOKEN"' >"$scratch/token" &
  await shows '^  r +job é@1 +3/3 +1 +[0-9.]+ s +job 2 +[0-9.]+ s$' "$redlock" list
  await shows ' job é@1 .* job 2 ' "$redlock" top -n 1
  await shows '^r: held by job é@1 ' "$redlock" status r
  await shows '"holder":"job \\u00e9@1".*"client":"job 2"' "$redlock" status --json r
  answers 75 "$redlock" run r -- true
  expect_line "$scratch/exits.err" 'held by job .*@1, '
  answers 0 "$redlock" release r "$token"
  expect_end 0 $!
  expect_line "$scratch/token" '@job 2$'
}

it_refuses_a_label_that_is_not_a_short_text() {
  answers 64 "$redlock" acquire --label $'job\n' r
  expect_line "$scratch/exits.err" '--label must be UTF-8 without control characters'
  answers 64 "$redlock" run --label "$(printf %257s x)" r -- true
  expect_line "$scratch/exits.err" '--label must be at most 256 bytes long, but is 257'
}

# Holds r, with a reader and then a permit waiting for it.
start_waiters() {  # NAME_OF_THE_READER
  answers 0 "$redlock" acquire --wait 30s --ttl 1m r
  "$redlock" run --client-name "$1" --wait 100s --shared r -- true &
  await shows '^  waiting: 1 process$' "$redlock" status r
  "$redlock" run --client-name web-3 --wait 100s --permits 4 r -- true &
  await shows '^  waiting: 2 processes$' "$redlock" status r
}

it_prints_the_names_of_waiters_as_text() {
  start_waiters $'a\e[2J "b" r'
  await shows '^  web-3 +1 of 4 permits +[0-9.]+ s$' "$redlock" status r
  expect_line "$scratch/exits.out" '^  a\\x1[bB]\[2J "b" r +shared +[0-9.]+ s$'
  await shows ' 2 +[0-9.]+ s +a\\x1[bB]\[2J "b" r, web-3 +[0-9.]+ s$' "$redlock" top -n 1
  await shows '"waiting":2,"waiters":\[\{"client":"a\\u001b\[2J \\"b\\" r","shared":true,' \
    "$redlock" status --json r
}

it_counts_a_waiter_of_an_earlier_version_without_a_name() {
  local port
  answers 0 "$redlock" acquire --wait 30s --ttl 1m r
  for port in $(node_ports); do
    redis-cli -p "$port" RPUSH redlock-queue:redlock:r "$(printf %032d 1) c0ffee r" >"$scratch/out"
  done
  await shows '^  \(unnamed\) +shared +-$' "$redlock" status r
  await shows '"waiting":1,.*"waiters":\[\{"client":null,"shared":true,"permits":null,"waited_ms":null\}\],"longest_wait_ms":null' \
    "$redlock" list --json
}

it_shows_as_much_of_the_waiters_as_the_acl_allows() {
  local watcher=(env "REDLOCK_NODES=${REDLOCK_NODES//redis:\/\//redis://watcher:secret@}" "$redlock")
  allow() {
    local port
    for port in $(node_ports); do redis-cli -p "$port" ACL SETUSER watcher "$@" >"$scratch/out"; done
  }
  start_waiters web-2
  allow on '>secret' '%R~redlock:*' +getrange +pttl +hgetall +hrandfield +time +select +info +ping +scan
  await shows '"held":true,.*"waiting":null,"waiters":\[\],' "${watcher[@]}" status --json r
  await shows ' 3/3 +- +[0-9.]+ s +- +-$' "${watcher[@]}" list
  allow +llen '%R~redlock-queue:*'
  await shows '"held":true,.*"waiting":2,"waiters":\[\],' "${watcher[@]}" status --json r
  await shows ' 3/3 +2 +[0-9.]+ s +- +-$' "${watcher[@]}" list
  allow +lindex
  await shows ' 3/3 +2 +[0-9.]+ s +web-2, web-3 +[0-9.]+ s$' "${watcher[@]}" list
}

it_shows_what_no_quorum_has() {
  local port
  port=$(sed 's/.*://; s/?.*//' <<<"${REDLOCK_NODES%%,*}")
  redis-cli -p "$port" SET redlock:left-over x PX 60000 >"$scratch/out"
  await shows '^  left-over +- +1/3 +0 +0\.0 s +- +-$' "$redlock" list
}

# With the first of them that ends, there is still a quorum.
it_shows_until_when_a_quorum_has_it() {
  local port left=200000
  for port in $(node_ports); do
    redis-cli -p "$port" SET redlock:r token@me PX "$left" >"$scratch/out"
    left=$((left + 200000))
  done
  await shows '^  r +me +3/3 +0 +3[0-9]{2}\.[0-9] s +- +-$' "$redlock" list
}

it_names_the_holder_that_most_nodes_know() {
  local port holder=zoe
  for port in $(node_ports); do
    redis-cli -p "$port" SET redlock:r "token@$holder" PX 60000 >"$scratch/out"
    holder=adam
  done
  await shows '^  r +adam +2/3 ' "$redlock" list
}

it_counts_a_server_once_and_no_replica() {
  local ports
  mapfile -t ports < <(node_ports)
  redis-cli -p "${ports[0]}" SET redlock:r x PX 60000 >"$scratch/out"
  await shows '^not counted: localhost:[0-9]+: it is the same server as another node$' \
    "$redlock" list --node "127.0.0.1:${ports[0]}" --node "localhost:${ports[0]}" --node "127.0.0.1:${ports[1]}"
  expect_line "$scratch/exits.out" '^  r +[?] +1/3 '
  redis-cli -p "${ports[1]}" REPLICAOF 127.0.0.1 "${ports[0]}" >"$scratch/out"
  await shows "^not counted: 127\.0\.0\.1:${ports[1]}: it is a replica\$" "$redlock" list
  expect_line "$scratch/exits.out" '^  r +[?] +1/3 '
}

it_shows_every_key_that_would_refuse_an_acquire() {
  local port
  for port in $(node_ports); do
    redis-cli -p "$port" SET redlock:for-ever x >"$scratch/out"
    redis-cli -p "$port" SET redlock:handed-on '~x' PX 60000 >"$scratch/out"
    redis-cli -p "$port" >"$scratch/out" <<-END
	RPUSH redlock:a-list x
	SET redlock:empty "" PX 60000
	HSET redlock:hashed client:1 "1 2 3"
	HSET redlock:hashed client:2 1
	PEXPIRE redlock:hashed 60000
	HSET redlock:mixed mode write reader "9999999999999 r token@me"
	PEXPIRE redlock:mixed 60000
	HSET redlock:ended reader "1 r token@me"
	SET redlock:split $port PX 60000
	SET redlock:persisted $(printf %032d 0).1@me
	SET redlock-fence:redlock:r 1
	RPUSH redlock-queue:redlock:r x
	END
  done
  await shows '^  a-list +\(foreign\) +3/3 +0 +forever +- +-$' "$redlock" list
  expect_line "$scratch/exits.out" '^  empty +\(foreign\) +3/3 '
  expect_line "$scratch/exits.out" '^  for-ever +\(foreign\) +3/3 +0 +forever +- +-$'
  expect_line "$scratch/exits.out" '^  handed-on +\(reserved\) +3/3 +0 +[0-9]{2}\.[0-9] s +- +-$'
  expect_line "$scratch/exits.out" '^  hashed +\(foreign\) +3/3 +0 +[0-9]{2}\.[0-9] s +- +-$'
  expect_line "$scratch/exits.out" '^  mixed +me \(and foreign\) +3/3 +0 +[0-9]{2}\.[0-9] s +- +-$'
  expect_line "$scratch/exits.out" '^  persisted +me \(and foreign\) +3/3 '
  expect_line "$scratch/exits.out" '^  split +\(split\) +3/3 +0 +[0-9]{2}\.[0-9] s +- +-$'
  await shows hashed "$redlock" list --key-prefix ''
  [ "$(wc -l <"$scratch/exits.out")" = 9 ] || fail "$(cat "$scratch/exits.out")"
  await shows '"held":false,.*"taken":true,"foreign":true,"waiters":\[\],"longest_wait_ms":null\}' "$redlock" list --json hashed
}

# `list` asks only for the form of a value. It sets no limit on a token's parts or on a mode.
it_reads_odd_values_by_their_form() {
  local port base name
  base=$(printf %032d 0)
  for port in $(node_ports); do
    redis-cli -p "$port" >"$scratch/out" <<-END
	SET redlock:long-name $base.1@$(printf %0300d 7)
	SET redlock:huge-attempt $base.099999999999@me
	SET redlock:no-attempt $base.@me
	SET redlock:upper-case ${base/0/A}.1@me
	HSET redlock:odd-mode field "9999999999999 other token@me"
	HSET redlock:no-mode field "9999999999999  token@me"
	HSET redlock:negative field "-1 r token@me"
	HSET redlock:overflow field "99999999999999999999 r token@me"
	HSET redlock:flag field "9999999999999 f token@me"
	END
    for name in odd-mode no-mode negative overflow flag; do
      redis-cli -p "$port" PEXPIRE "redlock:$name" 60000 >"$scratch/out"
    done
  done
  await shows '^  huge-attempt +me \(and foreign\) +3/3 ' "$redlock" list
  expect_line "$scratch/exits.out" '^  long-name +0+.* \(and foreign\) +3/3 '
  expect_line "$scratch/exits.out" '^  no-attempt +\(foreign\) +3/3 '
  expect_line "$scratch/exits.out" '^  upper-case +\(foreign\) +3/3 '
  expect_line "$scratch/exits.out" '^  odd-mode +me +3/3 '
  expect_line "$scratch/exits.out" '^  no-mode +\(foreign\) +3/3 '
  expect_line "$scratch/exits.out" '^  negative +\(foreign\) +3/3 '
  expect_line "$scratch/exits.out" '^  flag +\(reserved\) +3/3 '
  if grep -q overflow "$scratch/exits.out"; then fail "an entry with such a deadline has expired"; fi
}

it_goes_through_thousands_of_keys() {
  local port
  for port in $(node_ports); do
    redis-cli -p "$port" EVAL \
      'for i = 1, 30000 do redis.call("SET", "redlock:job/" .. i, "t@me", "PX", 600000) end' 0 >"$scratch/out"
  done
  exits 0 "$redlock" list || fail "$(cat "$scratch/exits.err")"
  [ "$(grep -cE '^  job/[0-9]+ +me +3/3 ' "$scratch/exits.out")" = 30000 ] || fail "not all"
}

it_fits_the_terminal_and_quits_on_q() {
  local port
  for port in $(node_ports); do
    redis-cli -p "$port" EVAL 'for i = 1, 50 do
        redis.call("SET", "redlock:" .. string.rep("名前/", 30) .. i, "t@" .. string.rep("pod-", 30), "PX", 600000)
      end
      redis.call("RPUSH", "redlock-queue:redlock:" .. string.rep("名前/", 30) .. 50, "x")' 0 >"$scratch/out"
  done
  "$here/top_on_a_terminal.py" "$redlock" /50 || fail "see above"
}

it_counts_a_node_that_is_down_as_such() {
  kill_servers 1
  await shows '^not counted: 127\.0\.0\.1:[0-9]+: cannot connect: Connection refused$' "$redlock" list
  kill_servers 2
  exits 69 "$redlock" list || fail "$(cat "$scratch/exits.out")"
  expect_line "$scratch/exits.err" '^redlock: [^;]*: 127[0-9.:]*, 127.*; no quorum answered$'
}

it_refuses_a_wrong_command_line() {
  expect 64 "$redlock" list a b
  expect 64 "$redlock" top --times 0
  expect 64 "$redlock" top --every x
  expect 64 "$redlock" bench --at-once 0
  expect 64 "$redlock" bench r
}

it_measures_each_number_of_nodes() {
  local figures='"median_ms":[0-9.]+,"p99_ms":[0-9.]+,"per_second":[1-9][0-9.]*,"failed":[0-9]+\}'
  await shows "^\\[\\{\"nodes\":1,\"quorum\":1,$figures,\\{\"nodes\":2,\"quorum\":2,$figures,\\{.*\\]\$" \
    "$redlock" bench --for 100ms --json
  await shows '^  3 +2 +[0-9.]+ ms +[0-9.]+ ms +[0-9]+ +[0-9]+$' "$redlock" bench --for 100ms
  expect 127 env PATH=/nowhere "$redlock" bench --plot "$scratch/figures.svg"

  local nodes=${REDLOCK_NODES%,*},redis://127.0.0.1:1
  REDLOCK_NODES=$nodes exits 0 "$redlock" bench --for 50ms || fail "$(cat "$scratch/exits.err")"
  expect_line "$scratch/exits.err" '127\.0\.0\.1:1: left out: cannot connect: Connection refused$'
  [ "$(wc -l <"$scratch/exits.out")" = 3 ] || fail "$(cat "$scratch/exits.out")"
}

it_measures_chosen_sizes_and_names_durable_masters() {
  await shows '^\[\{"nodes":1,[^{]*\{"nodes":3,[^{]*$' "$redlock" bench --sizes 3,1,3 --for 20ms --json
  expect_line "$scratch/exits.err" 'durable=1 .* measures their disks'
  REDLOCK_NODES=${REDLOCK_NODES//durable=1/restart_guard=0} answers 0 "$redlock" bench --sizes 2 --for 20ms
  ! contains "$scratch/exits.err" disks || fail "it calls these masters durable"
  local sizes
  for sizes in '' 0 3, ,3 3-5 x 1,4; do expect 64 "$redlock" bench --sizes "$sizes"; done
  await shows '^\[\{"nodes":1,[^{]*\{"nodes":2,[^{]*\{"nodes":3,[^{]*$' \
    "$redlock" bench --sizes '1 , 3' --sizes=2 --for 20ms --json
  for sizes in '1, 3' '1 3' '1 ,3'; do
    # shellcheck disable=SC2086  # several words
    answers 64 "$redlock" bench --sizes $sizes
    expect_line "$scratch/exits.err" '^redlock: --sizes: .*3,5,7'
  done
  kill_servers 3
  answers 69 "$redlock" bench --sizes 1,3
  expect_line "$scratch/exits.err" 'has 3, but the nodes that vote allow only 1,2$'
}

main "$1" "${2-}" "$1" sandbox -n 3 --
