#!/bin/sh
# tables_test.sh: bench/tables puts each figure in its cell, and refuses a failed benchmark.
set -eu
tables() { echo "{\"benchmarks\": [$1]}" | "$(dirname "$0")/tables" /dev/stdin; }

printed=$(tables '
  {"name": "fsync/nodes:3/in_flight:1/iterations:15", "floor_pair_p50": 900,
   "floor_pair_p99": 2500, "loop_pair_p50": 950, "loop_pair_p99": 2600},
  {"name": "held/leases:100000/iterations:1", "cpu_percent": 9.5, "server_time": 25}')
echo "$printed" | grep -xF '| 3 | 900 / 2,500 | 950 / 2,600 |'
echo "$printed" | grep -xF '| 100,000 | 9.5 | 25 |'
echo "$printed" | grep -xF '| Renewal, 100,000 leases | 5.0 | 100,000 |'

if tables '{"name": "fsync/nodes:3/in_flight:1", "error_message": "no disk"}'; then exit 1; fi
