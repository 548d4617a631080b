#!/bin/bash
# libcxx_test.sh WORK COMPILER [FLAG…]: builds the library with libc++ in the directory WORK, then
# builds and runs programs that instantiate the templates of the public headers.
set -euo pipefail
: "${2:?usage: libcxx_test.sh WORK COMPILER [FLAG…]}"
work=$(realpath --canonicalize-missing "$1")
compiler=$2
flags=(-stdlib=libc++ "${@:3}")
cd "$(dirname "$0")/../.."

# Unity builds and precompiled headers would hide missing includes.
tools/progress Configuring cmake -S . -B "$work" -G Ninja -DCMAKE_BUILD_TYPE= \
  -DCMAKE_CXX_COMPILER="$compiler" -DCMAKE_CXX_FLAGS="${flags[*]}" \
  -DCMAKE_UNITY_BUILD=OFF -DCMAKE_DISABLE_PRECOMPILE_HEADERS=ON \
  -DCMAKE_COMPILE_WARNING_AS_ERROR=ON -DREDLOCK_TESTS=OFF -DREDLOCK_TOOLS=OFF
tools/progress Building cmake --build "$work" -- -k 0

compile() { "$compiler" -std=c++20 "${flags[@]}" -Wall -Wextra -Wpedantic -Werror -I include "$@"; }

compile -fsyntax-only tests/api/compile/accepted.cc
read -ra libraries <<<"$(pkg-config --libs hiredis libuv openssl)"
# Debian pairs the headers of libc++ 22 with the shared library of 19, which lacks symbols that they
# call. Only its static library matches them.
libraries+=(-static-libstdc++)
for program in tests/consumer/take_lock/main.cc \
  docs/examples/{callback,cancel,coroutine,election,future,mutex,stop_token,with}.cc; do
  compile "$program" "$work/lib/libredlock.a" "${libraries[@]}" -pthread -o "$work/program"
  tests/consumer/with_masters timeout 120 "$work/program" >/dev/null
  echo "ok  $program"
done
for program in tests/api/adapters_test.cc tests/api/own_operators.cc; do
  compile -std=c++23 "$program" "$work/lib/libredlock.a" "${libraries[@]}" -pthread -o "$work/program"
  "$work/program"
  echo "ok  $program"
done
