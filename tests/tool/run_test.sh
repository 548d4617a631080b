#!/usr/bin/env bash
# What `redlock run` promises, on real servers. Usage: run_test.sh REDLOCK [TEST]
# shellcheck disable=SC2016  # what stands in single quotes is expanded by the commands
set -euo pipefail
here=$(dirname "$(realpath "$0")")
# shellcheck source=common.sh
. "$here/common.sh"

run() { "$redlock" run "$@"; }

# Holds the lock in the background, with these options, while a command goes on until it is ended.
# PREPARE is a part of that command; "$0" in it is our directory.
hold() {
  local prepare=$1
  shift
  rm -f "$scratch/ready"
  "$redlock" run --wait 30s "$@" r -- \
    sh -c "$prepare"'; echo >"$0/ready"; while [ -d "$0" ]; do sleep 0.05; done' "$scratch" 2>"$scratch/err" &
  holder=$!
  await test -e "$scratch/ready"
}

it_ends_with_the_status_of_cmd() {
  expect 0 run --wait 30s r -- true
  expect 7 run --wait 30s r -- sh -c 'exit 7'
  expect 137 run --wait 30s r -- sh -c 'kill -KILL $$'
  expect 74 run --wait 30s r -- sh -c 'exit 74'
  await exits 1 "$redlock" status r
}

it_leaves_the_arguments_of_cmd_alone() {
  run --wait 30s r -- printf '%s\n' --help -- --node -n >"$scratch/out"
  printf '%s\n' --help -- --node -n | cmp - "$scratch/out" || fail "other arguments"
}

it_tells_cmd_what_it_holds() {
  run --wait 30s 'a name' -- sh -c 'echo "$REDLOCK_RESOURCE/$REDLOCK_TOKEN"' >"$scratch/out"
  expect_line "$scratch/out" '^a name/[^@]+@.+$'
}

it_holds_several_resources_or_none() {
  run --wait 30s b --resource a -- sh -c '"$0" status a b && echo "$REDLOCK_RESOURCE"' "$redlock" >"$scratch/out"
  expect_line "$scratch/out" '^a$'
  hold :
  expect 75 run a --resource r --resource z -- true 2>"$scratch/refused"
  expect_line "$scratch/refused" '^redlock: r: held by '
  "$redlock" run --wait forever a --resource r --resource z -- touch "$scratch/next" &
  local next=$!
  await exits 0 "$redlock" status a
  send_signal TERM "$holder"
  expect_end 0 "$next"
  await exits 1 "$redlock" status a r z
}

it_shares_a_lock_with_others_that_ask_for_it_so() {
  local held="$scratch/reads"
  "$redlock" run --wait 30s --shared r -- sh -c 'echo >"$0"; while [ -e "$0" ]; do sleep 0.05; done' "$held" &
  local reader=$!
  await test -e "$held"
  expect 75 run r -- true 2>"$scratch/refused"
  run --wait 30s --shared r -- sh -c '"$0" status r; "$0" list' "$redlock" >"$scratch/out"
  expect_line "$scratch/out" '^r: shared by [^ ]+:[0-9]+, [^ ]+:[0-9]+ \(5 of 5 nodes, 3 needed\)$'
  expect_line "$scratch/out" '^  r +[^ ]+:[0-9]+ and 1 more +5/5 '
  rm "$held"
  expect_end 0 "$reader"
  expect 0 run --wait 30s r -- true
  expect 64 run --shared a --resource b -- true 2>"$scratch/refused"
}

it_lets_as_many_in_as_there_are_permits() {
  local held="$scratch/permit"
  "$redlock" run --wait 30s --permits 2 r -- sh -c 'echo >"$0"; while [ -e "$0" ]; do sleep 0.05; done' "$held" &
  local first=$!
  await test -e "$held"
  expect 75 run --wait 30s --permits 2 r -- \
    sh -c '"$0" status r; "$0" status --json r; "$0" list; "$0" run --permits 2 r -- true' "$redlock" \
    >"$scratch/out" 2>"$scratch/refused"
  expect_line "$scratch/out" '^r: 2 of 2 permits held by [^ ]+:[0-9]+, [^ ]+:[0-9]+ \(5 of 5 nodes, 3 needed\)$'
  expect_line "$scratch/out" '^  r +[^ ]+:[0-9]+ and 1 more +5/5 '
  expect_line "$scratch/out" '"shared":false,"permits":2,'
  expect_line "$scratch/refused" 'all 2 permits'
  expect 75 run --permits 3 r -- true 2>"$scratch/refused"
  expect_line "$scratch/refused" 'a semaphore of 2 permits'
  rm "$held"
  expect_end 0 "$first"
  expect 64 run --permits 2 --shared r -- true 2>"$scratch/refused"
  expect 64 run --permits 2 --fence r -- true 2>"$scratch/refused"
  expect_line "$scratch/refused" '--permits cannot be fenced'
  expect 64 run --permits 65 r -- true 2>"$scratch/refused"
  expect 64 run --permits 2 a --resource b -- true 2>"$scratch/refused"
}

