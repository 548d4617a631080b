# shellcheck shell=bash disable=SC2154  # common.sh sets redlock and scratch
# What the tests on a Sentinel sandbox and a cluster sandbox share. Sourced after common.sh.

port_of() { sed -n 's/^port //p' "$REDLOCK_SANDBOX/$1/server.conf"; }

# Sends a command to the server of the sandbox with this number.
ask() { redis-cli -p "$(port_of "$1")" "${@:2}"; }

# Sends a command that must be answered with OK.
order() { [ "$(ask "$@")" = OK ] || fail "refused: $*"; }

# Checks the exit code of a command of the tool, and that a line of its output matches.
says() {
  answers "$1" "$redlock" "${@:3}"
  expect_line "$scratch/exits.out" "$2"
}

lists() { exits 0 "$redlock" list && grep -qE -e "$1" "$scratch/exits.out"; }

doctor_finds() { "$redlock" doctor --json >"$scratch/doctor" || true; contains "$scratch/doctor" "$1"; }

# Checks each command on the nodes of REDLOCK_NODES, which count as this many.
check_commands() {
  local n=$1 token
  answers 0 "$redlock" acquire --ttl 1m 'a/{b}'
  token=$(cat "$scratch/exits.out")
  answers 0 "$redlock" renew --ttl 1m 'a/{b}' "$token"
  says 0 "^a/\{b\}: held by .* of $n nodes" status 'a/{b}'
  says 0 "^  a/\{b\} +[^ ]+ +[0-9]/$n " list 'a/*'
  says 0 '^\[\]$' list --json 'b*'
  says 0 "1 held, 0 wait, on $n of $n nodes" top -n 1
  says 0 '"resource":"s","held":true' run --shared s -- "$redlock" list --json s
  "$redlock" run --client-name web-2 --wait 1m 'a/{b}' -- true &
  await lists ' 1 +[0-9.]+ s +web-2 +[0-9.]+ s$'
  answers 0 "$redlock" release 'a/{b}' "$token"
  expect_end 0 $!
  answers 0 "$redlock" acquire --ttl 1m forced
  answers 0 "$redlock" release --force --yes forced
  says 0 '"entry":0,' nodes --require all --json
  says 0 "\"nodes\":$n," bench --for 10ms --at-once 2 --json
  says 0 '^\[\]$' doctor --json --change-to "$REDLOCK_NODES"
}

# Only a slow machine is worth a finding.
check_doctor_is_silent() {
  answers 0 "$redlock" doctor --json
  if grep -oE '"finding":"[a-z_]+"' "$scratch/exits.out" | grep -qv latency; then
    fail "$(cat "$scratch/exits.out")"
  fi
}

has_only_markers() { ! ask "$1" KEYS '*' | grep -qv 'owner$'; }

# Runs $tool in a mount namespace in which $scratch/hosts is the only source of names.
with_name() {
  echo 'hosts: files' >"$scratch/nsswitch.conf"
  # shellcheck disable=SC2016  # the inner shell expands these
  unshare -rm sh -c 'mount --bind "$0/hosts" /etc/hosts &&
    mount --bind "$0/nsswitch.conf" /etc/nsswitch.conf && exec "$@"' "$scratch" "$tool" "$@"
}
