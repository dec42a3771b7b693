#!/bin/sh
# in-namespace.sh COMMAND…: executes a command in a new network namespace that has only the loopback interface. Needs root and ip.
exec unshare --net sh -c 'ip link set lo up && exec "$@"' sh "$@"
