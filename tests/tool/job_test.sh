#!/usr/bin/env bash
# How `redlock run` supervises the processes of a job. Usage: job_test.sh REDLOCK [TEST]
# shellcheck disable=SC2016  # what stands in single quotes is expanded by the jobs
set -euo pipefail
here=$(dirname "$(realpath "$0")")
# shellcheck source=common.sh
. "$here/common.sh"
ulimit -c 0
export SIGNALS WORKER=$here/worker.sh
launcher=(env --default-signal)

# Runs SCRIPT under the lock, in the background and in a fresh directory.
launch_job() {  # SCRIPT [OPTION...]
  local wait=--wait
  if [[ " ${*:2} " = *' --once-per '* ]]; then wait=--wait-for-quorum; fi
  cd "$(mktemp -d -p "$scratch")"
  "${launcher[@]}" "$redlock" run "$wait" 30s --kill-after 1h "${@:2}" r -- \
    bash -c 'echo $PPID >parent.pid; echo $$ >cmd.pid; '"$1" 2>err &
  holder=$!
}

start_job() {  # SCRIPT [OPTION...]
  launch_job "$@"
  await_started cmd
}

pid_of() { cat "$1.pid"; }
has_ended() { gone "$(pid_of "$1")"; }
is_stopped() { grep -q '^State:.T' "/proc/$1/status"; }
expect_held() { await exits 0 "$redlock" status r; }

await_started() {
  local name
  for name; do await test -s "$name.pid"; done
}

expect_ended() {
  local name
  for name; do has_ended "$name" || fail "$name is still running"; done
}

expect_untouched() {
  if has_ended "$1" || [ -e "$1.signals" ]; then fail "$1 was signalled"; fi
}

expect_exit() {
  await gone "$holder"
  expect_end "$1" "$holder"
}

# Checks that the lock outlasts these draining workers, and that each got exactly one signal.
expect_drain() {  # EXIT_CODE WORKER...
  local name
  for name in "${@:2}"; do await test -s "$name.signals"; done
  await has_ended cmd
  expect_held
  ! gone "$holder" || fail "redlock did not wait"
  touch finish
  expect_exit "$1"
  expect_ended "${@:2}"
  for name in "${@:2}"; do
    [ "$(wc -l <"$name.signals")" = 1 ] || fail "$name got: $(cat "$name.signals")"
  done
}

it_holds_the_lock_while_workers_drain() {
  start_job '"$WORKER" a drain & (setsid "$WORKER" b drain &); wait'
  await_started a b
  send_signal TERM "$holder"
  expect_drain 143 a b
}

it_waits_for_workers_when_cmd_traps_the_signal() {
  start_job 'trap "exit 0" TERM; "$WORKER" a drain & wait'
  await_started a
  send_signal TERM "$holder"
  expect_drain 0 a
}

it_terminates_background_workers_that_ignore_sigint() {
  start_job 'trap "exit 3" INT; (trap "" INT; exec "$WORKER" a drain) & wait'
  await_started a
  send_signal INT "$holder"
  expect_drain 3 a
}

it_ends_the_workers_of_a_killed_cmd() {
  start_job '"$WORKER" a drain & wait'
  await_started a
  send_signal KILL "$(pid_of cmd)"
  expect_drain 137 a
}

it_signals_a_nested_job_once() {
  REDLOCK=$redlock start_job '"$REDLOCK" run --wait 30s inner -- "$WORKER" a drain & wait'
  await_started a
  send_signal TERM "$holder"
  expect_drain 143 a
}

it_continues_stopped_processes_so_that_they_can_end() {
  start_job 'setsid "$WORKER" a drain & wait'
  await_started a
  send_signal STOP "$(pid_of a)" "$(pid_of cmd)"
  signal_descendant STOP "$(pid_of parent)" $$
  await is_stopped "$(pid_of a)"
  send_signal TERM "$holder"
  expect_drain 143 a
}

