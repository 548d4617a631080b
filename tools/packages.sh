#!/bin/sh
# packages.sh SET…: installs the Debian packages that a set needs and that are missing; silent and
# offline if none is. As root or through sudo. Only this file and debian/control name packages.
#
#   compiler    a C++ compiler and build tools, without libraries
#   library     builds the library
#   tool        builds the library and the command-line tool
#   testing     builds the library and redlock::testing
#   build       builds everything, tests included
#   cache       lets builds reuse the objects of earlier ones
#   stages      starts the stages of .ci/run that are Python programs
#   server      runs the demonstration and `redlock sandbox`
#   test        runs the tests
#   deb         builds the Debian packages
#   lintian     checks them
#   sudo        lets the package test build them as an ordinary user
#   subproject  fetches the library from git into a CMake or Meson project
#   conan       installs Conan from PyPI
#   vcpkg       runs vcpkg
#   python      builds the Python package
#   python-asan builds it with sanitizers
#   meson       builds with Meson as well, and with clang
#   libcxx      builds with clang and libc++
#   bench       builds the benchmarks and evaluates their results
#   peers       builds and checks the drivers of other libraries
#   etcd        runs the comparison with etcd
#   plots       draws the results
#   monitoring  runs tests/monitoring/run
#   manifests   runs tests/docs/validate_deploy
#   stores      runs tests/stores/run
#   examples    runs tests/compat/programs_test.sh
#   firewall    runs tests/docs/firewall_test.py
#   fuzz        builds the fuzz targets
#   coverage    measures line coverage
#   valgrind    counts instructions
#   model       runs tests/model/run
#   proof       runs tests/proof/run
#   api-docs    builds the API reference
#   lint        checks the sources
#   roots       makes a bare Debian to test in
#   macos       runs tests/cross/macos
#   arm64       runs tests/cross/arm64
#   libraries   the libraries of `build`, without its programs
#
# It starts no service, and enables none. On a system without apt, it only lists the packages.
# `packages.sh --names SET…` prints the packages, and installs nothing.
set -eu

# Each distribution counts its releases in its own way. Others get the names that all Debians have.
has_valkey() (
  ID='' VERSION_ID=''
  # shellcheck source=/dev/null
  if [ -r /etc/os-release ]; then . /etc/os-release; fi
  case $ID in
    debian) [ "${VERSION_ID:-13}" -ge 13 ] ;;  # testing and unstable have no number
    ubuntu) [ "${VERSION_ID%%.*}" -ge 24 ] ;;
    *) false ;;
  esac
)

