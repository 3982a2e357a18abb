name: CI

on:
  push:
    branches: [main]
  pull_request:
  # These two events run the nightly stages.
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  # Runs without root and installs no tools, as a new contributor would.
  quick:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: .ci/run quick

  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    env:
      GROUP: ${{ (github.event_name == 'schedule' || github.event_name == 'workflow_dispatch') && 'nightly' || '' }}
    outputs:
      stages: ${{ steps.list.outputs.stages }}
      timeout: ${{ env.GROUP == 'nightly' && 240 || 60 }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - id: list
        shell: bash
        run: .ci/run --list ${GROUP:+"$GROUP"} | jq --raw-output '"stages=\(. - ["quick"])"' >>"$GITHUB_OUTPUT"

  stage:
    name: ${{ matrix.stage }}
    needs: list
    strategy:
      fail-fast: false
      matrix:
        stage: ${{ fromJSON(needs.list.outputs.stages) }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ fromJSON(needs.list.outputs.timeout) }}
    # These stages expect Debian and root. Tests create namespaces, mounts and cgroups, which needs --privileged.
    # The image's Node.js only downloads the release that test/support/node-releases.mjs pins.
    container:
      image: node:26-bookworm
      options: --init --privileged
    env:
      STAGE: ${{ matrix.stage }}
      XDG_CACHE_HOME: /var/cache
      KEELSON_K8S_BIN: /var/cache/keelson/kubernetes
    steps:
      - uses: actions/checkout@v7
        with:
          # Earlier releases are built from the history.
          fetch-depth: 0
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - id: go
        uses: actions/setup-go@v7
        with:
          go-version: stable
          cache: false
      - if: matrix.stage == 'clients'
        uses: dtolnay/rust-toolchain@stable
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      # Debian 12 has GCC 12 and Python 3.11. The compilers use Debian's headers and libraries.
      - name: Install GCC 16 and Python 3.15
        run: |
          micromamba create -y -q -p /opt/gcc -c conda-forge gcc_impl_linux-64=16 gxx_impl_linux-64=16
          for name in cc gcc g++; do
            printf '#!/bin/sh\nexec /opt/gcc/bin/x86_64-conda-linux-gnu-%s --sysroot=/ "$@"\n' "$name" >"/usr/local/bin/$name"
            chmod +x "/usr/local/bin/$name"
          done
          echo /opt/gcc/lib >/etc/ld.so.conf.d/00-gcc.conf
          ldconfig
          micromamba create -y -q -p /opt/python3 -c conda-forge python=3.15
          ln -s /opt/python3/bin/python3 /usr/local/bin/python3
      - if: matrix.stage == 'client-faults'
        uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
      - if: matrix.stage == 'client-faults'
        uses: stCarolas/setup-maven@v5
        with:
          maven-version: 3.10.3
      - id: tools
        uses: actions/cache/restore@v6
        with:
          path: /var/cache/keelson
          key: >-
            tools-${{ matrix.stage }}-${{ steps.go.outputs.go-version }}-${{ hashFiles('test/**/go.mod', 'test/**/*.go', 'test/clients/**',
            'test/bench/sick-member/clients/drivers/*', 'test/bench/sick-member/clients/tools.ts',
            'test/consumers/packages/*', 'test/k8s/plane/build.sh', 'test/run/stages.ts', 'test/support/*releases.*') }}
          restore-keys: tools-${{ matrix.stage }}-${{ steps.go.outputs.go-version }}-
      - run: .ci/run --install "$STAGE"
      # Saved before the tests run, so that a failed test does not discard the builds.
      - if: steps.tools.outputs.cache-hit != 'true'
        uses: actions/cache/save@v6
        with:
          path: /var/cache/keelson
          key: ${{ steps.tools.outputs.cache-primary-key }}
      - run: .ci/run "$STAGE"