it_forwards_every_terminating_signal() {
  local signal signals='USR1 USR2 ALRM VTALRM PROF IO PWR XCPU XFSZ RTMIN RTMAX'
  start_job "for s in $signals;"' do trap ": >$s" $s; done; : >ready
    while [ -e ready ]; do sleep 0.05; done; exit 0'
  await test -e ready
  for signal in $signals; do
    send_signal "$signal" "$holder"
    await test -e "$signal"
  done
  rm ready
  expect_exit 0
}

it_takes_a_signal_to_the_parent_of_cmd_as_its_own() {
  start_job '. "$SIGNALS"; signal_descendant TERM $PPID '$$'; exec "$WORKER" a' --hold-at-least 1h
  expect_exit 143
}

it_leaves_a_daemon_after_a_normal_exit_if_told_to() {
  start_job 'trap "exit 0" USR1; setsid "$WORKER" a drain & wait' --no-wait-for-children
  await_started a
  send_signal USR1 "$holder"
  expect_exit 0
  expect_untouched a
  start_job '"$WORKER" a drain & until [ -s a.pid ]; do sleep 0.05; done; exit 3' \
    --no-wait-for-children
  expect_exit 3
  expect_untouched a
  expect_ended parent
  expect 64 "$redlock" run --wait-for-children --no-wait-for-children r -- true
}

it_keeps_the_lock_for_background_work_after_a_success_and_names_it() {
  start_job '"$WORKER" a drain & (setsid "$WORKER" b drain &)' --quiet
  await_started a b
  await contains err --no-wait-for-children
  expect_line err "worker.sh \($(pid_of a)\)"
  expect_line err "worker.sh \($(pid_of b)\)"
  expect_held
  expect_untouched a
  expect_untouched b
  touch finish
  expect_exit 0
  expect_ended a b
  [ "$(wc -l <err)" = 1 ] || fail "$(cat err)"
}

it_ends_background_work_after_a_failure() {
  start_job '"$WORKER" a drain & (setsid "$WORKER" b drain &)
    until [ -s a.pid ] && [ -s b.pid ]; do sleep 0.05; done; exit 3'
  expect_drain 3 a b
}

it_reports_no_success_if_a_signal_ends_the_background_work() {
  local signal
  for signal in TERM HUP; do
    start_job 'setsid -f "$WORKER" a'
    await_started a
    await test ! -e "/proc/$(pid_of cmd)"
    send_signal "$signal" "$holder"
    expect_exit $((128 + $(kill -l "$signal")))
  done
}

it_keeps_the_status_of_a_cmd_that_handles_the_signal_that_ends_its_workers() {
  start_job 'trap "exit 0" TERM; ("$WORKER" a &); "$WORKER" b'
  await_started a b
  send_signal TERM "$holder"
  expect_exit 0
}

# The job ignores SIGTERM, and keeps a file lock that the next holder must find free.
start_deaf_job() {
  local far
  far=$("$redlock" fault route far)
  REDLOCK_NODES=$far start_job 'exec 9>alive; flock 9; setsid "$WORKER" a drain & wait' --ttl 3s
  await_started a
}

expect_end_before_the_next_holder() {  # EXIT_CODE
  expect 0 "$redlock" fault cut 1
  expect 0 "$redlock" run --wait 30s r -- flock -n alive true
  expect_exit "$1"
  expect_line a.signals TERM
}

it_kills_a_job_that_is_cut_off_before_the_next_holder_starts() {
  start_deaf_job
  expect_end_before_the_next_holder 74
}

it_cuts_a_grace_period_short_only_once_the_lease_is_not_renewed() {
  start_deaf_job
  send_signal TERM "$holder"
  await test -s a.signals
  expect 75 "$redlock" run --wait 4s --node-timeout 20s r -- true  # longer than the TTL
  ! has_ended a || fail "it was killed under a valid lease"
  expect_end_before_the_next_holder 74
}