it_shares_a_lock_with_a_cmd_that_has_the_same_owner() {
  run --wait 30s --owner me r -- "$redlock" run --wait 30s --owner me r -- echo inner >"$scratch/out"
  expect_line "$scratch/out" '^inner$'
  expect 75 run --wait 30s --owner me r -- "$redlock" run --owner you r -- true 2>"$scratch/refused"
}

it_gives_cmd_a_greater_fence_each_time() {
  run --wait 30s --fence r -- sh -c 'echo "$REDLOCK_FENCE"' >"$scratch/first"
  run --wait 30s --fence r -- sh -c 'echo "$REDLOCK_FENCE"' >"$scratch/second"
  [ "$(cat "$scratch/second")" -gt "$(cat "$scratch/first")" ] || fail "fences do not grow"
  run --wait 30s r -- sh -c 'echo "${REDLOCK_FENCE-none}"' >"$scratch/out"
  expect_line "$scratch/out" '^none$'
  run --wait 30s --fence r -- "$redlock" run --wait 30s other -- sh -c 'echo "${REDLOCK_FENCE-none}"' >"$scratch/out"
  expect_line "$scratch/out" '^none$'
}

it_takes_a_name_that_begins_with_a_dash() {
  run --wait 30s --resource=--wait -- sh -c 'echo "$REDLOCK_RESOURCE"' >"$scratch/out"
  expect_line "$scratch/out" '^--wait$'
}

it_holds_the_lock_while_cmd_runs_and_not_after() {
  hold :
  await exits 0 "$redlock" status r
  answers 75 run r -- true
  "$redlock" run --wait forever r -- touch "$scratch/next" &
  local next=$!
  send_signal TERM "$holder"
  expect_end 143 "$holder"
  expect_end 0 "$next"
  [ -e "$scratch/next" ] || fail "the next one did not run"
  await exits 1 "$redlock" status r
}

it_says_why_it_waits_if_that_is_not_for_a_holder() {
  kill_servers 1 3 5
  "$redlock" run --wait forever r -- true 2>"$scratch/err" &
  local waiter=$!
  await grep -q '^redlock: r: still waiting after .*no quorum' "$scratch/err"
  send_signal TERM "$waiter"
  expect_end 143 "$waiter"
}

it_says_that_it_waits_for_what_is_no_lock() {
  local port
  for port in $(node_ports); do redis-cli -p "$port" SET redlock:r x >"$scratch/out"; done
  "$redlock" run --wait forever r -- true 2>"$scratch/err" &
  local waiter=$!
  await grep -q '^redlock: r: still waiting after .*: a foreign key: .*without expiry' "$scratch/err"
  send_signal TERM "$waiter"
  expect_end 143 "$waiter"
}

it_lets_one_in_at_a_time() {
  local i children=()
  for i in 1 2 3 4; do
    for _ in 1 2 3 4 5; do
      run --wait forever r -- \
        sh -c 'mkdir "$0/in" && echo . >>"$0/count" && rmdir "$0/in"' "$scratch"
    done &
    children+=($!)
  done
  for i in "${children[@]}"; do expect_end 0 "$i"; done
  [ "$(wc -l <"$scratch/count")" -eq 20 ] || fail "$(wc -l <"$scratch/count") of 20"
}

it_keeps_the_lock_after_a_quick_cmd() {
  "$redlock" run --wait 30s --hold-at-least 1h r -- touch "$scratch/done" &
  local keeper=$!
  await test -e "$scratch/done"
  answers 75 run r -- true
  kill -0 "$keeper" || fail "it has ended"
  send_signal TERM "$keeper"
  expect_end 0 "$keeper"
  await exits 1 "$redlock" status r
  hold 'trap "exit 5" TERM' --hold-at-least 1h
  send_signal TERM "$holder"
  expect_end 5 "$holder"
  local from=$SECONDS
  expect 7 run --wait 30s --hold-at-least 2s r -- sh -c 'exit 7'
  [ $((SECONDS - from)) -ge 1 ] || fail "it did not keep the lock"
}

