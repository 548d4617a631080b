#!/bin/bash
# systems_test.sh cmake|meson: what the build files do for systems other than Linux. It configures
# with this machine's compiler and libraries, and compiles nothing.
set -euo pipefail
system=${1:?usage: systems_test.sh cmake|meson}
source=$(cd "$(dirname "$0")/../.." && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

fail() {
  cat log
  echo "systems_test: $system: $*"
  exit 1
}

says() { tr -s ' \n' ' ' <log | grep -q "$1"; }

if [ "$system" = meson ]; then
  for name in freebsd darwin; do
    printf '%s\n' '[binaries]' "cpp = 'c++'" '[host_machine]' "system = '$name'" \
      "cpu_family = 'x86_64'" "cpu = 'x86_64'" "endian = 'little'" >machine
    if meson setup $name "$source" --cross-file machine >log 2>&1; then fail "$name is accepted"; fi
    says "ERROR: .*only on Linux.*not on $name.*CMake" || fail "the error for $name is not clear"
  done
  exit
fi

configure() {  # SYSTEM SOURCE TREE OPTION…
  cmake -S "$2" -B "$3" -DCMAKE_SYSTEM_NAME="$1" -DCMAKE_CXX_COMPILER_WORKS=ON \
    -DCMAKE_HAVE_LIBC_PTHREAD=ON "${@:4}" >log 2>&1
}

if configure FreeBSD "$source" freebsd; then fail "FreeBSD is accepted"; fi
says 'Linux and macOS, but not FreeBSD' || fail "the error for FreeBSD is not clear"
[ "$(grep -c 'CMake Error' log)" = 1 ] || fail "FreeBSD gets several errors"

mkdir -p mac/include/{hiredis,uv} mac/lib
touch mac/include/{hiredis/hiredis.h,uv/version.h} mac/lib/lib{hiredis,uv,lua}.a
configure Darwin "$source" darwin -DCMAKE_PREFIX_PATH="$work/mac" -DCMAKE_INSTALL_NAME_TOOL=true \
  -DREDLOCK_BENCH=ON -DREDLOCK_TESTING=ON -DREDLOCK_LUA_ARCHIVE="$work/mac/lib/liblua.a" \
  -DREDLOCK_LUA_INCLUDE_DIR="$work/mac/include" || fail "macOS does not configure"
for part in tool tests benchmarks; do
  says "Leaving out the $part" || fail "nothing says that macOS has no $part"
done
if grep -rE 'private_lua\.sh.*objcopy' darwin >log; then fail "macOS needs objcopy"; fi

# The package names the file that the build makes.
mkdir consumer
cat >consumer/CMakeLists.txt <<END
cmake_minimum_required(VERSION 3.25...4.4)
project(consumer LANGUAGES NONE)
add_library(redlock::redlock INTERFACE IMPORTED)
include($source/lib/c/redlockC.cmake)
file(GENERATE OUTPUT file CONTENT \$<TARGET_FILE_NAME:redlock::c>)
END
configure Darwin consumer consumer/build || fail "the package does not load on macOS"
grep -qF "/lib/$(cat consumer/build/file)\"" darwin/lib/cmake_install.cmake ||
  fail "redlock::c is $(cat consumer/build/file), which macOS does not install"
