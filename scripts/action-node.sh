#!/usr/bin/env bash
# action-node.sh FOLDER: makes FOLDER/bin/node a Node that runs clusterctl, for the GitHub action. The job's PATH and Node stay as they are.
# Takes an installed Node if node.sh finds one, and else downloads the latest Node 26 from NODEJS_ORG_MIRROR or nodejs.org.
set -euo pipefail
folder=$1
[ ! -x "$folder/bin/node" ] || exit 0
mkdir -p "$folder/bin"
if installed=$(sh "$(dirname "$0")/node.sh" --caller= -p process.execPath 2> /dev/null); then
  ln -sf "$installed" "$folder/bin/node"
  exit
fi

releases=${NODEJS_ORG_MIRROR:-https://nodejs.org/dist}/latest-v26.x
case $(uname -m) in
  aarch64 | arm64) arch=arm64 ;;
  x86_64) arch=x64 ;;
  *) arch=$(uname -m) ;;
esac
platform=$(uname -s | tr '[:upper:]' '[:lower:]')-$arch
fail() { echo "clusterctl: cannot download Node 26 from $releases: $1. Install it, and set CLUSTERCTL_NODE to its path." >&2 && exit 1; }
download() { curl --fail --silent --show-error --location --retry 3 --output "$folder/$1" "$releases/$1" || fail "the request for $1 failed"; }

download SHASUMS256.txt
line=$(grep -E "  node-v[0-9.]+-$platform\.tar\.gz$" "$folder/SHASUMS256.txt") || fail "there is no build for $platform"
archive=${line##* }
download "$archive"
sum=$(sha256sum "$folder/$archive" 2> /dev/null || shasum -a 256 "$folder/$archive")
[ "${sum%% *}" = "${line%% *}" ] || fail "the checksum of $archive is wrong"
tar -xzf "$folder/$archive" -C "$folder" --strip-components 1
rm "$folder/$archive"
