#!/bin/sh
# dist/shims/clusterctl: lets supervised processes call the command that runs them, even if it is not on the PATH of the run.
exec "${0%/*}/../../bin/clusterctl" "$@"
