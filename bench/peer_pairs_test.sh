#!/bin/sh
# peer_pairs_test.sh BENCH_LOCKS: a driver's pairs count only if a majority of the masters saw them.
set -eu
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

cat >"$work/driver" <<'END'
#!/bin/sh
shift $((1 + LEFT_OUT))
while read -r _; do
  for port; do printf 'SET lock token\nDEL lock\n' | redis-cli -p "$port" >/dev/null; done
  echo 100 200
done
END
chmod +x "$work/driver"

# The first driver runs right after the library, whose last writes may still arrive.
printf '#!/bin/sh\nLEFT_OUT=0 exec "%s/driver" "$@"\n' "$work" >"$work/first"
chmod +x "$work/first"

measure() {  # BENCH_LOCKS MASTERS_LEFT_OUT
  LEFT_OUT=$2 "$1" --rounds=1 --peer="$work/first" --peer="$work/driver" \
    --benchmark_filter=^peers/nodes:3/in_flight:1/
}
measure "$1" 1 | grep -F 'driver_pairs_per_second=1 ' | grep -F 'scope_pairs_per_second='
measure "$1" 2 | grep -F 'driver claims 1 pairs, but the masters saw at most 0'
