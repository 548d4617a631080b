#!/bin/bash
# programs_test.sh RELEASED BUILD: the programs in the manual of the baseline release work with the
# library and the tool in BUILD. RELEASED is a directory from build_release.
#
# The patches in upgrades/ are the only exceptions, and each must quote its step in the changelog.
set -euo pipefail
root=$(realpath "$(dirname "$0")/../..")
released=$(realpath "$1")
build=$(realpath "$2")
work=$build/tests/compat/programs
export PATH=$build/bin:$PATH

step() { echo "== $*"; }
in_sandbox() { redlock sandbox -n 3 -- "$@"; }

# The manual and the scripts that tested it are the release's, and the headers are today's.
rm -rf "$work"
mkdir -p "$work/tests" "$work/bin"
cd "$work"
cp -R "$released"/source/{README.md,docs} .
cp -R "$released"/source/tests/{docs,support} tests
ln -s "$root/include" include

changelog=$(tr -s ' \n' ' ' <"$root/CHANGELOG.md")
shopt -s nullglob
for upgrade in "$root"/tests/compat/upgrades/*.patch; do
  quoted=$(head -n 1 "$upgrade")
  step "Upgrade: $quoted"
  if [[ -z $quoted || $changelog != *"$quoted"* ]]; then
    echo "CHANGELOG.md has no such step." >&2
    exit 1
  fi
  patch --silent -p1 <"$upgrade"
done

step "The snippets compile."
tests/docs/snippets_test.sh

step "The C++ examples build."
read -ra includes <<<"$(pkg-config --cflags spdlog libpq)"
read -ra libraries <<<"$(pkg-config --libs hiredis libuv openssl prometheus-cpp-pull spdlog \
  sqlite3 libpq gtest_main)"
printf '%s\n' docs/examples/*.cc docs/examples/*/*.cc |
  xargs -P "$(nproc)" -I {} "$root/tools/with-ccache" "${CXX:-c++}" -std=c++20 -Wall -Wextra \
    -Werror -I include "${includes[@]}" -c {} -o {}.o
link() {  # NAME OBJECT…
  "${CXX:-c++}" -o "bin/$1" "${@:2}" "$build/lib/libredlock.a" "${libraries[@]}" -pthread
}
link tests docs/examples/{testing,*_test}.cc.o "$(find "$build/lib" -name 'libredlock?testing.a')"
rm docs/examples/{testing,*_test}.cc.o
for object in docs/examples/*.o docs/examples/*/*.o; do
  link "$(basename "$object" .cc.o)" "$object"
done

# The withdrawal and the transfer each take 30 from the first account.
readonly pay='
  psql -q -f docs/examples/data/schema.sql -c "INSERT INTO account VALUES (1, 100), (2, 0)"
  bin/transfer 00000000-0000-0000-0000-000000000001 1 2 30 | grep -x paid
  redlock run --wait 30s --max-hold 20s account/1 -- \
    docs/examples/data/withdraw.sh 00000000-0000-0000-0000-000000000002 1 30 | grep -x paid
  psql -At -c "SELECT balance FROM account WHERE id = 1" | grep -x 40'

for program in bin/*; do
  step "$program"
  case $program in
    bin/tests) $program --gtest_brief=1 ;;
    bin/partitions) tests/docs/partitions_test.sh redlock "$program" ;;
    bin/transfer) in_sandbox pg_virtualenv -t sh -ec "$pay" ;;
    bin/worker)
      redlock sandbox -n 3 --guarded --ttl-limit 10s -- docs/examples/faults/test.sh "$program"
      ;;
    *) in_sandbox "$program" ;;
  esac
done

step "The C programs run without a rebuild."
awk '/^```/ { inside = $0 == "```c"; next } inside' docs/c-api.md >docs/examples/c/manual.c
export LD_LIBRARY_PATH=$build/lib
for source in docs/examples/c/*.c; do
  cc -std=c99 -I "$released/source/include" "$source" -L "$released/lib" -lredlock-c -o c_program
  ldd c_program | grep -F "=> $build/lib/libredlock-c.so.1"
  case $source in
    */journal.c) in_sandbox ./c_program journal && [ "$(wc -l <journal)" = 10 ] || exit 1 ;;
    *) in_sandbox ./c_program ;;
  esac
done
echo "All programs of the release work."
