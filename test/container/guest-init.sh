#!/bin/bash
# The first process of the machine that arm64.sh boots. The user `node` has no restrictions but Yama's, as on Ubuntu; root has Docker's.
set -e
export PATH=/project/node_modules/.bin:/usr/local/bin:/usr/sbin:/usr/bin
trap 'busybox poweroff -f' EXIT
busybox mount -t proc proc /proc
busybox mount -t devtmpfs dev /dev
mkdir /dev/pts
busybox mount -t devpts pts /dev/pts
ln -s /proc/self/fd /dev/fd
busybox ip link set lo up
for module in inet_diag tcp_diag; do busybox insmod /lib/modules/*/kernel/net/ipv4/$module.ko*; done
echo 1 > /proc/sys/kernel/yama/ptrace_scope
HOME=/root other-kernel docker /project/examples.sh helpers < /dev/null
HOME=/home/node setpriv --reuid node --regid node --init-groups /project/examples.sh helpers clusters < /dev/null
echo 'all examples have passed'
