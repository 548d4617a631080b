#!/bin/bash
# lookup_test.sh: CMake takes the dependencies from the parent's targets, from CMake packages or from
# plain files, without pkg-config, and prefers the copy that the user has named. It compiles nothing.
set -euo pipefail
source=$(cd "$(dirname "$0")/../.." && pwd)
if ! command -v ninja >/dev/null; then
  echo "SKIPPED: Ninja is not installed"
  exit 77
fi
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
unset PKG_CONFIG_PATH PKG_CONFIG_LIBDIR CMAKE_PREFIX_PATH OPENSSL_ROOT_DIR
no_pkg_config=-DCMAKE_DISABLE_FIND_PACKAGE_PkgConfig=ON

fail() {
  cat log
  echo "lookup_test: $title: $*"
  exit 1
}

mkdir parent
touch parent/main.cc
cat >parent/CMakeLists.txt <<END
cmake_minimum_required(VERSION 3.25...4.4)
project(parent LANGUAGES CXX)
include($work/prelude.cmake)
add_subdirectory($source redlock)
add_executable(app main.cc)
target_link_libraries(app PRIVATE redlock::redlock)
END

# Keeps only what CMake has found out about the compiler, which takes the most time.
configure() {  # TITLE OPTION…
  title=$1
  touch prelude.cmake
  cmake -S parent -B build -G Ninja -U '*_DIR' -U 'REDLOCK_*' -U '*redlock_*' -U 'PKG_CONFIG_*' \
    -U CMAKE_PREFIX_PATH -U 'CMAKE_FIND_ROOT_*' -U 'CMAKE_DISABLE_*' -DREDLOCK_TLS=ON "${@:2}" \
    >log 2>&1
}

accept() { configure "$@" || fail "it does not configure"; }

refuse() {  # PATTERN TITLE OPTION…
  if configure "${@:2}"; then fail "it configures"; fi
  tr -s ' \n' ' ' <log | grep -q "$1" || fail "the error is not: $1"
}

uses() {  # PATH…
  for path; do grep -qF "$path" build/build.ninja || fail "$path is not used"; done
}

# Makes a prefix with the headers that state the versions, and empty libraries.
prefix() {  # DIRECTORY [LIBDIR [HIREDIS-MINOR [LIBUV-MINOR [OPENSSL]]]]
  mkdir -p "$1"/include/{hiredis,uv,openssl,lua5.1} "$1/${2:-lib}"
  printf '#define HIREDIS_%s\n' 'MAJOR 0' "MINOR ${3:-14}" 'PATCH 1' >"$1/include/hiredis/hiredis.h"
  printf '#define UV_VERSION_%s\n' 'MAJOR 1' "MINOR ${4:-42}" 'PATCH 0' >"$1/include/uv/version.h"
  echo "# define OPENSSL_VERSION_TEXT  \"OpenSSL ${5:-1.1.1w}  11 Sep 2023\"" \
    >"$1/include/openssl/opensslv.h"
  printf '#define LUA_VERSION_NUM\t501\n' >"$1/include/lua5.1/lua.h"
  touch "$1/${2:-lib}"/lib{hiredis,uv,ssl,crypto,lua5.1}.a
}

