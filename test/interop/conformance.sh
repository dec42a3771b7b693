#!/usr/bin/env bash
# conformance.sh [TEST[/SUBTEST]…]: runs etcd v3.6.5's own black-box tests, tests/common, against dist/shims/etcd with real etcdctl and
# etcdutl.
# Without names, it runs the tests listed in conformance.txt. Needs Go and REAL_ETCD_DIR (see real-etcd/build.sh).
# With CLUSTERCTL_ETCD_VERSION=3.7, it runs the tests of v3.7.4 against the member as 3.7, including those of conformance-3.7.txt. That needs
# the programs of BUILD_NEXT=1.
# The tests have fixed ports, so they run side by side only if TEST_WORKER_WRAPPER gives each a network namespace.
# The last line of the output is: N passed, N failed.
set -uo pipefail
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../.." && pwd)
real=${REAL_ETCD_DIR:?set it to the folder that real-etcd/build.sh filled}
cap=${CONFORMANCE_CAP_SECONDS:-120}
work=$(mktemp -d)
trap 'chmod -R u+w "$work"; rm -rf "$work"' EXIT

release=${CLUSTERCTL_ETCD_VERSION:-3.6}
if [ "$release" = 3.6 ]; then sources=current suffix=; else sources=next suffix=-next; fi
binary=$real/common-e2e$suffix.test
cp -r "$here/real-etcd/$sources" "$work/build"
module=$(cd "$work/build" && GOFLAGS=-mod=mod GOTOOLCHAIN=local go list -m -f '{{.Dir}}' go.etcd.io/etcd/tests/v3 2> /dev/null)
if [ ! -x "$binary" ] || [ ! -d "$module" ]; then
  (cd "$work/build" && GOFLAGS=-mod=mod GOTOOLCHAIN=local go test -c -tags e2e -o "$binary" go.etcd.io/etcd/tests/v3/common) || exit 1
  module=$(cd "$work/build" && GOFLAGS=-mod=mod GOTOOLCHAIN=local go list -m -f '{{.Dir}}' go.etcd.io/etcd/tests/v3)
fi
mkdir -p "$work/bin" "$work/tests"
# The tests give a member only the variables that they set themselves.
printf '#!/bin/sh\nexec %q --etcd-version %q "$@"\n' "$root/dist/shims/etcd" "$release" > "$work/bin/etcd"
chmod +x "$work/bin/etcd"
for tool in etcdctl etcdutl; do ln -s "$real/$tool$suffix" "$work/bin/$tool"; done
cp -r "$module/fixtures" "$work/tests/"
chmod -R u+w "$work/tests"

lists=("$here/conformance.txt")
[ "$release" = 3.6 ] || lists+=("$here/conformance-$release.txt")
if [ $# -gt 0 ]; then tests=("$@"); else mapfile -t tests < <(grep -hv '^#' "${lists[@]}"); fi
# 3.7 tries TLS for peers and for clients in one sub-test.
[ "$release" = 3.6 ] || mapfile -t tests < <(printf '%s\n' "${tests[@]}" | sed -E 's#/Peer(Auto)?TLS$#&_and_Client\1TLS#')

# run_entry INDEX: runs TestName, TestName/SubTest, or TestName/Group of sub-tests.
run_entry() {
  local entry=${tests[$1]} folder=$work/tests/$1 started=$SECONDS failure
  local test=${entry%%/*} log=$folder/log
  mkdir "$folder" && cd "$folder" || return
  ${wrapper:+"$wrapper"} timeout -k 5 $((cap + 10)) "$binary" -bin-dir "$work/bin" -test.run "^${entry//\//\$/^}\$" -test.v -test.timeout "${cap}s" > "$log" 2>&1 < /dev/null
  # A name that matches no sub-test passes at once, so this checks that the sub-test itself has run.
  if grep -aqE -- "^ *--- PASS: $entry[ /]" "$log" && grep -aE -- "^--- PASS: $test " "$log"; then
    echo "$entry" >> "$work/passed"
    record passed "$entry" ",\"name\":\"$test\""
  else
    # The text of an error is on the lines after `Error:`.
    failure=$(grep -aE -A4 -- '(--- FAIL|Error:|Error Trace|panic:)' "$log" | cut -c1-600 | head -40)
    printf '%s\n' "--- FAIL: $entry" "$failure"
    [ -z "${CONFORMANCE_KEEP:-}" ] || cp "$log" "$CONFORMANCE_KEEP/$test.log"
    record failed "$entry" ",\"name\":\"$test\",\"message\":$(node -p 'JSON.stringify(process.argv[1])' -- "$failure")$(retry_problem "$test" "$failure")"
  fi
  record finished "$entry" ",\"seconds\":$((SECONDS - started))"
}

# retry_problem TEST FAILURE: prints the field that forbids a retry, if a test of keys or events got a wrong value.
retry_problem() {
  [[ $1 =~ ^Test(KV|Txn|Watch) && $2 == *'Not equal'* ]] && echo ',"retryProblem":"it may be a lost write or a stale read"'
}

# record STATE ENTRY [FIELDS]: appends a result in the format of .ci/reporter.ts. An entry counts as a test file.
record() {
  echo "{\"state\":\"$1\",\"file\":\"$2\"${3:-}}" >> "${CI_RESULTS:-/dev/null}"
}

wrapper=${TEST_WORKER_WRAPPER:-}
if [ -n "$wrapper" ]; then workers=2; else workers=1; fi
: > "$work/passed"
for entry in "${tests[@]}"; do record queued "$entry"; done
for index in "${!tests[@]}"; do
  [ "$(jobs -rp | wc -l)" -lt $workers ] || wait -n
  NODE_EXTRA_CA_CERTS='' run_entry "$index" &
done
wait
passed=$(($(wc -l < "$work/passed")))
echo "$passed passed, $((${#tests[@]} - passed)) failed"
[ $passed = ${#tests[@]} ]
