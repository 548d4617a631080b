# The long stages of .ci/run, one job each, except for those that need micromamba.
# `.ci/lint weekly` checks the list.
name: Weekly

on:
  schedule:
    - cron: '17 3 * * 1'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}

jobs:
  stage:
    name: ${{ matrix.stage }}
    runs-on: ubuntu-latest
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        stage: [tidy, model, mutants, sim, coverage, fault, storm, asan, repeat, quickstart, builds,
                monitoring, libcxx, compat, fuzz, valkey, slow, bench, conan, macos, arm64,
                maintenance, threads, python_asan]
        # These create namespaces and mounts, or turn off address randomisation.
        include:
          - {stage: tsan, options: --privileged}
          - {stage: portable, options: --privileged}
          - {stage: packages, options: --privileged}
          - {stage: pip, options: --privileged}
          - {stage: same, options: --privileged}
          - {stage: other, options: --privileged}
    container:
      # Debian 12 has no Valkey. The stage `other` tests that release.
      image: debian:13
      # The process tests need an init process that reaps orphans.
      options: --init ${{ matrix.options }}
    env:
      LANG: C.UTF-8
      CCACHE_DIR: /var/cache/ccache
    steps:
      # Without git, the checkout action downloads an archive that has no history.
      - name: Install git
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends ca-certificates git
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          # `compat` and `bench` build earlier releases, and `tidy` compares with one.
          fetch-depth: 0
          persist-credentials: false
      # This is the cache of ci.yml. If each job saved its own, they would evict that one.
      - uses: actions/cache/restore@v4
        with:
          path: ${{ env.CCACHE_DIR }}
          key: ccache-debian13-${{ github.sha }}
          restore-keys: ccache-debian13-
      - run: .ci/run ${{ matrix.stage }}