it_kills_the_job_in_time_in_place_of_a_dead_watchdog() {
  start_deaf_job
  signal_descendant KILL "$(pid_of parent)" $$
  await test -s a.signals
  expect_end_before_the_next_holder 74
}

it_signals_cmd_alone_and_terminates_the_workers_that_it_leaves() {
  start_job 'trap ": >HUP" HUP; trap ": >TERM" TERM; "$WORKER" a drain &
    while [ -e cmd.pid ] && [ ! -e quit ]; do sleep 0.05; done' --signal-command-only
  await_started a
  local signal
  for signal in HUP TERM; do
    send_signal "$signal" "$holder"
    await test -e "$signal"
  done
  expect_untouched a
  touch quit
  expect_drain 0 a
}

it_waits_for_children_and_keeps_the_status_of_cmd() {
  start_job '"$WORKER" a drain & (setsid "$WORKER" b drain &); exit 3' --wait-for-children
  await_started a b
  await has_ended cmd
  rm a.pid
  expect_held
  expect_untouched b
  ! gone "$holder" || fail "redlock did not wait"
  touch finish
  expect_exit 3
  expect_ended b
}

it_steers_and_terminates_a_daemon_that_it_waits_for() {
  start_job 'setsid bash -c "trap \": >HUP\" HUP; \"$WORKER\" a drain & wait; wait" &' \
    --wait-for-children --signal-command-only
  await_started a
  await test ! -e "/proc/$(pid_of cmd)"
  send_signal HUP "$holder"
  await test -e HUP
  expect_untouched a
  send_signal TERM "$holder"
  expect_drain 143 a
}

it_reports_children_that_a_forwarded_signal_ends() {
  local signal
  # Each run also needs the one before it to have left its period unused.
  for signal in HUP QUIT USR1; do
    start_job 'setsid -f "$WORKER" a' --wait-for-children --once-per 10m
    await_started a
    await test ! -e "/proc/$(pid_of cmd)"
    send_signal "$signal" "$holder"
    expect_exit $((128 + $(kill -l "$signal")))
  done
}

it_reports_a_child_that_traps_a_hangup_only_if_it_fails() {
  local code
  for code in 0 1; do
    start_job 'mkfifo idle; (trap "exit '$code'" HUP; echo $BASHPID >a.pid
      while [ -e a.pid ]; do read -rt 1 <>idle; done) &' --wait-for-children
    await_started a
    await test ! -e "/proc/$(pid_of cmd)"
    send_signal HUP "$holder"
    expect_exit $((code * 129))
  done
}

it_reports_killed_children_although_cmd_traps_the_signal() {
  local signal
  for signal in HUP TERM QUIT; do
    start_job 'trap "exit 0" '$signal'; ("$WORKER" a &); "$WORKER" b' --wait-for-children
    await_started a b
    send_signal "$signal" "$holder"
    expect_exit $((128 + $(kill -l "$signal")))
  done
}

it_ignores_a_helper_that_the_job_itself_kills() {
  start_job '. "$SIGNALS"; send_signal TERM "$("$WORKER" a >/dev/null & echo $!)"' --wait-for-children
  expect_exit 0
}

# Returns false if the hold ended before the worker had started, as it can on a slow machine.
worker_reaches_max_hold() {  # OPTION...
  launch_job 'setsid "$WORKER" a &' "$@" --max-hold 500ms
  expect_exit 74
  test -s a.pid
}

it_ends_the_whole_job_whatever_it_signals_or_waits_for() {
  local options=(--wait-for-children --signal-command-only)
  await worker_reaches_max_hold "${options[@]}"
  expect_ended a
  start_job 'setsid "$WORKER" a &' "${options[@]}" --ttl 1m --key-prefix killed:
  await_started a
  send_signal KILL "$holder"
  await has_ended a
  start_job '"$WORKER" a & wait' "${options[@]}" --ttl 2s
  await_started a
  expect 0 "$redlock" release --force --yes --node-timeout 20s r
  expect_exit 74
  expect_ended a
}

