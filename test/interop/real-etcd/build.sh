#!/usr/bin/env bash
# build.sh OUT: builds real etcd, etcdctl, etcdutl and benchmark 3.6.5, and etcd 3.5.23 as etcd-last-release, into OUT. The sources come
# from the Go module proxy. The interop tests and the benchmarks find the programs if you set REAL_ETCD_DIR=OUT. Needs Go. Programs that
# exist are not built again. With BUILD_NEXT=1, there is also etcd 3.7.4 for the deep tests, as etcd-next, etcdctl-next and
# etcdutl-next.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
out=$(mkdir -p "${1:?usage: build.sh OUT}" && cd "$1" && pwd)
export GOTOOLCHAIN=local GOFLAGS=-mod=mod
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cp -r "$here/current" "$here/last" "$here/next" "$work/"

# build NAME PACKAGE: builds under another name first, so that a partial build never looks like a finished one.
build() {
  [ -x "$out/$1" ] && return
  go build -o "$out/$1.partial" "$2" && mv "$out/$1.partial" "$out/$1"
}
cd "$work/current"
build etcd go.etcd.io/etcd/server/v3
build etcdctl go.etcd.io/etcd/etcdctl/v3
build etcdutl go.etcd.io/etcd/etcdutl/v3
build benchmark go.etcd.io/etcd/v3/tools/benchmark
cd "$work/last"
build etcd-last-release go.etcd.io/etcd/server/v3
if [ "${BUILD_NEXT:-}" = 1 ]; then
  cd "$work/next"
  build etcd-next go.etcd.io/etcd/server/v3
  build etcdctl-next go.etcd.io/etcd/etcdctl/v3
  build etcdutl-next go.etcd.io/etcd/etcdutl/v3
fi
"$out/etcd" --version
