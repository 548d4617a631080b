#!/bin/sh
# partitions_test.sh REDLOCK EXAMPLE: with two sets of masters, the example locks each tenant on one
# set only, and always on the same one.
set -eu

# Reruns itself in two nested sandboxes, and collects their node lists as $3 and REDLOCK_NODES.
if [ $# -eq 2 ]; then
  # shellcheck disable=SC2016
  exec "$1" sandbox -n 3 -- sh -c 'exec "$1" sandbox -n 3 -- "$0" "$@" "$REDLOCK_NODES"' "$0" "$@"
fi
client=$(command -v redis-cli || command -v valkey-cli)

# Fence counters outlive the locks, so they show where each tenant was locked.
tenants_on() {
  echo "$1" | grep -oE ':[0-9]+' | while read -r port; do
    "$client" -p "${port#:}" KEYS 'redlock-fence:*'
  done | sed 's/.*://; s@/.*@@' | sort -u | xargs
}

set -x
"$2" "$3" "$REDLOCK_NODES"
[ "$(tenants_on "$3")" = "acme initech" ]
[ "$(tenants_on "$REDLOCK_NODES")" = "globex umbrella" ]
