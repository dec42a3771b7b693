#!/bin/sh
# compile.sh FOLDER: writes kernel.so, the library that imitates macOS, and the files that it needs. FOLDER is an absolute path.
set -eu
here=$(dirname "$0")
cp "$here/platform.cjs" "$1"
cp "$here/log-stream.sh" "$1/kernel.so.log-stream"
install -m 666 /dev/null "$1/kernel.so.log"
cc -O2 -Wall -shared -fPIC -DLIBRARY="\"$1/kernel.so\"" -DPLATFORM_SCRIPT="\"$1/platform.cjs\"" -o "$1/kernel.so" "$here/kernel.c"
