#!/bin/sh
# The bundled etcd, etcdctl and etcdutl under their usual names: finds its own file through any symlinks, then becomes node, which runs the
# program of that name. The variables have a prefix, because a shell passes on its changes to those that the caller has exported.
shim_file=$0
while [ -L "$shim_file" ]; do
  shim_link=$(PATH=$PATH:/usr/bin:/bin readlink "$shim_file")
  case $shim_link in
    /*) shim_file=$shim_link ;;
    *) shim_file=${shim_file%/*}/$shim_link ;;
  esac
done
case $shim_file in
  */*) shim_folder=${shim_file%/*} ;;
  *) shim_folder=. ;;
esac
shim_program=${shim_file##*/}

# Node would read these certificates at every start, which takes longer than all else. Programs in Go do not know the variable, but those
# that they start may.
[ -z "${NODE_EXTRA_CA_CERTS+set}" ] || export CLUSTERCTL_NODE_EXTRA_CA_CERTS="$NODE_EXTRA_CA_CERTS"
unset NODE_EXTRA_CA_CERTS

# Node forgets which signals were ignored, so src/base/launch/signals.ts is told. Without /proc, a child tries whether it survives SIGHUP.
if [ -r /proc/self/status ]; then
  while read -r shim_field shim_mask && [ "$shim_field" != SigIgn: ]; do :; done < /proc/self/status
  # Go ignores the real-time signals. Node cannot, but leaves them as they are. The commands that etcdctl runs would inherit that.
  [ "$shim_program" = etcdctl ] ||
    trap '' 35 36 37 38 39 40 41 42 43 44 45 46 47 48 49 50 51 52 53 54 55 56 57 58 59 60 61 62 63 64 2> /dev/null
else
  /bin/sh -c 'trap "exit 0" HUP; kill -HUP $$; exit 1'
  shim_mask=$?
fi
export CLUSTERCTL_IGNORED_SIGNALS="$shim_mask"

shim_dist=$(CDPATH='' cd -P -- "$shim_folder/.." && pwd)
set -- "$shim_dist/$shim_program.js" "$@"
. "$shim_dist/node.sh"