it_ends_all_descendants_on_loss() {
  start_job 'ln -s "$WORKER" "a) Z 1 (b"; (setsid "./a) Z 1 (b" a drain &)
    timeout 100 "$WORKER" b drain; true' --ttl 3s --kill-after 100ms
  await_started a b
  kill_servers 1
  expect_exit 74
  expect_ended a b
}

# All processes of the job inherit a file lock, which is free only when none is left.
it_kills_hundreds_of_processes_that_keep_forking() {
  start_job 'exec 9>alive; flock 9
    (trap "" TERM
      for i in {1..1000}; do setsid sleep 100 & [ $i != 200 ] || : >ready; done; wait) &
    wait' --kill-after 0
  await test -e ready
  send_signal TERM "$holder"
  expect_exit 143
  flock -n alive true || fail "processes are left"
}

it_ends_the_job_when_it_crashes() {
  start_job '(setsid "$WORKER" a &); "$WORKER" b; true' --ttl 1m
  await_started a b
  send_signal SYS "$holder"
  local name
  for name in a b parent; do await has_ended "$name"; done
}

it_ends_the_job_with_the_lease_when_its_process_group_is_killed() {
  launcher=(setsid)
  start_job 'setsid "$WORKER" a drain & wait' --ttl 3s
  await_started a
  send_signal KILL "-$holder"
  await has_ended a  # long before --kill-after
}

it_ends_the_job_at_the_deadline_when_it_is_stopped() {
  start_job 'setsid "$WORKER" a drain & wait' --ttl 3s --kill-after 100ms
  await_started a
  send_signal STOP "$holder"
  local code=0
  (await has_ended a) || code=$?
  send_signal CONT "$holder"
  [ "$code" = 0 ] || fail "the job outlived the lease"
  expect_exit 74
}

it_ends_the_job_when_the_watchdog_dies() {
  start_job '"$WORKER" a drain & (setsid "$WORKER" b drain &); wait'
  await_started a b
  signal_descendant KILL "$(pid_of parent)" $$
  expect_drain 71 a b
  expect_line err 'watchdog process has died'
}

it_spares_children_that_it_inherited() {
  launcher=(sh -c '"$WORKER" inherited drain & exec "$@"' sh)
  start_job 'setsid "$WORKER" a & wait'
  await_started a inherited
  send_signal TERM "$holder"
  expect_exit 143
  expect_ended a
  expect_untouched inherited

  start_job 'setsid "$WORKER" a & wait'
  await_started a inherited
  signal_descendant KILL "$(pid_of parent)" $$
  expect_exit 71
  expect_ended a
  expect_untouched inherited
}

it_reaps_children_that_it_inherited() {
  launcher=(sh -c '"$WORKER" a & "$WORKER" b & exec "$@"' sh)
  start_job 'while [ -e cmd.pid ]; do sleep 0.05; done' --hold-at-least 1h
  await_started a b
  send_signal TERM "$(pid_of a)"
  await test ! -e "/proc/$(pid_of a)"
  rm cmd.pid
  await has_ended parent
  send_signal TERM "$(pid_of b)"
  await test ! -e "/proc/$(pid_of b)"
  send_signal TERM "$holder"
  expect_exit 0
}

it_works_as_pid_1_with_its_own_proc_or_an_outer_one() {
  local proc
  for proc in --mount-proc --mount; do
    # LeakSanitizer needs a /proc that matches the namespace.
    launcher=(env ASAN_OPTIONS=detect_leaks=0 unshare --map-root-user --pid --kill-child "$proc")
    "${launcher[@]}" true || skip "namespaces are not allowed here"
    start_job '(sleep 0.05 & echo $! >orphan.pid)
      while [ -e orphan.pid ] && kill -0 "$(cat orphan.pid)"; do sleep 0.05; done
      "$WORKER" a drain & setsid "$WORKER" b drain &
      until [ -s a.pid ] && [ -s b.pid ]; do sleep 0.05; done
      kill -TERM 1; wait'
    await test -s a.signals -a -s b.signals
    expect_held
    touch finish
    expect_exit 143
    [ "$(cat a.signals b.signals | wc -l)" = 2 ] || fail "a worker was signalled twice"
  done
}

