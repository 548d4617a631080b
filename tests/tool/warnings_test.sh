#!/usr/bin/env bash
# What the tool says about flushes, guards that are off, and the drift factor.
# Usage: warnings_test.sh REDLOCK [TEST]
# shellcheck disable=SC2016  # single quotes are expanded by the job's shell
set -euo pipefail
here=$(dirname "$(realpath "$0")")
# shellcheck source=common.sh
. "$here/common.sh"

patiently=(--node-timeout 20s --connect-timeout 20s)

it_reports_a_flush_during_a_short_hold_even_if_quiet() {
  local run=("$redlock" run "${patiently[@]}" --ttl 1m --quiet)
  exits 0 "${run[@]}" calm -- true || fail "$(cat "$scratch/exits.err")"
  [ ! -s "$scratch/exits.err" ] || fail "$(cat "$scratch/exits.err")"
  exits 74 "${run[@]}" --quorum 3 $'a\njob\e' -- \
    sh -c 'for port in $0; do redis-cli -p "$port" FLUSHDB; done; exit 7' "$(node_ports)" ||
    fail "$(cat "$scratch/exits.err")"
  contains "$scratch/exits.err" 'lost the lock on a\x0ajob\x1b,' || fail "$(cat "$scratch/exits.err")"
}

it_reports_such_a_flush_with_once_per() {
  exits 74 "$redlock" run "${patiently[@]}" --ttl 1m --quiet --once-per 10m job -- \
    sh -c 'for port in $0; do redis-cli -p "$port" FLUSHDB; done' "$(node_ports)" ||
    fail "$(cat "$scratch/exits.err")"
  expect_line "$scratch/exits.err" 'lost the lock on job, .*the key is missing'
}

it_notes_a_past_flush_but_no_denied_one() {
  local port
  port=$(node_ports | sed -n 1p)
  redis-cli -p "$port" ACL SETUSER app on '>secret' +@all -flushall >/dev/null
  REDISCLI_AUTH=secret redis-cli -p "$port" --user app FLUSHALL >/dev/null
  expect 0 "$redlock" doctor "${patiently[@]}" >"$scratch/out"
  if grep -i flush "$scratch/out"; then fail "no flush has run"; fi
  redis-cli -p "$port" FLUSHALL >/dev/null
  expect 0 "$redlock" doctor "${patiently[@]}" >"$scratch/out"
  expect_line "$scratch/out" "^Note: 127.0.0.1:$port has run FLUSHALL since"
}

it_objects_to_its_own_guards_being_off() {
  local flag
  for flag in --no-restart-guard --no-clock-guard; do
    expect 0 "$redlock" doctor "${patiently[@]}" $flag >"$scratch/out"
    expect_line "$scratch/out" "with $flag, .* two holders"
    if grep 'Nothing' "$scratch/out"; then fail "it calls $flag safe"; fi
  done
}

it_shortens_the_validity_by_the_drift_factor() {
  local valid bad
  valid=$("$redlock" acquire "${patiently[@]}" --ttl 1m --drift-factor 0.2 --json job |
    sed -E 's/.*"valid_ms":([0-9]+).*/\1/')
  ((valid > 24000 && valid < 48000)) || fail "valid for $valid ms"
  for bad in '' 0,2 20% -0.1 0.51 nan inf; do
    exits 64 "$redlock" nodes --drift-factor "$bad" || fail "it accepts '$bad'"
    expect_line "$scratch/exits.err" 'drift-factor.*from 0 to 0.5'
  done
}

main "$1" "${2-}" "$1" sandbox -n 3 --
