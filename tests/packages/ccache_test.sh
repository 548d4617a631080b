#!/bin/sh
# ccache_test.sh: a second clone gets its precompiled header, and an object that uses it, from the
# cache, even if the compiler is a script whose name does not say that it is g++. A changed macro in
# the header still reaches the object.
set -eu
root=$(cd "$(dirname "$0")/../.." && pwd)
command -v ccache >/dev/null && command -v g++ >/dev/null || exit 77
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
export CCACHE_DIR="$work/cache"
unset CCACHE_DISABLE
printf '#!/bin/sh\nexec g++ "$@"\n' >"$work/c++"
chmod +x "$work/c++"

# Prints the program's exit status, and how many files were compiled.
build() { # CLONE STATUS DATE
  mkdir -p "$work/$1/tools"
  cd "$work/$1"
  cp "$root/tools/with-ccache" tools
  echo "#define STATUS $2" >status.h
  echo '#include "status.h"' >all.h
  echo 'int main() { return STATUS; }' >main.cc
  touch -d "$3" status.h all.h main.cc
  export CCACHE_STATSLOG="$PWD/results"
  "$PWD/tools/with-ccache" "$work/c++" -x c++-header -MD -MF all.d -o all.h.gch -c all.h
  "$PWD/tools/with-ccache" "$work/c++" -Winvalid-pch -Werror -include all.h -o main.o -c main.cc
  g++ -o main main.o
  status=0
  ./main || status=$?
  echo "$status $(grep -cx cache_miss results)"
}

expect() { # EXPECTED FOUND
  [ "$1" = "$2" ] || { echo "FAILED: expected '$1', but got '$2'" && exit 1; }
}

expect '3 2' "$(build first 3 2020-01-01)"
expect '3 0' "$(build second 3 2021-01-01)"
expect '4 2' "$(build changed 4 2021-01-01)"
