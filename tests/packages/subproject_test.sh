#!/bin/bash
# subproject_test.sh: projects that fetch redlock from git build only the library, need only its
# dependencies, and can take a lock. Run it in .ci/bare-debian.
set -euo pipefail
# shellcheck source=tests/packages/common.sh
. "$(dirname "$0")/common.sh"
cd "$(mktemp -d)"

"$source/tools/packages.sh" library subproject server
expect_not_installed libredlock-dev libcli11-dev libfmt-dev nlohmann-json3-dev libgtest-dev \
  libspdlog-dev prometheus-cpp-dev libasio-dev libboost-dev liblua5.1-0-dev

cp -R "$source" origin
git -C origin init --quiet --initial-branch=main
git -C origin add --all
git -C origin -c user.name=test -c user.email=test@redlock.invalid commit --quiet --message=test
url=file://$PWD/origin
commit=$(git -C origin rev-parse HEAD)

cp -R "$source/tests/consumer/take_lock" project
mkdir project/subprojects
cat >project/subprojects/redlock.wrap <<END
[wrap-git]
url = $url
revision = $commit

[provide]
dependency_names = redlock
END

build_and_run() {  # TREE LIBRARY-DIRECTORY
  "$source/tools/progress" "Building $1" ninja -C "$1" -j "$(nproc)"
  local extra
  extra=$(find "$1" -name '*.o' ! -path "$1/$2/*" ! -path '*/take_lock.*/main.cc.o')
  [ -z "$extra" ] || fail "$1 compiled more than the library: $extra"
  "$source/tests/consumer/with_masters" "$1/take_lock"
  echo "ok  $1 builds only the library and takes a lock"
}

"$source/tools/progress" Configuring cmake -S project -B fetch_content -G Ninja -DURL="$url" \
  -DCMAKE_BUILD_TYPE=Release -DCOMMIT="$commit"
build_and_run fetch_content _deps/redlock-build/lib
"$source/tools/progress" Configuring meson setup meson_wrap project --buildtype=plain
build_and_run meson_wrap subprojects/redlock/lib
