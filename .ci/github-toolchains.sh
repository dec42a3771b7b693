#!/usr/bin/env bash
# Puts Python and GCC from conda-forge on the PATH of a GitHub job that runs in Debian 12. The builds of actions/setup-python need a
# newer glibc, and Debian's GCC does not know C23.
set -euo pipefail
source "$(dirname "$0")/tools.sh"

conda client-python "python=$(< test/interop/clients/python/.python-version)" pip
conda newest-python python=3.15 pip
conda gcc gcc=16
# A later line comes earlier on the PATH.
printf '%s\n' "$programs"/{gcc,client-python,newest-python}/bin >> "$GITHUB_PATH"
