# Runs every step of .ci/deep, and all of .ci/run on one machine.
name: scheduled
on:
  schedule:
    - cron: '23 3 * * 1'
  workflow_dispatch:
permissions:
  contents: read
defaults:
  run:
    shell: bash
jobs:
  list:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      commands: ${{ steps.list.outputs.commands }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      # Together, the steps of .ci/deep would exceed the time limit of a job.
      - id: list
        run: .ci/deep --list | jq -Rnr '"commands=\([".ci/run --all", ".ci/deep " + inputs] | tojson)"' >> "$GITHUB_OUTPUT"
  run:
    needs: list
    name: ${{ matrix.command }}
    strategy:
      fail-fast: false
      matrix:
        command: ${{ fromJSON(needs.list.outputs.commands) }}
    runs-on: ubuntu-latest
    # The steps need root, network namespaces, and the versions of Debian 12's packages.
    container:
      image: node:26-bookworm
      options: --privileged --init
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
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
      - run: git config --global --add safe.directory '*'
      - run: ${{ matrix.command }}
