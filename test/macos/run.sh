#!/usr/bin/env bash
# run.sh COMMAND…: runs a command on Linux as if on macOS, as far as kernel.c imitates that. Needs cc, ps, pgrep and lsof. With the right to
# make a network namespace, and with ip, the command also finds the ports of AirPlay taken, as on most Macs.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
for program in cc /bin/ps pgrep /usr/bin/lsof; do
  command -v "$program" > /dev/null || { echo "$0: needs $program: install gcc, procps and lsof" >&2 && exit 2; }
done
if [ "${1:-}" != --apart ] && unshare -n ip link set lo up 2> /dev/null; then exec unshare -n "$0" --apart "$@"; fi

work=$(mktemp -d)
airplay=
trap '[ -z "$airplay" ] || kill "$airplay"; rm -rf "$work"' EXIT
chmod 755 "$work" # some tests run programs as another user
cp "$here/platform.cjs" "$work"
cc -O2 -Wall -shared -fPIC -DLIBRARY="\"$work/kernel.so\"" -DPLATFORM_SCRIPT="\"$work/platform.cjs\"" -o "$work/kernel.so" "$here/kernel.c"

if [ "${1:-}" = --apart ]; then
  shift
  ip link set lo up
  listen='for (const port of [5000, 7000]) net.createServer((one) => one.destroy()).listen(port, "0.0.0.0", () => port > 5000 && console.log())'
  exec {listening}< <(exec -a /System/ControlCenter node -e "$listen")
  airplay=$!
  read -r -u "$listening"
  exec {listening}<&-
else
  echo "$0: no network namespace, so the ports of AirPlay stay free" >&2
fi
LD_PRELOAD=$work/kernel.so "$@"
