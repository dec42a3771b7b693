# shellcheck shell=sh
# Becomes the Node that runs clusterctl, with the arguments "$@". The PATH stays as it is, so the project keeps its own Node.
# bin/clusterctl and the shims source this file, after they have set shim_dist to its folder. Other programs run `sh node.sh --caller=PATH ARGUMENT…`.
# That is their own executable, which is no candidate: Bun and Deno put links to themselves on the PATH, under the name `node`.
# It has a prefix, because Deno inserts `run` after an argument that is its own path.
if [ "${0##*/}" = node.sh ]; then
  shim_dist=${0%/*} shim_caller=${1#--caller=}
  shift
fi

# NODE_OPTIONS is for the user's processes. src/base/launch/node.ts restores it.
[ -z "${NODE_OPTIONS+set}" ] || export CLUSTERCTL_SAVED_NODE_OPTIONS="$NODE_OPTIONS"
unset NODE_OPTIONS

# Sets shim_node to $1, if that is Node 26 or newer.
shim_try() {
  [ -f "$1" ] && [ -x "$1" ] && ! [ "$1" -ef "${shim_caller-}" ] || return 1
  shim_node=$1
  # The build has recorded its Node, which saves a process in the usual case.
  if [ "$1" -ef "$shim_builder" ] && ! [ "$1" -nt "$shim_dist/node-path" ]; then return 0; fi
  shim_version=$("$1" --version 2> /dev/null < /dev/null)
  case $shim_version in v2[6-9].* | v[3-9][0-9].* | v[1-9][0-9][0-9].*) return 0 ;; esac
  shim_found="${shim_found:+$shim_found, }$1 is ${shim_version:-broken}"
  return 1
}

# Tries the next `node` in shim_path. Returns 2 if there is none.
shim_try_next() {
  while [ -n "$shim_path" ]; do
    shim_next=${shim_path%%:*} shim_path=${shim_path#*:}
    shim_next=${shim_next:-.}/node
    [ -f "$shim_next" ] && [ -x "$shim_next" ] || continue
    shim_try "$shim_next"
    return
  done
  return 2
}

shim_find() {
  # A supervisor names its own Node, so the version is left to src/base/launch/main.ts.
  shim_node=${CLUSTERCTL_NODE-}
  if [ -f "$shim_node" ] && [ -x "$shim_node" ]; then return 0; fi
  [ -z "$shim_node" ] || echo "${shim_program-clusterctl}: warning: CLUSTERCTL_NODE is ignored, because $shim_node is not an executable file" >&2
  shim_builder='' shim_found='' shim_path=$PATH:
  [ ! -r "$shim_dist/node-path" ] || IFS= read -r shim_builder < "$shim_dist/node-path"
  shim_try_next && return
  shim_try "$shim_builder" && return
  # `npm install -g` puts the package into the installation of its Node.
  case $shim_dist in */lib/node_modules/clusterctl/*) shim_try "${shim_dist%/lib/node_modules/clusterctl/*}/bin/node" && return ;; esac
  while [ -n "$shim_path" ]; do shim_try_next && return; done
  return 1
}

if ! shim_find; then
  echo "${shim_program-clusterctl}: needs Node 26 or newer, but ${shim_found:-none was found}
Set CLUSTERCTL_NODE to the path of such a Node, or add its folder to the end of the PATH: your processes keep their own Node.
The downloads of clusterctl need no Node: see docs/guides/installing.md" >&2
  exit 1
fi

# Unless the user asks for the debugger, it gets an address on which it cannot listen: see src/base/launch/debugger.ts.
case "${CLUSTERCTL_NODE_OPTIONS-} " in
  *--inspect[!-]* | *--inspect-[!p]* | *--inspect-publish*) ;;
  *) set -- '--inspect-port=[ff00::]:0' "$@" ;;
esac
set -f
# shellcheck disable=SC2086 # a list of flags
exec "$shim_node" ${CLUSTERCTL_NODE_OPTIONS-} "$@"
