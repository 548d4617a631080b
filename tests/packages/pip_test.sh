#!/bin/bash
# pip_test.sh build|wheel: the two parts of tests/packages/pip. `build` leaves a wheel in /exchange.
set -euo pipefail
# shellcheck source=tests/packages/common.sh
. "$(dirname "$0")/common.sh"
cd "$(mktemp -d)"
export DEBIAN_FRONTEND=noninteractive PIP_DISABLE_PIP_VERSION_CHECK=1

step() { "$source/tools/progress" "$@"; }
add() { step "Installing $*" apt-get install --yes --no-install-recommends "$@"; }
fresh() { rm -rf env && python3 -m venv env; }

# The sentence may be wrapped.
expect_advice() {  # PACKAGE-PATTERN COMMAND…
  local said
  if said=$("${@:2}" 2>&1); then fail "${*:2} works without $1"; fi
  tr -s ' \n' ' ' <<<"$said" | grep -qE "needs [^:]*: install the package $1[.,]" ||
    fail "no advice to install $1: $said"
  echo "ok  $(tr -s ' \n' ' ' <<<"$said" | grep -oE "redlock.native needs [^:]*: [^,.]*")"
}

expect_lock() {  # HOW
  "$source/tests/consumer/with_masters" env/bin/python -c 'import redlock_native
with redlock_native.LockManager().lock("a", fenced=True, wait=60) as lease:
    assert lease.held and lease.fence'
  echo "ok  installed from $1, it takes a lock on $(env/bin/python --version)"
}

build() {
  local documented package
  documented=$(sed -n 's/^ *sudo apt install //p' "$source/docs/python.md")
  [ "$documented" = "$("$source/tools/packages.sh" --names python)" ] || fail "the lists differ"
  add python3-venv
  fresh
  for package in g++ python3-dev libhiredis-dev libuv1-dev libssl-dev; do
    expect_not_installed $package
    expect_advice "${package//+/[+]}" env/bin/pip install "$source"
    add $package
  done
  # shellcheck disable=SC2086
  add $documented redis-server
  expect_not_installed cmake ninja-build pkgconf

  step 'Building the checkout' env/bin/pip install "$source"
  expect_lock 'the checkout'

  cp -R "$source" origin
  git -C origin init --quiet --initial-branch=main
  git -C origin add --all
  git -C origin -c user.name=test -c user.email=test@redlock.invalid commit --quiet --message=test
  fresh
  step 'Building the git URL' env/bin/pip install "git+file://$PWD/origin"
  expect_lock 'a git URL'

  env/bin/pip install --quiet build
  step 'Making the sdist' env/bin/python -m build --sdist --outdir dist origin
  fresh
  step 'Building the sdist' env/bin/pip wheel --wheel-dir /exchange dist/*.tar.gz
  env/bin/pip install --quiet /exchange/*.whl
  expect_lock 'an sdist'
  local contents
  contents=$(python3 -m zipfile --list /exchange/*.whl | awk 'NR > 1 { print $1 }')
  if grep -vE '^redlock_native(-.*\.dist-info/|/(\w+\.pyi?|py\.typed|_native\..*\.so)$)' \
    <<<"$contents"; then
    fail "the wheel bundles these files"
  fi
  for package in hiredis uv ssl; do
    ldd env/lib/*/site-packages/redlock_native/*.so | grep -E "lib$package\.so.* => (/usr)?/lib/" ||
      fail "the module does not use the system's lib$package"
  done
}

wheel() {
  add python3-venv
  fresh
  env/bin/pip install --quiet /exchange/*.whl
  local said
  for library in 'libhiredis[0-9.]+' libuv1; do
    expect_advice "$library" env/bin/python -c 'import redlock_native'
    said=$(env/bin/python -c 'import redlock_native' 2>&1) || true
    add "$(sed -n 's/.*install the package \([^ ,]*\),.*/\1/p' <<<"$said")"
  done
  add redis-server
  expect_not_installed g++ libhiredis-dev libuv1-dev libssl-dev
  expect_lock 'a wheel'
}

printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d  # no package may start a service
chmod +x /usr/sbin/policy-rc.d
apt-get -qq update
"$1"