# Without CAP_KILL, root may not signal the processes of another user. Jobs start one with $FOREIGN.
drop_the_right_to_kill() {
  need setpriv
  launcher=(setpriv --bounding-set -kill --inh-caps -kill env --default-signal)
  "${launcher[@]}" setpriv --reuid 54321 true || skip "changing the user is not allowed here"
  export FOREIGN=$scratch/foreign
  cat >"$FOREIGN" <<'END'
#!/bin/sh
# Writes a.pid as the other user, and runs until that file is removed.
chmod 777 .
exec setpriv --reuid 54321 sh -c 'echo $$ >a.pid; while [ -e a.pid ]; do sleep 0.05; done'
END
  chmod +x "$FOREIGN"
}

await_refusal() {
  await grep -q "cannot signal process $(pid_of a): .*the job may still be running" err
  ! has_ended a || fail "the process could be signalled"
}

it_says_that_a_process_survives_the_end_of_the_job() {
  drop_the_right_to_kill
  local start_it
  for start_it in '"$FOREIGN"' 'setsid "$FOREIGN"'; do
    start_job "$start_it & wait" --ttl 3s --kill-after 100ms
    await_started a
    expect 0 "$redlock" release --force --yes --node-timeout 20s r
    expect_exit 74
    await_refusal
    [ "$(grep -c 'may still be running' err)" = 1 ] || fail "$(cat err)"
  done
}

it_says_that_a_forwarded_signal_is_refused_and_keeps_the_lock() {
  drop_the_right_to_kill
  local option script
  for option in --quiet --signal-command-only --wait-for-children; do
    for script in 'exec "$FOREIGN"' '"$FOREIGN" & wait' 'setsid "$FOREIGN" & wait'; do
      start_job "$script" "$option"
      await_started a
      send_signal TERM "$holder"
      await_refusal
      expect_held
      rm a.pid
      if [[ $script = exec* ]]; then expect_exit 0; else expect_exit 143; fi
    done
  done
}

it_says_that_a_signal_has_reached_only_a_part_of_the_group() {
  drop_the_right_to_kill
  start_job 'trap : TERM; "$FOREIGN" & until wait; do :; done'
  await_started a
  signal_descendant TERM "$(pid_of parent)" $$
  await_refusal
  rm a.pid
  expect_exit 0
}

it_says_that_a_daemon_refuses_a_signal() {
  drop_the_right_to_kill
  local option
  for option in --quiet --signal-command-only; do
    start_job 'setsid -f "$FOREIGN"' --wait-for-children "$option"
    await_started a
    await test ! -e "/proc/$(pid_of cmd)"
    send_signal HUP "$holder"
    await_refusal
    rm a.pid
    expect_exit 0
  done
}

it_says_that_a_process_has_changed_its_user_before_sigkill() {
  drop_the_right_to_kill
  start_job 'trap "exec \"\$FOREIGN\"" TERM; : >ready; while :; do sleep 0.05; done' \
    --ttl 9s --kill-after 3s
  await test -e ready
  expect 0 "$redlock" release --force --yes --node-timeout 20s r
  await_started a
  await_refusal
  rm a.pid
  expect_exit 74
}

it_says_that_a_process_survives_in_place_of_a_dead_watchdog() {
  drop_the_right_to_kill
  start_job '"$FOREIGN" & wait'
  await_started a
  signal_descendant KILL "$(pid_of parent)" $$
  await_refusal
  rm a.pid
  expect_exit 71
}

