#!/usr/bin/env bash
# A command that asks for a lock which its own ancestor holds. Usage: nested_test.sh REDLOCK [TEST]
# shellcheck disable=SC2016  # what stands in single quotes is expanded by the commands
set -euo pipefail
here=$(dirname "$(realpath "$0")")
# shellcheck source=common.sh
. "$here/common.sh"

readonly cause="this command's own ancestor"

blames_ancestor() { answers 75 "$redlock" run "$@" && expect_line "$scratch/exits.err" "$cause"; }

blames_nobody() {
  answers 75 "$@"
  if contains "$scratch/exits.err" "$cause"; then fail "$(cat "$scratch/exits.err")"; fi
}

it_names_the_ancestor_however_far_away() {
  blames_ancestor a -- "$redlock" run a -- true
  blames_ancestor --client-name web b -- "$redlock" acquire --wait 200ms --node-timeout 20s b
  blames_ancestor --client-name web c --resource d -- "$redlock" run e -- \
    env -i REDLOCK_NODES="$REDLOCK_NODES" sh -c '"$0" run d --resource f -- true; exit' "$redlock"
  expect_line "$scratch/exits.err" '^redlock: d: held by web, '
  blames_ancestor --shared g -- "$redlock" run g -- true
  blames_ancestor --permits 2 h -- "$redlock" run --permits 2 h -- \
    "$redlock" run --permits 2 h -- true
  blames_ancestor --permits 3 i -- "$redlock" run --permits 2 i -- true
}

it_knows_another_program_by_the_host_and_process_in_its_name() {
  answers 0 "$redlock" acquire --ttl 1m --client-name "job 7 on $HOSTNAME:$$" a
  blames_ancestor a -- true
  answers 0 "$redlock" acquire --ttl 1m --client-name "$HOSTNAME:${$}0000000" b
  blames_nobody "$redlock" run b -- true
}

it_blames_no_ancestor_for_what_others_hold() {
  answers 0 "$redlock" acquire --ttl 1m --client-name web a
  blames_nobody "$redlock" run --client-name web b -- "$redlock" run a -- true
  "$redlock" run --wait 1m --permits 2 c -- sh -c 'touch "$0"; exec sleep 100' "$scratch/held" &
  await test -e "$scratch/held"
  blames_nobody "$redlock" run --permits 2 c -- "$redlock" run --permits 2 c -- true
  blames_nobody "$redlock" run d -- "$redlock" run --quiet d -- true
}

# The ancestor may not be waiting for the command, so the wait must go on.
it_says_so_first_in_a_wait_and_still_gets_the_lock() {
  "$redlock" run --wait 1m --no-wait-for-children --client-name web a -- sh -c '
    "$0" run --wait forever a -- touch "$1/done" 2>"$1/err" &
    until [ -s "$1/err" ]; do sleep 0.05; done' "$redlock" "$scratch" &
  await test -e "$scratch/done"
  head -n 1 "$scratch/err" >"$scratch/first"
  expect_line "$scratch/first" "a: held by web, $cause \\(process $!\\).*--owner"
}

main "$1" "${2-}" "$1" sandbox -n 3 --
