#!/usr/bin/env bash
# in-namespace.sh COMMAND…: executes a command with MACOS_LIBRARY preloaded, in a new network namespace in which AirPlay's ports are taken.
set -euo pipefail
[ "$1" = --inside ] || exec "$(dirname "$0")/../support/runner/in-namespace.sh" "$0" --inside "$@"
shift
# The listener is not a child of the command, and exits after it.
airplay="
  const listen = (port, host) => events.once(net.createServer((one) => one.destroy()).listen({ port, host, ipv6Only: host === '::' }), 'listening');
  Promise.allSettled([5000, 7000].flatMap((port) => [listen(port, '0.0.0.0'), listen(port, '::')])).then(() => console.log());
  setInterval(() => fs.existsSync('/proc/$$') || process.exit(), 200);"
# Descriptor 3 is the IPC channel of a Vitest worker.
read -r < <(unset NODE_CHANNEL_FD && exec -a /System/ControlCenter node -e "$airplay" 3<&- 2> /dev/null &)
LD_PRELOAD=$MACOS_LIBRARY exec "$@"