it_says_that_a_process_survives_the_command_of_a_sandbox() {
  drop_the_right_to_kill
  cd "$(mktemp -d -p "$scratch")"
  "${launcher[@]}" "$redlock" sandbox -n 1 -- bash -c '"$FOREIGN" & wait' 2>err &
  holder=$!
  await_started a
  send_signal TERM "$holder"
  expect_exit 143
  await_refusal
}

it_reports_no_process_that_a_signal_is_not_meant_for() {
  drop_the_right_to_kill
  start_job 'setsid "$FOREIGN" & trap "exit 0" USR1; : >ready; wait' --no-wait-for-children
  await_started a
  await test -e ready
  send_signal USR1 "$holder"
  expect_exit 0
  ! contains err 'cannot signal' || fail "$(cat err)"
}

it_keeps_no_pipe_open_in_the_watchdog() { expect_pipe_closed; }

it_keeps_no_pipe_open_on_a_kernel_without_close_range() {
  need python3
  "$here/without_close_range.py" true || skip "seccomp filters are not allowed"
  expect_pipe_closed "$here/without_close_range.py"
}

expect_pipe_closed() {  # [LAUNCHER]
  mkfifo "$scratch/pipe"
  cat "$scratch/pipe" >"$scratch/out" &
  local reader=$!
  launcher=(bash -c 'exec "$@" >../pipe 50>&1' bash "$@")
  start_job 'echo hello >&50; exec "$WORKER" a drain >&- 50>&-' --ttl 1m
  await_started a
  send_signal KILL "$holder"
  await gone "$reader"
  ! has_ended a || fail "the pipe was open until the job ended"
  expect_line "$scratch/out" '^hello$'
}

it_reports_a_cmd_that_fails_to_start() {
  echo '#!/no/such/interpreter' >"$scratch/script"
  chmod +x "$scratch/script"
  expect 127 "$redlock" run --wait 30s r -- "$scratch/script" 2>"$scratch/err"
  expect_line "$scratch/err" '^redlock: cannot run '
}

it_ends_a_hung_job_at_max_hold_before_it_releases() {
  start_job 'setsid "$WORKER" a drain & wait' --max-hold 3s
  expect_drain 74 a
  expect_line err '\(--max-hold\): ending the job'
  expect 7 "$redlock" run --wait 30s --max-hold 2562047h r -- sh -c 'exit 7'
  expect 64 "$redlock" run --max-hold 1s --hold-at-least 2s r -- true
}

it_uses_the_conflict_exit_code_only_for_conflicts() {
  local code
  for code in -1 256 1x ''; do expect 64 "$redlock" run --conflict-exit-code "$code" r -- true; done
  expect 75 "$redlock" run --wait 30s -E 0 r -- sh -c 'exit 75'
  start_job 'exec "$WORKER" a'
  answers 0 "$redlock" run --conflict-exit-code 0 r -- false
  answers 255 "$redlock" run --wait 100ms --node-timeout 20s -E 255 r -- false
  kill_servers 1
  expect 69 "$redlock" run -E 0 r -- true
}

key_ttl() { redis-cli -p "$(node_ports)" PTTL "redlock:$1"; }

expect_key_ttl() {  # RESOURCE LEAST_MS MOST_MS; a missing key has -2
  local ttl
  ttl=$(key_ttl "$1")
  ((ttl >= $2 && ttl <= $3)) || fail "the key of $1 has a TTL of $ttl"
}

it_leaves_the_keys_for_the_period_of_once_per() {
  answers 3 "$redlock" run --once-per 1h --fence failed -- sh -c 'exit 3'
  expect_key_ttl failed 3400000 3600000
  answers 75 "$redlock" run --once-per 1h failed -- true
  answers 74 "$redlock" run --once-per 1h --max-hold 1ms hung -- sleep 100
  expect_key_ttl hung 3400000 3600000
  answers 0 "$redlock" run --once-per 3s short -- true
  expect_key_ttl short -2 3000
  answers 0 "$redlock" run --once-per 1ns --ttl 1m outlasted -- true
  expect_key_ttl outlasted -2 -2
  start_job 'trap "exit 0" TERM; "$WORKER" a & wait' --once-per 1h --ttl 1m
  await_started a
  send_signal TERM "$holder"
  expect_exit 0
  expect_key_ttl r -2 -2
}

