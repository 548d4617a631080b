# The long stages of .ci/run, one job each.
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
  list:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      jobs: ${{ steps.list.outputs.jobs }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: list
        run: |
          jobs=$(.ci/run --weekly)
          echo "jobs=$jobs" >>"$GITHUB_OUTPUT"

  stage:
    needs: list
    name: ${{ matrix.stage }}
    runs-on: ubuntu-latest
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        include: ${{ fromJSON(needs.list.outputs.jobs) }}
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
          # `compat` and `bench` build 0.11.0, and `tidy` compares with an earlier release.
          fetch-depth: 0
          persist-credentials: false
      # The stages install what they need with it, from conda-forge only.
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
          post-cleanup: none
      # This is the cache of ci.yml. If each job saved its own, they would evict that one.
      - uses: actions/cache/restore@v4
        with:
          path: ${{ env.CCACHE_DIR }}
          key: ccache-debian13-${{ github.sha }}
          restore-keys: ccache-debian13-
      - run: .ci/run ${{ matrix.stage }}
