#!/usr/bin/env bash
# newcomer.sh [FILTER…]: runs plain `npm test` as an ordinary user, in a copy of the checkout whose path has a space.
# The copy has node_modules, but no build. Needs root.
set -euo pipefail
home=$(mktemp -d)
results=$home/results
trap '[ ! -e "$results" ] || cat "$results" >> "$CI_RESULTS"; rm -rf "$home"' EXIT
mkdir "$home/my project"
{ git ls-files -z --cached --others --exclude-standard && printf 'node_modules\0'; } |
  tar --create --null --ignore-failed-read --exclude='node_modules/.experimental-vitest-cache' --files-from=- | tar --extract --directory="$home/my project"
# `npm test` installs the packages again if the lockfile is newer than this file.
touch "$home/my project/node_modules/.package-lock.json"
chown -R nobody: "$home"
cd "$home/my project"
node_folder=$(dirname "$(command -v node)")
# A filter that contains `test/` would add the slow tests.
setpriv --reuid=nobody --regid=nogroup --clear-groups \
  env -i HOME="$home" PATH="$node_folder:/usr/bin:/bin" LANG=C.UTF-8 ${CI_RESULTS:+CI_RESULTS="$results"} npm test -- "${@#test/}"
