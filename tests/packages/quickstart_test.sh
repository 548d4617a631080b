#!/bin/bash
# quickstart_test.sh: tools/quickstart installs none of the tests' dependencies, shares its build
# tree with the tests, and is quick the second time. Run it in .ci/bare-debian.
set -euo pipefail
# shellcheck source=tests/packages/common.sh
. "$(dirname "$0")/common.sh"

"$source/tools/quickstart"
expect_not_installed zsh valkey-server libspdlog-dev prometheus-cpp-dev libgtest-dev \
  libsqlite3-dev libasio-dev libboost-dev
echo "ok  quickstart installs only what the demonstration needs"

cd "$source"
build_times() { stat --format=%y build/release/{bin/redlock,lib/libredlock.a}; }
before=$(build_times)
tools/packages.sh build test
tools/progress Configuring cmake --preset release
from=$SECONDS
tools/quickstart >/dev/null
took=$((SECONDS - from))
[ "$(build_times)" = "$before" ] || fail "enabling the tests rebuilt the library or the tool"
ninja -C build/release -t query live_tests >/dev/null || fail "the tests are not configured"
echo "ok  the release preset enables the tests, and quickstart keeps them without a rebuild"

[ $took -le 15 ] || fail "the second run took $took s, but may take at most 15 s"
echo "ok  the second run takes $took s"
