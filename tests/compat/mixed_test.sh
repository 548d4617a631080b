#!/bin/bash
# The released tools and the current one on the same masters.
# Usage: REDLOCK_RELEASES=DIRECTORY mixed_test.sh REDLOCK [TEST]; `releases` builds the directory.
# Commands in single quotes are expanded by the shell that runs under the lock.
# shellcheck disable=SC2016
set -euo pipefail
here=$(dirname "$(realpath "$0")")
# shellcheck source=../tool/common.sh
. "$here/../tool/common.sh"

current=$(realpath "$1")
plain_only=$REDLOCK_RELEASES/bd41aff/bin/redlock
all_kinds=$REDLOCK_RELEASES/20a68ef/bin/redlock
batching=$REDLOCK_RELEASES/afa8315/bin/redlock
with_failover=$REDLOCK_RELEASES/3927951/bin/redlock
with_warnings=$REDLOCK_RELEASES/a456dec/bin/redlock
with_help=$REDLOCK_RELEASES/f56e2e4/bin/redlock
with_labels=$REDLOCK_RELEASES/e9b1094/bin/redlock
with_python=$REDLOCK_RELEASES/82aeec5/bin/redlock
with_mutex=$REDLOCK_RELEASES/f03e675/bin/redlock
with_patience=$REDLOCK_RELEASES/f4a00a1/bin/redlock
with_probe=$REDLOCK_RELEASES/5198323/bin/redlock

# The arguments of `run` for each lock kind, separated by commas. Each includes the resource r.
kinds_of() {  # TOOL
  echo r
  if [ "$1" = "$plain_only" ]; then return; fi
  echo --fence,r q,r --shared,r --owner=a,r --owner=b,r --permits=1,r --permits=2,r
}

expect_exclusion() {  # HOLDER RIVAL
  local held wanted arguments holder code
  for held in $(kinds_of "$1"); do
    IFS=, read -ra arguments <<<"$held"
    "$1" run --wait 30s "${arguments[@]}" -- \
      sh -c 'touch "$0"; while [ -e "$0" ]; do sleep 0.02; done' "$scratch/held" &
    holder=$!
    await test -e "$scratch/held"
    for wanted in $(kinds_of "$2"); do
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

it_excludes_bd41aff() { expect_exclusion "$current" "$plain_only"; }
it_is_excluded_by_bd41aff() { expect_exclusion "$plain_only" "$current"; }
it_excludes_20a68ef() { expect_exclusion "$current" "$all_kinds"; }
it_is_excluded_by_20a68ef() { expect_exclusion "$all_kinds" "$current"; }
it_excludes_afa8315() { expect_exclusion "$current" "$batching"; }
it_is_excluded_by_afa8315() { expect_exclusion "$batching" "$current"; }
it_excludes_3927951() { expect_exclusion "$current" "$with_failover"; }
it_is_excluded_by_3927951() { expect_exclusion "$with_failover" "$current"; }
it_excludes_a456dec() { expect_exclusion "$current" "$with_warnings"; }
it_is_excluded_by_a456dec() { expect_exclusion "$with_warnings" "$current"; }
it_excludes_f56e2e4() { expect_exclusion "$current" "$with_help"; }
it_is_excluded_by_f56e2e4() { expect_exclusion "$with_help" "$current"; }
it_excludes_e9b1094() { expect_exclusion "$current" "$with_labels"; }
it_is_excluded_by_e9b1094() { expect_exclusion "$with_labels" "$current"; }
it_excludes_82aeec5() { expect_exclusion "$current" "$with_python"; }
it_is_excluded_by_82aeec5() { expect_exclusion "$with_python" "$current"; }
it_excludes_f03e675() { expect_exclusion "$current" "$with_mutex"; }
it_is_excluded_by_f03e675() { expect_exclusion "$with_mutex" "$current"; }
it_excludes_f4a00a1() { expect_exclusion "$current" "$with_patience"; }
it_is_excluded_by_f4a00a1() { expect_exclusion "$with_patience" "$current"; }
it_excludes_5198323() { expect_exclusion "$current" "$with_probe"; }
it_is_excluded_by_5198323() { expect_exclusion "$with_probe" "$current"; }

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
  local released
  for released in "$plain_only" "$all_kinds" "$batching" "$with_failover" "$with_warnings" \
    "$with_help" "$with_labels" "$with_python" "$with_mutex" "$with_patience" "$with_probe"; do
    pass_token "$released" "$current"
    pass_token "$current" "$released"
  done
}

