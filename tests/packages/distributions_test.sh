#!/bin/bash
# distributions_test.sh: what tools/packages.sh asks for on other systems. It installs nothing: a copy
# of the script sees a made-up os-release, no package, and a user without sudo.
set -euo pipefail
cd "$(dirname "$0")/../.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

sed "s|/etc/os-release|$work/os-release|g" tools/packages.sh >"$work/packages.sh"
mkdir "$work/bin"
printf '#!/bin/sh\necho 1000\n' >"$work/bin/id"
printf '#!/bin/sh\nexit 1\n' | tee "$work/bin/dpkg-query" >"$work/bin/apt-get"
chmod +x "$work"/bin/*

expect() {  # STATUS OUTPUT [LINE OF os-release…]
  local status=0 said
  rm -f "$work/os-release"
  if [ $# -gt 2 ]; then printf '%s\n' "${@:3}" >"$work/os-release"; fi
  said=$(PATH=$work/bin /bin/sh "$work/packages.sh" test 2>&1) || status=$?
  if [ "$status $said" != "$1 packages.sh: $2" ]; then
    echo "distributions_test: with '${*:3}', the status is $status and the output is: $said"
    exit 1
  fi
}

names='redis-server redis-tools git openssl zsh python3 python3-yaml original-awk perl'
without_valkey="to be installed by root: $names"
with_valkey="$without_valkey valkey-server"
expect 77 "$without_valkey" ID=debian VERSION_ID=12
expect 77 "$with_valkey" ID=debian VERSION_ID=13
expect 77 "$without_valkey" ID=ubuntu VERSION_ID=22.04
expect 77 "$with_valkey" ID=ubuntu VERSION_ID=24.04
expect 77 "$with_valkey" ID=debian
expect 77 "$without_valkey" ID=linuxmint VERSION_ID=21.3
expect 77 "$without_valkey" ID=other VERSION_ID=rolling
expect 77 "$without_valkey"

rm "$work/bin/apt-get" # some distributions offer dpkg as an ordinary package
expect 0 "this system has no apt; install its equivalents of: $names" ID=fedora VERSION_ID=42
