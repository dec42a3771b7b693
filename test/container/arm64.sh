#!/usr/bin/env bash
# arm64.sh: runs examples.sh with the release package on Debian's kernel for arm64, under qemu. Needs root, Debian, zig, and the packages
# qemu-system-arm and cpio.
set -euo pipefail
cd "$(dirname "$0")"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
tarball=$(node ../../scripts/pack-release.mjs --arch arm64 --out "$work")
CC='zig cc -target aarch64-linux-musl' ./make-root.sh "$work/root" arm64 "$tarball" linux-image-cloud-arm64 busybox
cp guest-init.sh "$work/root/init"
cd "$work"
mv root/boot/vmlinuz-* kernel
(cd root && find . -path ./usr/share -prune -o -print | cpio --quiet --create --format newc) > initrd
# -icount derives the guest's clock from its instructions, so that a busy host fires no timeout in it.
qemu-system-aarch64 -machine virt -cpu neoverse-n1 -m 3G -icount shift=0,sleep=off -nic none -nographic -no-reboot \
  -kernel kernel -initrd initrd -append 'quiet panic=-1 mitigations=off' < /dev/null | tee console.log
grep -q '^all examples have passed' console.log