it_continues_the_fences_of_a_release() {
  local port kind tool
  # A counter ahead of the clocks shows that the fences come from the counter.
  echo $((($(date +%s) + 3600) * 1000000)) >"$scratch/fences"
  for port in $(node_ports); do
    redis-cli -p "$port" SET redlock-fence:redlock:r "$(cat "$scratch/fences")" EX 600
  done
  for kind in --ttl=10s --resource=q --owner=a --shared; do
    for tool in "$all_kinds" "$current" "$batching" "$current" "$with_failover" "$current" \
      "$with_warnings" "$current" "$with_help" "$current" "$with_labels" "$current" \
      "$with_python" "$current" "$with_mutex" "$current" "$with_patience" "$current" \
      "$with_probe" "$current" "$all_kinds"; do
      "$tool" run --wait 30s --fence "$kind" r -- printenv REDLOCK_FENCE >>"$scratch/fences"
    done
  done
  sort --check --numeric-sort --unique "$scratch/fences" || fail "$(cat "$scratch/fences")"
}

serve_one_at_a_time() {  # TOOL...
  local tool worker workers=()
  for tool in "$@" "$@"; do
    for _ in {1..15}; do
      "$tool" run --wait 60s r -- sh -ec 'mkdir "$0"; sleep 0.02; rmdir "$0"' "$scratch/inside"
    done &
    workers+=($!)
  done
  for worker in "${workers[@]}"; do expect_end 0 "$worker"; done
}

# bd41aff keeps its queue as a sorted set under the key where later versions keep a list.
it_serves_waiters_of_all_versions_one_at_a_time() {
  serve_one_at_a_time "$plain_only" "$all_kinds" "$batching" "$with_failover" "$with_warnings" \
    "$with_help" "$with_labels" "$with_python" "$with_mutex" "$with_patience" "$with_probe" \
    "$current"
}

# Stored format 4: both versions must agree on the ownership markers, and on a cluster's lanes.
share_deployment() {
  local name tool released=$REDLOCK_RELEASES/$REDLOCK_RELEASE/bin/redlock
  expect_exclusion "$current" "$released"
  expect_exclusion "$released" "$current"
  pass_token "$released" "$current"
  pass_token "$current" "$released"
  serve_one_at_a_time "$released" "$current"
  for name in job{1..16} 'a/{b}' '}{'; do
    answers 75 "$released" run --wait 30s "$name" -- "$current" run "$name" -- true
  done
  for tool in "$released" "$current" "$released"; do
    "$tool" run --wait 30s --fence r -- printenv REDLOCK_FENCE >>"$scratch/fences"
    await exits 1 "$current" status --json r
    expect_line "$scratch/exits.out" "\"last_fence\":$(tail -n 1 "$scratch/fences")"
  done
  sort --check --numeric-sort --unique "$scratch/fences" || fail "$(cat "$scratch/fences")"
}

# The released sandbox writes the markers, as in a fleet that is being upgraded.
on_deployment() {  # RELEASE FLAG
  REDLOCK_RELEASE=$1 "$REDLOCK_RELEASES/$1/bin/redlock" sandbox "$2" -- \
    bash "$0" "$current" share_deployment
}
it_shares_a_sentinel_group_with_3927951() { on_deployment 3927951 --sentinel; }
it_shares_a_cluster_with_3927951() { on_deployment 3927951 --cluster; }
it_shares_a_sentinel_group_with_a456dec() { on_deployment a456dec --sentinel; }
it_shares_a_cluster_with_a456dec() { on_deployment a456dec --cluster; }
it_shares_a_sentinel_group_with_f56e2e4() { on_deployment f56e2e4 --sentinel; }
it_shares_a_cluster_with_f56e2e4() { on_deployment f56e2e4 --cluster; }
it_shares_a_sentinel_group_with_e9b1094() { on_deployment e9b1094 --sentinel; }
it_shares_a_cluster_with_e9b1094() { on_deployment e9b1094 --cluster; }
it_shares_a_sentinel_group_with_82aeec5() { on_deployment 82aeec5 --sentinel; }
it_shares_a_cluster_with_82aeec5() { on_deployment 82aeec5 --cluster; }
it_shares_a_sentinel_group_with_f03e675() { on_deployment f03e675 --sentinel; }
it_shares_a_cluster_with_f03e675() { on_deployment f03e675 --cluster; }
it_shares_a_sentinel_group_with_f4a00a1() { on_deployment f4a00a1 --sentinel; }
it_shares_a_cluster_with_f4a00a1() { on_deployment f4a00a1 --cluster; }
it_shares_a_sentinel_group_with_5198323() { on_deployment 5198323 --sentinel; }
it_shares_a_cluster_with_5198323() { on_deployment 5198323 --cluster; }

has_queue() { [ "$(redis-cli -p "$1" EXISTS redlock-queue:redlock:r)" = 1 ]; }

it_confirms_a_release_while_bd41aff_waits() {
  local token waiter REDLOCK_NODES=${REDLOCK_NODES%%,*}
  token=$("$current" acquire --wait 30s --ttl 1m r)
  "$plain_only" run --wait 50s r -- true &
  waiter=$!
  await has_queue "$(node_ports)"
  answers 75 "$current" acquire --wait 300ms r
  "$current" release r "$token" 2>"$scratch/error" || expect_line "$scratch/error" timed_out
  expect_end 0 "$waiter"
}

main "$1" "${2-}" "$1" sandbox -n 3 --