it_renews_the_lock() {
  expect 0 run --wait 30s --ttl 3s r -- sleep 7
}

it_ends_cmd_when_the_lock_is_lost() {
  hold 'trap "echo >\"$0/term\"; exit 0" TERM' --ttl 3s
  kill_servers 1 3 5
  expect_end 74 "$holder"
  [ -e "$scratch/term" ] || fail "no SIGTERM"
  expect_line "$scratch/err" 'losing the lock on r: '
  if contains "$scratch/err" 'was lost'; then fail "the loss is told twice"; fi
}

it_ends_cmd_before_the_lock_is_lost_if_there_is_a_margin() {
  hold 'trap "exit 0" TERM' --ttl 4s --stop-margin 2s
  kill_servers 1 3 5
  expect_end 74 "$holder"
  expect_line "$scratch/err" 'losing the lock on r: '
}

it_kills_a_cmd_that_does_not_end() {
  hold 'trap "" TERM' --ttl 3s --kill-after 100ms
  kill_servers 1 2 3
  expect_end 74 "$holder"
}

it_ends_what_cmd_has_started_as_well() {
  hold '(trap "" TERM; while [ -d "$0" ]; do sleep 0.05; done) & echo $! >"$0/inner"' \
    --ttl 3s --kill-after 100ms
  kill_servers 1 2 3
  expect_end 74 "$holder"
  await gone "$(cat "$scratch/inner")"
}

it_survives_the_loss_of_a_minority() {
  hold 'trap "sleep 13; exit 0" TERM' --ttl 6s
  await held_by_all
  kill_servers 2 4
  send_signal TERM "$holder"  # now it goes on for some more ttls
  expect_end 0 "$holder"
}

held_by_all() { "$redlock" status --json r | grep -q '"votes":5'; }

it_passes_signals_on() {
  local signal
  for signal in INT TERM HUP QUIT; do
    hold "trap 'exit 9' $signal"
    send_signal "$signal" "$holder"
    expect_end 9 "$holder"
  done
}

it_stops_waiting_on_a_signal() {
  hold :
  "$redlock" run --wait forever r -- touch "$scratch/never" &
  local waiter=$!
  # It takes signals as messages once it has made its descriptor for them.
  await signals_are_taken "$waiter"
  send_signal INT "$waiter"
  expect_end 130 "$waiter"
  send_signal TERM "$holder"
  expect_end 143 "$holder"
  [ ! -e "$scratch/never" ] || fail "it ran"
}

