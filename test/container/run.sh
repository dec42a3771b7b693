#!/usr/bin/env bash
# run.sh: installs the release package into a root like node:24-slim, and runs examples.sh there under Docker's default restrictions, as
# root and as an ordinary user. Needs root, Debian on x64, and musl-tools.
set -euo pipefail
cd "$(dirname "$0")"
work=$(mktemp -d)
trap 'rm -rf --one-file-system "$work"' EXIT
tarball=$(node ../../scripts/pack-release.mjs --arch x64 --out "$work")
./make-root.sh "$work/root" x64 "$tarball" curl
echo "installed ($SECONDS s)"
for user in root node; do ./enter.sh "$work/root" $user ./examples.sh helpers clusters search 2>&1 | sed -u "s/^/$user: /"; done
