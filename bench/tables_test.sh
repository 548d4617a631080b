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

printed=$(tables '
  {"name": "arrivals/nodes:9/rate:4000/iterations:5",
   "loop_pairs_per_second": 3990, "loop_pair_p50": 700, "loop_pair_p99": 1500,
   "callbacks_pairs_per_second": 4000, "callbacks_pair_p50": 800, "callbacks_pair_p99": 1600,
   "blocking_pairs_per_second": 3500, "blocking_pair_p50": 9000, "blocking_pair_p99": 50000},
  {"name": "overload/in_flight:1000/iterations:1", "grants_per_second": 2000, "grants": 4000,
   "failures": 7, "attempts": 5000, "unfinished": 3},
  {"name": "overload/in_flight:10000/iterations:1", "grants_per_second": 0, "grants": 0,
   "failures": 9, "attempts": 9, "unfinished": 0},
  {"name": "new_client/warm/iterations:200", "bytes": 2000, "server_time": 250,
   "first_lock_p50": 1100, "first_lock_p99": 2200, "failures": 1}')
echo "$printed" | grep -xF '| 9 | 4,000 | 700 / 1,500 | 800 / 1,600 | saturated |'
echo "$printed" | grep -xF '| 1,000 | 2,000 | 7 | 1.25 | 3 |'
echo "$printed" | grep -xF '| 10,000 | 0 | 9 |  | 0 |'
echo "$printed" | grep -xF '| Warm | 2,000 | 250 | 1,100 / 2,200 | 1 |'

printed=$(tables '
  {"name": "peers/nodes:5/in_flight:64/delay_ms:0/iterations:5", "rslock_pairs_per_second": 1000,
   "blocking_pairs_per_second": 5000, "rslock_client_time": 40, "rslock_server_time": 50,
   "scope_pairs_per_second": 6000, "scope_client_time": 30, "scope_server_time": 60},
  {"name": "peers/nodes:5/in_flight:1/delay_ms:1/iterations:5", "rslock_pairs_per_second": 300,
   "blocking_pairs_per_second": 400, "scope_pairs_per_second": 700},
  {"name": "held/leases:25000/iterations:1", "client_time": 10, "server_time": 30},
  {"name": "held/readers:25000/iterations:1", "client_time": 20, "server_time": 90}')
echo "$printed" | grep -xF '| Masters | In flight | Blocking | Leaving the scope | rslock |'
echo "$printed" | grep -xF '| 5 | 64 | 5,000 | 6,000 | 1,000 |'
echo "$printed" | grep -xF '| 5, 1 ms away | 1 | 400 | 700 | 300 |'
echo "$printed" | grep -xF '| Leaving the scope | 30 | 60 |'
echo "$printed" | grep -xF '| rslock | 40 | 50 |'
echo "$printed" | grep -F "3.0 × the server CPU and 2.0 × the client's"

printed=$(tables '
  {"name": "etcd/in_flight:1", "fenced_pair_p50": 700, "fenced_pair_p99": 1500,
   "etcd_pair_p50": 2000, "etcd_pair_p99": 5000},
  {"name": "etcd/in_flight:64", "fenced_pairs_per_second": 9000, "fenced_client_time": 30,
   "fenced_server_time": 90, "etcd_pairs_per_second": 3000, "etcd_client_time": 100,
   "etcd_server_time": 500}')
echo "$printed" | grep -xF "| Caller's loop, fenced | 700 / 1,500 | 9,000 | 30 | 90 |"
echo "$printed" | grep -xF '| etcd | 2,000 / 5,000 | 3,000 | 100 | 500 |'

kinds() {  # COUNTER PLAIN OTHERS
  for kind in fenced two two_fenced ten shared owned permit; do printf '"%s_%s": %s, ' $kind "$1" "$3"; done
  printf '"plain_%s": %s' "$1" "$2"
}
tables "{\"name\": \"kinds/in_flight:1\", $(kinds pair_p50 200 300)},
  {\"name\": \"kinds/in_flight:64\", $(kinds pairs_per_second 80 20), $(kinds server_time 30 90)}" |
  grep -xF '| Reader | 1.50 × | 0.25 × | 3.00 × |'

if tables '{"name": "fsync/nodes:3/in_flight:1", "error_message": "no disk"}'; then exit 1; fi
