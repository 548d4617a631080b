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
all_releases=$("$here/commits")
with_fences=$("$here/commits" 20a68ef)
with_deployments=$("$here/commits" 0.3.0)

tool_of() { echo "$REDLOCK_RELEASES/$1/bin/redlock"; }  # RELEASE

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

excludes() { expect_exclusion "$current" "$(tool_of "$1")"; }        # RELEASE
is_excluded_by() { expect_exclusion "$(tool_of "$1")" "$current"; }  # RELEASE
for release in $all_releases; do
  eval "it_excludes_$release() { excludes $release; }"
  eval "it_is_excluded_by_$release() { is_excluded_by $release; }"
done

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
  local release
  for release in $all_releases; do
    pass_token "$(tool_of "$release")" "$current"
    pass_token "$current" "$(tool_of "$release")"
  done
}

it_continues_the_fences_of_a_release() {
  local port kind release tool tools=()
  for release in $with_fences; do tools+=("$(tool_of "$release")" "$current"); done
  # A counter ahead of the clocks shows that the fences come from the counter.
  echo $((($(date +%s) + 3600) * 1000000)) >"$scratch/fences"
  for port in $(node_ports); do
    redis-cli -p "$port" SET redlock-fence:redlock:r "$(cat "$scratch/fences")" EX 600
  done
  for kind in --ttl=10s --resource=q --owner=a --shared; do
    for tool in "${tools[@]}" "$all_kinds"; do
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
  local release tools=()
  for release in $all_releases; do tools+=("$(tool_of "$release")"); done
  serve_one_at_a_time "${tools[@]}" "$current"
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
for release in $with_deployments; do
  eval "it_shares_a_sentinel_group_with_$release() { on_deployment $release --sentinel; }"
  eval "it_shares_a_cluster_with_$release() { on_deployment $release --cluster; }"
done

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
