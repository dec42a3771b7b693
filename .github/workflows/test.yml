name: test
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  check:
    name: ${{ matrix.steps }} ${{ matrix.shard }}
    strategy:
      fail-fast: false
      # Together, these are all steps of .ci/run.
      matrix:
        include:
          - { steps: format lint types c sdk seeds mutants }
          - { steps: test, shard: 1/3 }
          - { steps: test, shard: 2/3 }
          - { steps: test, shard: 3/3 }
          - { steps: chaos }
          - { steps: newcomer macos }
          - { steps: interop long }
          - { steps: conformance online }
          - { steps: package container docker }
    runs-on: ubuntu-latest
    # The steps need root, network namespaces, and the versions of Debian 12's packages.
    container:
      image: node:26-bookworm
      options: --privileged --init
    timeout-minutes: 60
    steps:
      # The step `mutants` reads the history.
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - uses: actions/setup-go@v7
        with:
          go-version: stable
          cache: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: .ci/github-toolchains.sh
      - uses: actions/cache@v5
        with:
          path: ~/.cache/clusterctl/real-etcd
          key: real-etcd-${{ runner.arch }}-${{ hashFiles('test/interop/real-etcd/**') }}
      - run: git config --global --add safe.directory '*'
      - run: npm ci --no-audit --no-fund
      # A push has no base, so it is compared with the last release: the commit before it may have failed.
      - run: .ci/run ${{ matrix.steps }}
        env:
          CI_SHARD: ${{ matrix.shard }}
          CI_BASE: ${{ github.event.pull_request.base.sha }}
  test:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest]
        node: [26]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: ${{ matrix.node }}
      - run: npm ci
      - run: npm test
