#!/usr/bin/env bash
# run.sh: installs the release package into an image like node:26-slim, and runs examples.sh in containers with Docker's defaults, as
# root and as an ordinary user. Needs root, Debian on x64, musl-tools, and the engine of test/engines/with-docker.sh.
set -euo pipefail
cd "$(dirname "$0")"
if [ "${1:-}" = --in-engine ]; then
  tar -cC "$2" . | docker import - slim > /dev/null
  for user in root node; do
    # As PID 1, `timeout` reaps no orphans, like most first processes of containers.
    docker run --rm --network none --user $user --workdir /project --env PATH=/project/node_modules/.bin:/usr/local/bin:/usr/sbin:/usr/bin \
      slim timeout --foreground 0 ./examples.sh helpers clusters search 2>&1 | sed -u "s/^/$user: /"
  done
  exit
fi
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
tarball=$(node ../../scripts/pack-release.mjs --arch x64 --out "$work")
./make-root.sh "$work/root" x64 "$tarball" curl
echo "installed ($SECONDS s)"
../engines/with-docker.sh ./run.sh --in-engine "$work/root"
