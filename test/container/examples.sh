#!/usr/bin/env bash
# examples.sh PART…: runs some of the functions `helpers`, `clusters` and `search` in a root of make-root.sh. Stops at the first failure.
set -euo pipefail
cd "$(mktemp -d -p /project)"
chmod 755 .
export CLUSTERCTL_TAP=on
guide=/project/node_modules/clusterctl/docs/guides/testing.md

# expect CODE PATTERN COMMAND…: requires an exit code, and a line of output that matches.
expect() {
  local started=$SECONDS code=0 log
  log=$(mktemp)
  "${@:3}" > "$log" 2>&1 || code=$?
  if [ $code = "$1" ] && grep -Eq "$2" "$log"; then
    echo "ok ($((SECONDS - started)) s): ${*:3}"
  else
    tail -60 "$log"
    echo "FAILED: ${*:3} exited with $code; expected $1 and /$2/"
    exit 1
  fi
}

# A scenario for each helper, without a compiler.
helpers() {
  expect 127 'not found' sh -c cc
  clusterctl check --platform | tee platform.txt
  expect 0 '^2$' grep -Ec '^(dropped packets|terminals): available' platform.txt
  cp ../scenarios/* .
  expect 0 passed clusterctl chaos run cut.yaml
  expect 0 passed clusterctl chaos run power-failure.yaml
}

# The README's election, and a guide's test.
clusters() {
  clusterctl start --members 3 --detach
  expect 0 killed clusterctl fault kill leader
  clusterctl wait --for new-leader
  expect 0 'leads in term .* in place of' clusterctl timeline
  clusterctl stop
  sed '1,/^\/\/ leader.test.mjs/d; /^```/,$d' "$guide" > leader.test.mjs
  expect 0 'another member takes over' node --test leader.test.mjs
}

# The search of an example.
search() {
  clusterctl chaos init --from tickets
  cd tickets
  expect 1 'lost update when the holder of a lock stalls' clusterctl chaos explore explore.yaml
  expect 1 failed clusterctl chaos run found
  expect 0 passed env APP=fixed clusterctl chaos run found
}

for part in "${@:?name a part}"; do ("$part"); done
