#!/bin/bash
# dependencies_test.sh cmake|meson: the build takes hiredis and Lua from where pkg-config says, under
# the names that other distributions give them. It builds nothing.
set -euo pipefail
system=${1:?usage: dependencies_test.sh cmake|meson}
cd "$(dirname "$0")/../.."
archive=$(pkg-config --variable=libdir lua5.1 2>/dev/null)/liblua5.1.a || true
if [ ! -e "$archive" ] || ! command -v ninja >/dev/null; then
  echo "SKIPPED: Ninja or Debian's static Lua 5.1 is not installed"
  exit 77
fi
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
build=$work/build modules=$work/pkgconfig

fail() {
  cat "$work/log"
  echo "dependencies_test: $system: $*"
  exit 1
}

# CMake must not fall back on the system's Lua, so it finds no headers by itself.
configure() {
  rm -rf "$build"
  case $system in
    cmake)
      cmake -S . -B "$build" -G Ninja -DREDLOCK_TESTS=OFF -DREDLOCK_TOOLS=OFF -DREDLOCK_TLS=OFF \
        -DREDLOCK_TESTING=ON -DCMAKE_UNITY_BUILD=OFF -DCMAKE_DISABLE_PRECOMPILE_HEADERS=ON \
        -DCMAKE_FIND_ROOT_PATH="$work/nothing" -DCMAKE_FIND_ROOT_PATH_MODE_INCLUDE=ONLY
      ;;
    meson) meson setup "$build" -Dtools=disabled -Dtls=disabled -Dtesting=enabled ;;
    *) false ;;
  esac >"$work/log" 2>&1
}

module() {  # NAME VERSION LIBDIR LIBRARY INCLUDEDIR
  mkdir -p "$modules" "$3" "$5"
  printf '%s\n' "libdir=$3" "includedir=$5" "Name: $1" "Description: $1" "Version: $2" \
    "Libs: -L$3 -l$4" "Cflags: -I$5" >"$modules/$1.pc"
}

only_lua() {  # NAME VERSION LIBRARY
  rm -rf "$modules"/lua* "$work/lua"
  module "$1" "$2" "$work/lua/lib" "$3" "$work/lua/include"
  cp "$archive" "$work/lua/lib/lib$3.a"
}

# The flags of hiredis 0.14 and 1.0 name only the directory that contains hiredis.h.
module hiredis 0.14.1 "$work/old/lib" hiredis "$work/old/include/hiredis"
echo '#error the chosen hiredis' >"$work/old/include/hiredis/hiredis.h"
cp "$(pkg-config --variable=pcfiledir libuv)/libuv.pc" "$modules"
export PKG_CONFIG_LIBDIR=$modules PKG_CONFIG_PATH=''

for names in lua-5.1:lua-5.1 lua51:lua5.1 lua5.1:lua lua:lua; do
  only_lua "${names%:*}" 5.1.5 "${names#*:}"
  configure || fail "no Lua is found as $names"
  grep -qF "$work/lua/lib/lib${names#*:}.a" "$build/build.ninja" || fail "not the Lua of $names"
done

# Preprocesses the unit that has reader.cc. Ninja would build the core first.
unit=$(cd "$build" && grep -rl --include='*unity*.cpp' 'protocol/reader\.cc') || unit=protocol/reader.cc
command=$(ninja -C "$build" -t commands | grep -E " -c [^ ]*${unit#./}\$")
if (cd "$build" && sh -c "${command/ -c / -E }") >"$work/log" 2>&1 ||
  ! grep -q 'the chosen hiredis' "$work/log"; then
  fail "the header is not that of the chosen hiredis"
fi

rm "$work/lua/lib/liblua.a"
if configure || ! grep -q 'needs Lua 5.1 as a static library' "$work/log"; then
  fail "a missing archive is not explained"
fi

only_lua lua 5.4.6 lua
if configure; then fail "Lua 5.4 is accepted"; fi