sets_of() {
  for set; do
    case $set in
      compiler) echo g++ cmake ninja-build pkgconf ;;
      library) sets_of compiler && echo libuv1-dev libhiredis-dev libssl-dev ;;
      tool) sets_of library && echo libcli11-dev libfmt-dev nlohmann-json3-dev ;;
      testing) sets_of library && echo liblua5.1-0-dev ;;
      build)
        sets_of tool testing
        echo libgtest-dev libsqlite3-dev libspdlog-dev prometheus-cpp-dev libasio-dev libboost-dev
        ;;
      cache) echo ccache ;;
      firewall) echo iproute2 nftables ;;
      server) echo redis-server redis-tools ;;
      deb) sets_of tool testing && echo build-essential debhelper ;;
      lintian) echo lintian ;;
      sudo) echo sudo ;;
      subproject) echo git meson ;;
      conan) echo ca-certificates python3 python3-venv ;;
      python) echo g++ git python3-dev python3-venv libhiredis-dev libuv1-dev libssl-dev ;;
      python-asan) echo clang-22 libclang-rt-22-dev llvm-22 ;;  # llvm-22 has the symbolizer
      vcpkg) echo curl git tar unzip zip ;;
      libcxx) echo clang-22 libc++-22-dev libc++abi-22-dev ;;
      meson) echo meson clang-22 binutils dpkg-dev ;;
      fuzz) echo clang-22 libclang-rt-22-dev ;;
      bench) echo libbenchmark-dev python3 ;;
      peers)
        # Debian's npm conflicts with a Node.js from elsewhere.
        command -v npm >/dev/null || echo ca-certificates npm
        command -v go >/dev/null || echo ca-certificates golang-go
        ;;
      etcd) echo etcd-server ;;
      plots) echo gnuplot-nox python3-rich ;;
      monitoring) echo prometheus prometheus-node-exporter python3 gnuplot-nox ;;
      manifests) echo docker-compose etcd-server openssl python3 ;;
      stores) sets_of server && echo postgresql libpq-dev mariadb-server-core iproute2 ;;
      examples) echo postgresql libpq-dev ;;
      test)
        sets_of server && echo git openssl zsh python3 python3-yaml original-awk perl
        if has_valkey; then echo valkey-server; fi
        ;;
      coverage) echo python3 python3-venv ;;
      valgrind) echo valgrind ;;
      stages) echo python3 ;;
      model) echo spin gcc libc6-dev python3 ;;
      proof) echo python3 python3-z3 ;;
      api-docs) echo doxygen python3 ;;
      lint)
        sets_of api-docs
        echo clang-tidy-22 shellcheck git lua-check mypy python3 python3-venv
        echo libpq-dev  # for clang-tidy on docs/examples/data
        ;;
      macos) sets_of testing && echo libasio-dev binutils python3 python3-venv ;;
      arm64) echo g++-aarch64-linux-gnu qemu-user-static ;;
      libraries) sets_of build | tr ' ' '\n' | grep -e '-dev$' ;;
      roots) echo mmdebstrap debian-archive-keyring util-linux git tar ;;
      *)
        echo "packages.sh: no such set: $set" >&2
        exit 64
        ;;
    esac
  done
}

missing_of() {
  for package; do
    state=$(dpkg-query --show --showformat='${db:Status-Status}' "$package" 2>/dev/null) || state=
    if [ "$state" != installed ]; then echo "$package"; fi
  done
}

# Runs a command with its output kept back unless it fails.
quietly() {
  "$@" >"$log" 2>&1 </dev/null || {
    cat "$log" >&2
    echo "packages.sh: failed: $*" >&2
    return 1
  }
}

# While packages are unpacked, Debian asks this file whether a service may start.
forbid_services() {
  policy=/usr/sbin/policy-rc.d
  if [ ! -e $policy ]; then
    printf '#!/bin/sh\nexit 101\n' >$policy
    chmod 755 $policy
    policy_is_ours=yes
  fi
}

clean_up() {
  rm -f "$log"
  if [ -n "$policy_is_ours" ]; then rm -f /usr/sbin/policy-rc.d; fi
}

install() {
  log=$(mktemp)
  policy_is_ours=
  trap clean_up EXIT
  trap 'exit 130' INT TERM HUP
  forbid_services
  export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1
  quietly apt-get -o DPkg::Lock::Timeout=300 update
  result=0
  quietly apt-get -o DPkg::Lock::Timeout=300 -o Dpkg::Use-Pty=0 \
    install --yes --no-install-recommends "$@" || result=$?
  for package; do
    case $package in
      etcd-server) update-rc.d etcd disable >/dev/null 2>&1 || true ;;
      *-server | postgresql | prometheus*) update-rc.d "$package" disable >/dev/null 2>&1 || true ;;
    esac
  done
  return $result
}

if [ "${1:-}" = --names ]; then
  shift
  sets_of "$@"
  exit
fi

names=$(sets_of "$@")
# Word splitting is meant here and below: names are words.
# shellcheck disable=SC2086
if ! command -v dpkg-query >/dev/null || ! command -v apt-get >/dev/null; then
  echo "packages.sh: this system has no apt; install its equivalents of:" $names >&2
  exit 0
fi
# shellcheck disable=SC2086
missing=$(missing_of $names)
if [ -z "$missing" ]; then exit 0; fi
if [ "$(id -u)" != 0 ]; then
  if command -v sudo >/dev/null; then exec sudo sh "$0" "$@"; fi
  # shellcheck disable=SC2086
  echo "packages.sh: to be installed by root:" $missing >&2
  exit 77
fi
# shellcheck disable=SC2086
echo "Installing" $missing >&2
# shellcheck disable=SC2086
install $missing
