#!/bin/bash
# parent_test.sh cmake|meson: as a subproject, the library is compiled in the units of its own build,
# and with exceptions, RTTI and C++23 whatever the parent has set. With CMake, every unit has the
# level of optimisation that was asked for. It only preprocesses.
set -euo pipefail
system=${1:?usage: parent_test.sh cmake|meson}
source=$(cd "$(dirname "$0")/../.." && pwd)
if ! command -v ninja >/dev/null; then
  echo "SKIPPED: Ninja is not installed"
  exit 77
fi
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

fail() {
  cat log
  echo "parent_test: $system: $*"
  exit 1
}

cat >probe.cc <<'END'
#if !defined(__cpp_exceptions) || !defined(__cpp_rtti) || __cplusplus <= 202002L
#error
#endif
END

# Runs each distinct compiler call of the library, the C API and the test double on probe.cc.
has_its_language() {  # TITLE TREE
  local commands command
  commands=$(sed -nE 's/^ *"command": "(.*) -c .*/\1/p' "$2/compile_commands.json" |
    sed -E 's/ -(o|MQ|MF|include) [^ ]*//g; s/ -MD//' | sort --unique)
  [ "$(wc -l <<<"$commands")" -ge 3 ] || fail "$1: too few compiler calls"
  while read -r command; do
    sh -c "$command -E probe.cc" >log 2>&1 || fail "$1: $command"
  done <<<"$commands"
}

units() {  # TREE: the names of its objects
  sed -nE 's/^ *"command": .* -o ([^ ]*\.o) .*/\1/p' "$1/compile_commands.json" |
    sed 's@.*/@@' | sort
}

with_cmake() {  # SOURCE TREE OPTION…
  cmake -S "$1" -B "$2" -G Ninja -DCMAKE_EXPORT_COMPILE_COMMANDS=ON -DREDLOCK_TESTING=ON \
    -DREDLOCK_TESTS=OFF -DREDLOCK_TOOLS=OFF "${@:3}" >log 2>&1 || fail "$2 does not configure"
}

cmake_parent() {  # LINE OPTION…
  printf '%s\n' 'cmake_minimum_required(VERSION 3.25...4.4)' 'project(parent LANGUAGES CXX)' "$1" \
    "add_subdirectory($source redlock)" >parent/CMakeLists.txt
  with_cmake parent tree "${@:2}"
  has_its_language "$*" tree
}

has_level() {  # LEVEL SOURCE TREE OPTION…: it is the only one in any compiler call
  with_cmake "$2" "$3" -DCMAKE_BUILD_TYPE=Release -DCMAKE_CXX_FLAGS= "${@:4}"
  grep '"command"' "$3/compile_commands.json" | grep -oE ' -O[^ ]*' | sort --unique >log
  [ "$(xargs <log)" = "$1" ] || fail "$3 ${*:4}: these levels are not just $1"
}

refuses_an_unknown_unit() {
  mkdir copy
  ln -s "$source"/* copy
  rm copy/lib
  cp -r "$source/lib" copy
  sed -i '0,/\.cc *cold$/s//.cc colt/' copy/lib/sources.txt
  if (with_cmake copy refused) >/dev/null; then fail "an unknown unit is accepted"; fi
  tr -s '\n ' ' ' <log | grep -q "unknown unit: '[^ ]*\.cc colt'" || fail "the unit is not named"
}

meson_parent() {  # LINE OPTION…
  printf '%s\n' "project('parent', 'cpp', default_options: ['cpp_std=c++17'])" "$1" \
    "subproject('redlock', default_options: ['testing=enabled'])" >parent/meson.build
  rm -rf tree
  meson setup tree parent "${@:2}" >log 2>&1 || fail "the parent does not configure"
  has_its_language "$*" tree
}

mkdir -p parent/subprojects
with_cmake "$source" own -DCMAKE_CXX_FLAGS='-fno-exceptions -fno-rtti'
if [ "$system" = cmake ]; then
  cmake_parent 'add_compile_options(-fno-exceptions -fno-rtti)'
  cmake_parent '' -DCMAKE_CXX_FLAGS='-fno-exceptions -fno-rtti' -DCMAKE_CXX_STANDARD=14
  has_its_language "its own build" own
  diff <(units own) <(units tree) >log || fail "a subproject (>) compiles other units"
  cmake_parent 'add_compile_options(-fsanitize=address)' -DCMAKE_BUILD_TYPE=RelWithDebInfo
  if units tree | grep -x client.cc.o >log; then fail "a sanitized, optimised unit is too large"; fi
  has_level -O3 parent tree
  has_level -O3 "$source" own
  has_level -Os "$source" own -DCMAKE_BUILD_TYPE=MinSizeRel
  refuses_an_unknown_unit
else
  ln -s "$source" parent/subprojects/redlock
  meson_parent "add_global_arguments('-fno-exceptions', '-fno-rtti', language: 'cpp')"
  meson_parent '' -Dcpp_eh=none -Dcpp_rtti=false -Dcpp_std=c++14
  units tree >log
  [ "$(wc -l <log)" -le "$(units own | wc -l)" ] || fail "it compiles more units than CMake"
fi
