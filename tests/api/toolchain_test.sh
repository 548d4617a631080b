#!/bin/bash
# toolchain_test.sh COMPILER LIBRARY: a compiler setting that cannot work with the static library
# fails and names itself, and the settings that can work still link.
set -euo pipefail
compiler=$1 library=$2
cd "$(dirname "$0")/../.."

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
failed=
complain() {
  echo "$*"
  head -n 20 "$work/said"
  failed=yes
}

build() {  # SOURCE FLAG…
  "$compiler" -std=c++20 -Iinclude "${@:2}" "$work/$1" "$library" -luv -lhiredis -lssl -lcrypto \
    -pthread -o "$work/app" 2>"$work/said"
}
refused() {  # TEXT SOURCE FLAG…
  if build "${@:2}" || ! grep -qF -e "$1" "$work/said"; then complain "${*:2} does not say $1"; fi
}

for header in include/redlock/*.h; do
  if "$compiler" -std=c++17 -Iinclude -fsyntax-only -x c++ - <<<"#include <${header#include/}>" \
    2>"$work/said"; then
    continue
  fi
  case ${header##*/} in
    clock.h | contract.h | export.h | redlock_c.h | version.h) complain "$header needs C++20" ;;
  esac
  if [ "$(grep -c 'error:' "$work/said")" != 1 ] || ! grep -q 'error:.*C++20.*C API' "$work/said"; then
    complain "$header does not give one error that names C++20 and the C API"
  fi
done

cat >"$work/manager.cc" <<'EOF'
#include <redlock/lock_manager.h>
int main() { const redlock::lock_manager locks(redlock::options{}); }
EOF
# Only one file of a program may have the flag.
cat >"$work/report.cc" <<'EOF'
#include <redlock/lock_manager.h>
int main(int, char** manager) { return reinterpret_cast<redlock::lock_manager*>(manager)->nodes().empty(); }
EOF
cat >"$work/no_containers.cc" <<'EOF'
#include <redlock/lease.h>
#include <redlock/redlock_c.h>
int main() { return redlock::lease().has_fence() || redlock_version() == nullptr; }
EOF

refused with_GLIBCXX_DEBUG manager.cc -D_GLIBCXX_DEBUG -ffunction-sections -Wl,--gc-sections
refused with_GLIBCXX_DEBUG report.cc -D_GLIBCXX_DEBUG
refused GLIBCXX_USE_CXX11_ABI_0 manager.cc -D_GLIBCXX_USE_CXX11_ABI=0
refused '-fpack-struct or #pragma pack' manager.cc -fpack-struct -fsyntax-only

build no_containers.cc -D_GLIBCXX_DEBUG || complain "the flag is refused where it changes nothing"
build manager.cc -D_GLIBCXX_ASSERTIONS -fshort-enums -fvisibility=hidden -fno-rtti ||
  complain "a harmless flag is refused"
# The linker prints this symbol if it is the library that has the flag.
nm -C "$work/app" >"$work/said"
grep -q 'lock_manager::lock_manager.*no_GLIBCXX_DEBUG' "$work/said" ||
  complain "the default symbol does not name the flag"
[ -z "$failed" ]
