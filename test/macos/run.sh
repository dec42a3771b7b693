#!/usr/bin/env bash
# run.sh COMMAND…: runs a command on Linux as if on macOS, as far as kernel.c imitates that. Needs cc, ps, pgrep and lsof. With the right to
# make a network namespace, and with ip, the command also finds the ports of AirPlay taken, as on most Macs.
# If TEST_WORKER_WRAPPER is set, the command is Vitest, and each worker gets an imitation of its own.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
for program in cc /bin/ps pgrep /usr/bin/lsof; do
  command -v "$program" > /dev/null || { echo "$0: needs $program: install gcc, procps and lsof" >&2 && exit 2; }
done

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
chmod 755 "$work" # some tests run programs as another user
"$here/compile.sh" "$work"

if [ -n "${TEST_WORKER_WRAPPER:-}" ]; then
  TEST_WORKER_WRAPPER=$here/in-namespace.sh MACOS_LIBRARY=$work/kernel.so "$@"
elif "$here/../support/runner/in-namespace.sh" true 2> /dev/null; then
  MACOS_LIBRARY=$work/kernel.so "$here/in-namespace.sh" "$@"
else
  echo "$0: no network namespace, so the ports of AirPlay stay free" >&2
  LD_PRELOAD=$work/kernel.so "$@"
fi
