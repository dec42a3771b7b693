#!/usr/bin/env bash
# with-docker.sh COMMAND…: runs a command beside an empty Docker engine, which the group nogroup may use too. The engine has private
# network, mount and pid namespaces, so it cannot pull, changes no firewall rule of the machine, and ends with the command.
# PRIVATE_DOCKER is a folder that is removed with it. Needs root, and the programs that `docker_tools` in .ci/tools.sh installs.
set -euo pipefail
tools=/var/tmp/clusterctl-ci/docker
if [ "$1" != --inside ]; then
  [ -x $tools/usr/sbin/dockerd ] || { echo "$0: $tools has no engine: .ci/run docker installs it" >&2 && exit 2; }
  data=$(mktemp -d)
  trap 'rm -rf --one-file-system "$data"' EXIT
  unshare --net --mount --pid --mount-proc --kill-child $tools/usr/bin/tini-static -- "$0" --inside "$data" "$@"
  exit
fi
data=$2
unset "${!DOCKER_@}"
export PATH=$tools/usr/bin:$tools/usr/sbin:$PATH DOCKER_CONFIG=$tools/config PRIVATE_DOCKER=$data
ip link set lo up
mount -t tmpfs -o mode=755 run /run
echo '{ "group": "nogroup" }' > "$data/daemon.json"
dockerd --config-file "$data/daemon.json" --data-root "$data/root" > "$data/log" 2>&1 &
timeout 120 sh -c 'until docker version > /dev/null 2>&1; do sleep 0.1; done' || { tail -20 "$data/log" >&2 && exit 2; }
"${@:3}"