signals_are_taken() { readlink /proc/"$1"/fd/* 2>/dev/null | grep -q signalfd; }

it_leaves_no_cmd_behind_when_it_is_killed() {
  hold 'trap "echo >\"$0/term\"; exit" TERM' --ttl 3s
  send_signal KILL "$holder"
  expect_end 137 "$holder"
  await test -e "$scratch/term"
}

it_keeps_the_status_of_cmd_when_it_cannot_release() {
  hold 'trap "exit 5" TERM' --ttl 60s
  kill_servers 1 2 3
  send_signal TERM "$holder"
  expect_end 5 "$holder"
  expect_line "$scratch/err" 'cannot release the lock on r'
}

it_says_when_there_is_no_quorum() {
  kill_servers 1 2 3
  expect 69 run r -- touch "$scratch/never"
  [ ! -e "$scratch/never" ] || fail "it ran"
}

it_says_when_the_nodes_are_misconfigured() {
  export REDLOCK_NODES=${REDLOCK_NODES//redis:\/\//redis://nobody:secret@}
  answers 78 run r -- true
  ! contains "$scratch/exits.err" secret || fail "it shows a password"
  answers 78 "$redlock" bench
  expect_line "$scratch/exits.err" '[0-9], 127.*: left out: .*WRONGPASS'
}

it_looks_for_cmd_before_it_locks() {
  local nowhere=(--node redis://127.0.0.1:1)
  expect 127 run "${nowhere[@]}" r -- no-such-command
  expect 127 run "${nowhere[@]}" r -- ./no/such/command
  expect 127 run "${nowhere[@]}" r -- ''
  expect 126 run "${nowhere[@]}" r -- /etc/passwd
  expect 126 run "${nowhere[@]}" r -- /
  expect 69 run "${nowhere[@]}" r -- true
}

says() {
  local pattern=$1
  shift
  exits 64 "$redlock" "$@" || fail "not refused: $*"
  expect_line "$scratch/exits.err" "^redlock: $pattern"
}

it_takes_blanks_between_nodes() {
  REDLOCK_NODES=" ${REDLOCK_NODES//,/ , } " expect 0 run --wait 30s r -- true
}

it_takes_a_list_or_one_uri_with_commas_as_a_node_option() {
  expect 0 run --node "${REDLOCK_NODES//,/; }" --wait '1m 30S' r -- true
  expect 69 run --node redis://user:123,abc@127.0.0.1:1 r -- true
  expect 69 run --node "unix:$scratch/a,,b" r -- true
}

it_shows_no_password_of_a_misplaced_or_foreign_connection_string() {
  local line uri=redis://:Zq@127.0.0.1:1
  for line in "$uri" "--node $uri nodes" "--node=$uri nodes" "nodes --url=$uri" 'nodes -aZq' \
    'nodes --password=Zq' "nodes --quorum $uri" "sandbox --nodes=$uri" \
    'nodes --node 127.0.0.1:1,password=Zq@127.0.0.1:2'; do
    # shellcheck disable=SC2086  # several words
    says '' $line
    ! contains "$scratch/exits.err" Zq || fail "$(cat "$scratch/exits.err")"
  done
  expect_line "$scratch/exits.err" 'write redis://:PASSWORD@127.0.0.1:1 '
}

it_compares_the_entries_of_a_list_however_it_is_given() {
  local a=127.0.0.1:1 b=127.0.0.1:2
  local advice="has no scheme.* in TLS.*rediss://$a,rediss://$b"
  REDLOCK_NODES=rediss://$a,$b says ".*$advice" nodes
  says "--node: .*$advice" nodes --node "rediss://$a,$b"
  says "--node: .*$advice" nodes --node "rediss://$a" --node="$b"
  says '--node: .*has no scheme.*login' nodes --node "$a" --node "redis://u:p,q@$b"
  says "--change-to: .*$advice" doctor --change-to "rediss://$a $b"
  says "--change-to: .*$advice" doctor --change-to "$a" --change-to "rediss://$b"
  expect 69 run --node "$a" --node "redis://$b" r -- true
}

it_hides_passwords_from_the_process_list() {
  local port first nodes=()
  for port in $(node_ports); do redis-cli -p "$port" ACL SETUSER u on '>Zq,7' '~*' '&*' +@all; done
  read -r first port < <(node_ports | xargs)
  nodes=(--node "redis://u:Zq,7@127.0.0.1:$first?durable=1")
  for port in $port; do nodes+=("--node=redis://127.0.0.1:$port?durable=1&user=u&pass=Zq%2C7"); done
  # The job's parent is the watchdog, whose parent is redlock. The outer run has the same two.
  run --wait 30s outer -- "$redlock" run --wait 30s "${nodes[@]}" r -- sh -c '
    pid=$PPID
    for _ in 1 2 3 4; do
      tr "\0\n" "  " </proc/$pid/cmdline && echo
      pid=$(sed -n "s/^PPid:.//p" /proc/$pid/status)
    done' >"$scratch/out"
  [ "$(grep -c -e '--node \*.* r -- sh' "$scratch/out")" = 4 ] || fail "$(cat "$scratch/out")"
  ! contains "$scratch/out" Zq || fail "$(cat "$scratch/out")"
}

has_hidden_both_lists() { tr '\0' ' ' <"/proc/$1/cmdline" | grep -qE -e '--node \*+ --change-to=\*+ $'; }

it_hides_the_passwords_of_sentinels_and_of_a_new_list() {
  local at
  at=127.0.0.1:$(node_ports | sed -n 1p)
  expect 0 "$redlock" fault pause 1
  "$redlock" doctor --connect-timeout 1m --node-timeout 1m \
    --node "redis+sentinel://$at/g?sentinel_password=Zq" --change-to="redis://:Zq@$at" &
  await has_hidden_both_lists $!
}

it_runs_no_part_of_a_command_whose_dashes_were_forgotten() {
  local words
  for words in 'kubectl exec db' 'ssh -q db' sudo 'kubectl -n prod exec db' '--resource b env'; do
    # shellcheck disable=SC2086  # several words
    says 'put -- before the command.*NAME -- CMD.*NAME --resource OTHER -- CMD' \
      run job $words -- touch "$scratch/never"
  done
  [ ! -e "$scratch/never" ] || fail "it ran"
}

it_refuses_a_wrong_command_line() {
  expect 64 run
  expect 64 run r
  expect 64 run r --
  expect 64 run -- true
  expect 64 run '' -- true
  expect 64 run r --no-such-option -- true
  expect 64 run r --policy none -- true
  expect 64 run r --node 'redis://host:none' -- true
  expect 64 run r --ttl 2m -- true
  says '--shared is for one RESOURCE, but 2 were given' run --shared a --resource b -- true
  says '--hold-at-least must be at most --max-hold .1s., but is 2s' \
    run --max-hold 1s --hold-at-least 2s r -- true
  says 'unknown subcommand walk' walk r -- true
  says 'put -- before the command' run r true
  says 'put -- before the command' run --resource=r sh -c true
  says 'unknown option --none' run r --none true
  says '--node 1: .*node 2: the entry is empty' run --node 127.0.0.1:1,,127.0.0.1:2 r -- true
  REDLOCK_NODES=redis://user:123,abc@127.0.0.1:1 says '.*write the comma as %2C' run r -- true
  local duration
  for duration in 10 -1s 1,5s 1.s 1e3s 1m30 1y forever 99999999999h 0.0000000001s ''; do
    expect 64 run r "--kill-after=$duration" -- true
  done
  unset REDLOCK_NODES
  expect 64 run r -- true
}

it_counts_nodes_that_have_just_started_only_if_told_to() {
  local all=$REDLOCK_NODES
  export REDLOCK_NODES=${all//[?]durable=1/}
  expect 69 run r -- true
  expect 0 run --no-restart-guard --wait 30s r -- true
  REDLOCK_NODES=$all expect 0 run --wait 30s r -- true
}

it_takes_durations() {
  local duration
  for duration in 0 0.0 0s 250ms 1.5s 1m 1h 2562047h; do
    expect 0 run --wait 30s r "--kill-after=$duration" -- true
  done
}

it_lends_the_terminal_to_cmd() {
  need script
  (sleep 0.2; echo hello; await test -e "$scratch/done") |
    script -qec "'$redlock' run --wait 30s r -- sh -c 'read x; echo got=\$x; touch $scratch/done'" \
      /dev/null >"$scratch/out"
  expect_line "$scratch/out" got=hello
}

it_takes_the_terminal_back_from_cmd() {
  need script
  # Ctrl-C once CMD has read a line and ended, while the lock is kept.
  (trap '' PIPE  # the last one may find nobody there
    sleep 0.2; echo hello; await test -e "$scratch/done"; await exits 0 "$redlock" status r
    until [ -e "$scratch/over" ]; do printf '\003' 2>/dev/null || true; sleep 0.1; done) |
    script -qec "trap : INT; '$redlock' run --wait 30s --hold-at-least 1h r -- sh -c 'read x; touch $scratch/done'; : >$scratch/over" \
      /dev/null >"$scratch/out"
}

# Else it would be stopped for ever, and the lock held.
it_ends_a_cmd_that_cannot_have_the_terminal() {
  need script
  local prepare kill_after
  for prepare in : 'trap "" HUP'; do
    # Only a job that ignores the signal is to be killed. The other must have time to die of it.
    if [ "$prepare" = : ]; then kill_after=30s; else kill_after=100ms; fi
    rm -f "$scratch/go" "$scratch/status"
    # The group of the job has lost its parent, so nobody can bring it to the foreground.
    cat >"$scratch/job" <<END
((
  '$redlock' run --wait 30s --kill-after $kill_after r -- \
    sh -c '$prepare; until [ -e $scratch/go ]; do sleep 0.05; done; read x </dev/tty; read x </dev/tty'
  echo \$? >$scratch/status
) 2>$scratch/err &)
: >$scratch/go
until [ -s $scratch/status ]; do sleep 0.05; done
END
    script -qec "sh -m $scratch/job" /dev/null >"$scratch/out" </dev/null
    expect_line "$scratch/status" "^$([ "$prepare" = : ] && echo 129 || echo 137)\$"
    [ "$(grep -c 'wants a terminal' "$scratch/err")" = 1 ] || fail "$(cat "$scratch/err")"
  done
}

it_notices_that_help_cannot_be_written() {
  expect 0 "$redlock" --help >/dev/null
  expect 0 run --help >/dev/null
  expect 0 "$redlock" --version >/dev/null
  expect 73 "$redlock" --help >/dev/full
  expect 73 "$redlock" --version >&-
}

main "$1" "${2-}" "$1" sandbox -n 5 --
