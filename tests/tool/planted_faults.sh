#!/usr/bin/env bash
# planted_faults.sh REDLOCK CMD [ARGS...]: runs CMD with REDLOCK_NODES naming eight nodes, of which
# the first is sound, and all others have one fault each. REDLOCK_CLOCK_SHIM is the library that
# tests/fault/clock_shim.cc makes.
set -euo pipefail
# shellcheck source=tools/signals.sh
. "$(dirname "$0")/../../tools/signals.sh"

if [ -z "${REDLOCK_SANDBOX:-}" ]; then
  exec "$1" sandbox -n 7 -- "$0" "$@"
fi
shift

client=$(command -v redis-cli || command -v valkey-cli)
mapfile -t ports < <(tr , '\n' <<<"$REDLOCK_NODES" | sed 's/.*://; s/?.*//')
ask() {  # NODE COMMAND...
  local port=${ports[$1 - 1]}
  shift
  "$client" -p "$port" "$@"
}

is_up() { [ "$(ask "$1" PING 2>/dev/null)" = PONG ]; }

# Starts a server of the sandbox anew, with other settings and another environment.
restart() {  # NODE SETTING [VARIABLE=VALUE...]
  local directory=$REDLOCK_SANDBOX/$1 node=$1 server pid
  pid=$(cat "$directory/pid")
  server=$(tr '\0' ' ' <"/proc/$pid/cmdline")
  server=${server%% *}
  echo "$2" >>"$directory/server.conf"
  shift 2
  send_signal KILL "$pid"
  pid=
  while is_up "$node"; do sleep 0.05; done
  until is_up "$node"; do
    # A port for the bus of a cluster may be taken: then another one.
    if [ -z "$pid" ] || ! kill -0 "$pid" 2>/dev/null; then
      env "$@" "$server" "$directory/server.conf" --cluster-port $((10000 + RANDOM % 20000)) >/dev/null 2>&1 &
      pid=$!
    fi
    sleep 0.05
  done
}
trap 'signal_jobs TERM' EXIT

{
  ask 2 CONFIG SET maxmemory-policy allkeys-lru
  ask 3 CONFIG SET appendonly no
  ask 4 REPLICAOF 127.0.0.1 1  # a master with this replica would have a fault too
  ask 7 ACL SETUSER locker on '>secret' '~redlock:*' '+@all' -pexpire -time -rpush
} >/dev/null
restart 5 "cluster-enabled yes
$("$(dirname "$0")/../support/cluster_bus_setting" "$(command -v redis-server || command -v valkey-server)")"
offset=$REDLOCK_SANDBOX/6/offset
printf '\000\352\126\372\000\000\000\000' >"$offset"  # 4.2 s, in nanoseconds
restart 6 '' LD_PRELOAD="$REDLOCK_CLOCK_SHIM" REDLOCK_CLOCK_OFFSET="$offset"

nodes=
for port in "${ports[@]:0:6}"; do nodes+=redis://127.0.0.1:$port?durable=1,; done
nodes+=redis://locker:secret@127.0.0.1:${ports[6]}?durable=1,redis://localhost:${ports[0]}?durable=1
REDLOCK_NODES=$nodes "$@"