it_warns_if_once_per_cannot_keep_the_keys() {
  start_job 'exec "$WORKER" a' --once-per 1h --ttl 6s --quiet
  kill_servers 1
  touch finish
  expect_exit 0
  expect_line err 'may run again early'
}

it_refuses_once_per_with_other_kinds_of_lock() {
  local option
  for option in --resource=other --shared --permits=2 --owner=me --hold-at-least=1s \
    --once-per=366d; do
    exits 64 "$redlock" run --once-per 1h "$option" r -- true || fail "not refused: $option"
    expect_line "$scratch/exits.err" '^redlock: --once-per '
  done
}

it_refuses_waits_that_repeat_a_job_with_once_per() {
  local option
  for option in --wait=1ms --wait=forever --wait-for-quorum={1h,2h,forever}; do
    exits 64 "$redlock" run --quiet --once-per 1h "$option" r -- true || fail "not refused: $option"
    expect_line "$scratch/exits.err" "^redlock: .*${option%=*}.* repeat the job"
  done
  answers 0 "$redlock" run --once-per 1h --wait 0 --wait-for-quorum 59m r -- true
}

# The error for a margin that is too long shows the TTL.
expect_ttl() {  # TEXT OPTION...
  exits 64 "$redlock" run --stop-margin 1h "${@:2}" r -- true || fail "not refused: $*"
  expect_line "$scratch/exits.err" "but $1 leaves"
}

it_chooses_the_ttl_by_the_limits_and_the_period() {
  expect_ttl '30 s'
  expect_ttl '30 s' --max-ttl 1h
  expect_ttl '5 s' --max-ttl 5s
  expect_ttl '12 s' --node "$REDLOCK_NODES&ttl_limit=12s"
  expect_ttl '30 s' --once-per 1h
  expect_ttl '20 s' --once-per 200s
  expect_ttl '10 s' --once-per 20s
  expect_ttl '10 s' --once-per 3s
  expect_ttl '12 s' --once-per 1h --node "$REDLOCK_NODES&ttl_limit=12s"
  expect_ttl '45 s' --once-per 20s --ttl 45s
}

it_has_a_default_stop_margin_that_leaves_room_for_any_drift() {
  answers 0 "$redlock" run --drift-factor 0.5 r -- true
  start_job 'exec "$WORKER" a' --ttl 5s
  kill_servers 1
  expect_exit 74
  expect_line err '^redlock: losing the lock'
}

it_is_quiet_only_about_another_holder() {
  start_job 'exec "$WORKER" a'
  answers 75 "$redlock" run --quiet r -- true
  [ ! -s "$scratch/exits.err" ] || fail "$(cat "$scratch/exits.err")"
  answers 0 "$redlock" run -q -E 0 --wait 50ms --node-timeout 20s --hold-at-least 1s r -- false
  [ ! -s "$scratch/exits.err" ] || fail "$(cat "$scratch/exits.err")"
  redis-cli -p "$(node_ports)" SET redlock:forever x >"$scratch/out"
  answers 75 "$redlock" run --quiet forever -- true
  expect_line "$scratch/exits.err" 'without expiry'
  kill_servers 1
  exits 69 "$redlock" run --quiet r -- true || fail "there is a quorum"
  expect_line "$scratch/exits.err" 'no quorum'
}

it_warns_about_wait_with_hold_at_least() {
  answers 0 "$redlock" run --wait 30s --hold-at-least 1ms r -- true
  expect_line "$scratch/exits.err" 'once on each host'
  answers 0 "$redlock" run --hold-at-least 1ms r -- true
  ! contains "$scratch/exits.err" 'each host' || fail "it warns without --wait"
}

main "$1" "${2-}" "$1" sandbox -n 1 --
