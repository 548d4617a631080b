#!/bin/sh
# c_program_test.sh REDLOCK LIBREDLOCK_C [SANITIZERS]: the program of docs/c-api.md compiles as C99,
# takes its lock, and reports a lock that is held. SANITIZERS are those of the library.
set -eu
redlock=$1 library=$2 sanitizers=${3:-}
root=$(cd "$(dirname "$0")/../.." && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

awk '/^```/ { inside = $0 == "```c"; next } inside' "$root/docs/c-api.md" >app.c
cc -std=c99 -Wall -Wextra -Wpedantic -Werror -I "$root/include" app.c "$library" \
  -Wl,-rpath,"$(dirname "$library")" ${sanitizers:+"-fsanitize=$sanitizers"}

"$redlock" sandbox -n 3 -- ./a.out >free
grep -x rendering free

status=0
"$redlock" sandbox -n 3 -- redlock run --wait 1m invoice/42 -- ./a.out >held 2>&1 || status=$?
grep 'held by' held
[ $status = 1 ] && ! grep rendering held
