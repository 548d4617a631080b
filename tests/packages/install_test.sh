#!/bin/bash
# install_test.sh DIR: the packages in DIR work with only their declared dependencies, and leave
# nothing behind when removed. Run it in .ci/bare-debian.
set -euo pipefail
# shellcheck source=tests/packages/common.sh
. "$(dirname "$0")/common.sh"
packages=$(realpath "${1:?usage: install_test.sh DIR}")
cd "$(mktemp -d)"

apt_get() {
  DEBIAN_FRONTEND=noninteractive "$source/tools/progress" "apt-get $1" \
    apt-get --yes --no-install-recommends "$@"
}
installed_files() { find /etc /usr /var -iname '*redlock*'; }

expect_not_installed libhiredis-dev libuv1-dev libssl-dev libfmt-dev
apt_get update
apt_get install "$packages"/{libredlock[0-9]*,redlock}_*.deb
version=$(dpkg-query --show --showformat='${Version}' redlock)
[[ $(redlock --version) = *"$version"* ]] || fail "the tool does not report version $version"
[[ $(ldconfig --print-cache) = *"libredlock.so.${version%.*} ("* ]] || fail "unexpected soname"
for file in man/man1/redlock.1.gz bash-completion/completions/redlock \
  zsh/vendor-completions/_redlock; do
  [ -s "/usr/share/$file" ] || fail "/usr/share/$file is missing"
done

"$source/tools/packages.sh" server
# `status` succeeds only if the lock is held.
redlock sandbox -n 3 -- redlock run --wait 30s packaged -- redlock status packaged
echo "ok  the tool takes a lock"

apt_get install "$packages"/libredlock-{c1,dev}_*.deb
diff --recursive "$source/include/redlock" /usr/include/redlock || fail "the headers differ"
"$source/tools/packages.sh" compiler
cp -R "$source/tests/consumer/take_lock/." .
"$source/tools/progress" "Building with CMake" sh -c 'cmake -B build -G Ninja && ninja -C build'
redlock sandbox -n 3 -- build/take_lock
echo "ok  a program built with find_package takes a lock"

read -ra flags <<<"$(pkg-config --cflags --libs redlock)"
c++ -std=c++20 main.cc "${flags[@]}" -o take_lock
redlock sandbox -n 3 -- ./take_lock
echo "ok  a program built with pkg-config takes a lock"

"$source/tests/consumer/c_api/run" /usr
echo "ok  the C examples work"

expect_not_installed liblua5.1-0-dev
apt_get install "$packages"/libredlock-testing-dev_*.deb
"$source/tools/progress" "Building with redlock::testing" "$source/tests/consumer/lose_lock/run" /usr
expect_not_installed liblua5.1-0-dev
echo "ok  redlock::testing works, and nothing needs an installed Lua"

"$source/tools/progress" "Linking as the manual says" \
  redlock sandbox -n 3 -- "$source/tests/consumer/documented_links" /usr
echo "ok  the manual's link commands work"

[ -n "$(installed_files)" ] || fail "the search for leftovers misses installed files"
apt_get remove redlock libredlock-c1 libredlock-dev libredlock-testing-dev "libredlock${version%.*}"
[ -z "$(installed_files)" ] || fail "left after removal: $(installed_files)"
echo "ok  removing the packages leaves nothing"
apt_get remove liblua5.1-0-dev  # subproject_test.sh follows, and must build without it
