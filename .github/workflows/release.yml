# Builds the downloads of a release and tries them. It publishes nothing: they become artifacts of the run, for a maintainer to fetch.
name: release
on:
  push:
    tags: ['v*']
  workflow_dispatch:
permissions:
  contents: read
defaults:
  run:
    shell: bash
jobs:
  downloads:
    strategy:
      fail-fast: false
      # Each runner builds for itself, because the executable has code that its own Node has compiled. Node does not support single
      # executables on Macs with Intel processors.
      matrix:
        include:
          - { system: linux-x64, runner: ubuntu-24.04 }
          - { system: linux-arm64, runner: ubuntu-24.04-arm }
          - { system: darwin-arm64, runner: macos-15 }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      # This Node goes into the executable.
      - uses: actions/setup-node@v7
        with:
          node-version-file: scripts/downloads/node-version
          package-manager-cache: false
      - name: Check that the tag names the package's version
        if: github.ref_type == 'tag'
        run: test "$GITHUB_REF_NAME" = "v$(node -p 'require("./package.json").version')"
      - uses: actions/setup-python@v6
        with:
          python-version: '3.15'
      # Go builds nfpm, which makes the packages.
      - uses: actions/setup-go@v7
        if: runner.os == 'Linux'
        with:
          go-version: stable
          cache: false
      - name: Install buildah and podman
        if: runner.os == 'Linux'
        run: sudo apt-get update && sudo apt-get install -y buildah podman
      - run: npm run dist
      - name: Kill the leader with the archive
        run: |
          tar -xzf downloads/*.tar.gz -C "$RUNNER_TEMP"
          "$RUNNER_TEMP"/clusterctl-*/clusterctl chaos run examples/chaos/leader-loss.yaml
      - name: Kill the leader with the wheel
        run: |
          python3 -m venv "$RUNNER_TEMP/venv"
          "$RUNNER_TEMP/venv/bin/pip" install downloads/*.whl pytest --constraint sdk/python/requirements-dev.txt
          "$RUNNER_TEMP/venv/bin/pytest" sdk/python/tests
      - name: Kill the leader with the Debian package and with the image
        if: runner.os == 'Linux'
        run: |
          sudo dpkg --install downloads/*.deb
          /usr/bin/clusterctl chaos run examples/chaos/leader-loss.yaml
          podman run --rm oci-archive:"$(echo downloads/*.oci.tar)" sh -ec 'clusterctl chaos init; clusterctl chaos run leader-loss.yaml'
      - uses: actions/upload-artifact@v7
        with:
          name: clusterctl-${{ matrix.system }}
          path: downloads
          compression-level: 0
          if-no-files-found: error
