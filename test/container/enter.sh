#!/usr/bin/env bash
# enter.sh ROOT USER COMMAND…: runs a command in a root of make-root.sh, as `docker run --network none --user USER` would. Needs root.
set -euo pipefail
[ "$1" = --inside ] || exec unshare --net --mount --pid --kill-child "$0" --inside "$@"
root=$2 user=$3
ip link set lo up
mount -t proc proc "$root/proc"
mount -t tmpfs dev "$root/dev"
cp -a /dev/{null,zero,full,random,urandom,tty,fd,stdin,stdout,stderr} "$root/dev"
install -d -m 1777 "$root"/dev/{pts,shm}
mount -t devpts -o ptmxmode=666 pts "$root/dev/pts"
ln -s pts/ptmx "$root/dev"
home=$(grep "^$user:" "$root/etc/passwd" | cut -d: -f6)
# As PID 1, `timeout` reaps no orphans, like most first processes of containers.
exec chroot "$root" env --ignore-environment --chdir /project HOME="$home" PATH=/project/node_modules/.bin:/usr/local/bin:/usr/sbin:/usr/bin \
  other-kernel docker setpriv --reuid "$user" --regid "$user" --init-groups timeout --foreground 0 "${@:4}"