# Prints an imported target whose library only the target itself knows. The flags are as Conan's.
target() {  # NAME PREFIX
  touch "$2/${1//:/_}.a"
  echo "add_library($1 STATIC IMPORTED)
    set_target_properties($1 PROPERTIES IMPORTED_LOCATION $2/${1//:/_}.a
      INTERFACE_INCLUDE_DIRECTORIES \$<\$<CONFIG:>:$2/include>)"
}

package() {  # PACKAGE TARGET PREFIX
  mkdir -p "$3/lib/cmake/$1"
  target "$2" "$3" >"$3/lib/cmake/$1/$1Config.cmake"
}

accept "the system's libraries without pkg-config" $no_pkg_config -DREDLOCK_TESTING=ON
uses /libhiredis. /libuv. /libssl. /libcrypto. /liblua5.1.a

prefix plain
accept "files in a prefix" -DCMAKE_PREFIX_PATH="$work/plain" -DREDLOCK_TESTING=ON
uses "$work"/plain/lib/lib{hiredis,uv,ssl,crypto,lua5.1}.a "$work/plain/include"

libdir=lib/$("${CXX:-c++}" -print-multiarch)
prefix root/usr "$libdir"
accept "files below another root" -DCMAKE_FIND_ROOT_PATH="$work/root" -DREDLOCK_TESTING=ON
uses "$work/root/usr/${libdir%/}"/lib{hiredis,uv,ssl,crypto,lua5.1}.a

refuse 'needs hiredis 0.14.1 or later, but none was found' "an empty root" \
  -DCMAKE_FIND_ROOT_PATH="$work/nothing" -DCMAKE_FIND_ROOT_PATH_MODE_{LIBRARY,PACKAGE}=ONLY

prefix packaged
package hiredis hiredis::hiredis "$work/packaged"
package OpenSSL OpenSSL::SSL "$work/packaged"
for name in uv_a libuv::uv_a libuv::uv; do
  package libuv $name "$work/packaged"
  # Conan sets PKG_CONFIG_PATH even if it has written no module.
  PKG_CONFIG_PATH=$work/packaged accept "packages, with $name" -DCMAKE_PREFIX_PATH="$work/packaged"
  uses "$work"/packaged/{hiredis__hiredis,OpenSSL__SSL,"${name//:/_}"}.a
done

if command -v pkg-config >/dev/null; then
  module() {  # VERSION
    printf '%s\n' 'Name: libuv' 'Description: libuv' "Version: $1" "Libs: -L$work/plain/lib -luv" \
      >plain/libuv.pc
  }
  module 1.42.0
  PKG_CONFIG_PATH=$work/plain accept PKG_CONFIG_PATH -DCMAKE_PREFIX_PATH="$work/packaged"
  uses "$work/plain/lib/libuv.a" "$work/packaged/hiredis__hiredis.a"
  module 1.41.0
  PKG_CONFIG_PATH=$work/plain refuse 'needs libuv 1.42 or later, but found 1.41.0' "an old module"
fi

# A package manager's copy comes before PKG_CONFIG_PATH, which still supplies what the manager lacks.
if command -v pkg-config >/dev/null; then
  module 1.42.0
  for name in hiredis prometheus-cpp-core; do
    printf '%s\n' "Name: $name" 'Description: A decoy' 'Version: 0.0.1' "Libs: -ldecoy" >plain/$name.pc
  done
  prefix manager/prefix
  rm -r manager/prefix/{include/uv,lib/libuv.a}
  package hiredis hiredis::hiredis "$work/manager/prefix"
  package prometheus-cpp prometheus-cpp::core "$work/manager/prefix"
  echo 'cmake_language(DEFER CALL target_link_libraries app PRIVATE redlock::prometheus)' >prelude.cmake
  managed() {  # TITLE OPTION…
    PKG_CONFIG_PATH=$work/plain OPENSSL_ROOT_DIR=$work/packaged accept "$@" \
      -DCMAKE_PREFIX_PATH="$work/manager/prefix"
    uses "$work"/manager/prefix/{hiredis__hiredis,prometheus-cpp__core,lib/libssl}.a \
      "$work/plain/lib/libuv.a"
  }
  managed "vcpkg's packages" -DVCPKG_INSTALLED_DIR="$work/manager"
  touch manager/prefix/conan_toolchain.cmake
  managed "Conan's packages"
  rm prelude.cmake
fi

requires() {  # MODULE
  accept "redlock.pc with $1" -DCMAKE_PREFIX_PATH="$work/plain" -DREDLOCK_INSTALL=ON
  grep -q "^Requires: .* $1 >= " build/redlock/lib/redlock.pc || fail "it is not required"
}
mkdir plain/lib/pkgconfig
requires libuv
touch plain/lib/pkgconfig/libuv-static.pc
requires libuv-static
touch plain/lib/pkgconfig/libuv.pc
requires libuv

prefix old lib 13
refuse 'needs hiredis 0.14.1 or later, but found 0.13.1' "old files" -DCMAKE_PREFIX_PATH="$work/old"
prefix old lib 14 42 1.1.0l
refuse 'needs OpenSSL 1.1.1 or later, but found 1.1.0' "an old OpenSSL" \
  -DCMAKE_PREFIX_PATH="$work/old"
accept "an old OpenSSL that is optional" -DCMAKE_PREFIX_PATH="$work/old" -DREDLOCK_TLS=AUTO
uses no_tls.cc
prefix old lib 14 41
target uv "$work/old" >prelude.cmake
refuse 'needs libuv 1.42 or later, but found 1.41.0' "an old target"

# As after FetchContent, where no directory is called hiredis.
mkdir hiredis-src
cp plain/include/hiredis/hiredis.h hiredis-src
{
  echo "add_library(hiredis STATIC main.cc)
    target_include_directories(hiredis PUBLIC \$<BUILD_INTERFACE:$work/hiredis-src>)"
  target uv_a "$work/plain"
  target OpenSSL::SSL "$work/plain"
} >prelude.cmake
accept "the parent's targets" -DCMAKE_PREFIX_PATH="$work/packaged" -DREDLOCK_INSTALL=ON
uses " libhiredis.a" "$work"/plain/{uv_a,OpenSSL__SSL}.a redlock/lib/forwarding
grep -qF "$work/hiredis-src/hiredis.h" build/redlock/lib/forwarding/hiredis/hiredis.h ||
  fail "the header is not that of the parent's hiredis"
