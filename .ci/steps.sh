# shellcheck shell=bash
# What .ci/run and .ci/deep share: steps that count their results, and the programs that tests need.
set -uo pipefail
cd "$(dirname "$0")/.."
export CI=true TEST_SWEEPS=full REAL_ETCD_DIR="${REAL_ETCD_DIR:-$HOME/.cache/clusterctl/real-etcd}"
nats_bin=/var/tmp/clusterctl-ci/nats/bin
PATH=$nats_bin:$PATH
reports=$(mktemp -d)
# The processes of `aside` and `beside` by name.
declare -A asides=()
trap clean_up EXIT
failed_gates=0
passed_gates=0
suites=0

# Ends what still runs aside, and removes the reports.
clean_up() {
  local process
  for process in "${asides[@]}"; do
    # shellcheck disable=SC2046 # one argument for each process
    kill "$process" $(pgrep -P "$process") 2> /dev/null
  done
  rm -rf "$reports"
}

# gate NAME COMMAND…: runs a check that has no tests of its own, and counts it as one test.
gate() {
  local name=$1 started=$SECONDS
  shift
  echo "== $name"
  if "$@"; then
    passed_gates=$((passed_gates + 1))
    echo "-- $name: ok ($((SECONDS - started)) s)"
  else
    failed_gates=$((failed_gates + 1))
    echo "-- $name: FAILED ($((SECONDS - started)) s)"
  fi
}

# aside NAME COMMAND…: begins gates that need no quiet machine, with the processor time that everything else leaves. `join NAME` must follow.
aside() {
  beside "$1" yielding "${@:2}"
}

yielding() {
  renice -n 19 "$BASHPID" > /dev/null
  "$@"
}

# beside NAME COMMAND…: begins gates that run at the same time as what follows, and with the same priority. `join NAME` must follow.
beside() {
  local name=$1
  shift
  {
    passed_gates=0 failed_gates=0
    "$@"
    echo "$passed_gates $failed_gates" > "$reports/$name.gates"
  } > "$reports/$name.log" 2>&1 &
  asides[$name]=$!
}

# join NAME: waits for what began aside, shows what it said, and counts its gates. If it has not come to its end, that is a failure.
join() {
  local name=$1 passed failed
  wait "${asides[$name]}"
  unset "asides[$name]"
  cat "$reports/$name.log"
  read -r passed failed < "$reports/$name.gates" || { passed=0 failed=1; }
  passed_gates=$((passed_gates + passed))
  failed_gates=$((failed_gates + failed))
}

# suite NAME MINUTES FILTER COMMAND…: runs vitest on the files that match FILTER, or on all if that is empty, and kills it after MINUTES.
# If only files of flaky-files.txt have failed, they run again, one at a time, up to twice. `tally` judges skips.
suite() {
  local name=$1 minutes=$2 files=$3 title="$1${3:+ $3}" started=$SECONDS results=$reports/$((++suites)).$1.results try status
  shift 3
  echo "== $title"
  for try in 1 2 3; do
    # shellcheck disable=SC2086 # one argument for each file
    CI_RESULTS=$results timeout --kill-after=30 "${minutes}m" "$@" $files --reporter=default --reporter=./.ci/reporter.mjs < /dev/null
    status=$?
    if [ $status = 0 ]; then
      echo "-- $title: ok at try $try ($((SECONDS - started)) s)"
      return
    fi
    if [ $status = 124 ] || [ $status = 137 ]; then
      echo "-- $title: killed; its limit is $minutes minutes"
      break
    fi
    files=$(node .ci/tally.mjs --failed "$results")
    if [ -z "$files" ] || [ $try = 3 ]; then break; fi
    echo "-- $title: failed ($((SECONDS - started)) s); once more: ${files//$'\n'/ }"
    files="--maxWorkers=1 $files"
  done
  failed_gates=$((failed_gates + 1))
  echo "-- $title: FAILED ($((SECONDS - started)) s)"
}

# Builds real etcd 3.6.5 and 3.5.23 from their Go modules, and installs Debian's 3.4.23 and the other programs that tests need.
tools() {
  test/interop/real-etcd/build.sh "$REAL_ETCD_DIR" > "$reports/real-etcd.log" 2>&1 || {
    tail -20 "$reports/real-etcd.log"
    return 1
  }
  # The tests of `clusterctl export` verify and run units with systemd, supervisor and libplist-utils.
  apt etcd-server etcd-client curl tmux systemd supervisor libplist-utils python3 redis-server gcc libc6-dev || return
  # These count syncs, imitate macOS and slim images, and try the completion.
  apt strace procps lsof iproute2 busybox-static zsh fish || return
  # `clusterctl init` is compared with this.
  apt ruby-foreman || return
  # This packs the wheel.
  apt zip || return
  # The client libraries for Python and Java are installed with these.
  python3 -m pip --version > /dev/null 2>&1 || apt python3-pip || return
  { command -v mvn && command -v javac; } > /dev/null || apt maven default-jdk-headless || return
  # Debian's NATS 2.9.10 has no `sync_interval`, and its replicas can diverge after a partition.
  GOBIN=$nats_bin go install github.com/nats-io/nats-server/v2@v2.12.1 || return
  # This module has the histories that Jepsen recorded of etcd.
  go mod download github.com/anishathalye/porcupine@v1.0.3
}

# conda NAME PACKAGE…: installs programs from conda-forge, once, and puts them at the end of the PATH. Some tests run them as another user,
# who cannot read our home folder.
conda() {
  local folder=/var/tmp/clusterctl-ci/$1
  PATH=$PATH:$folder/bin
  [ -d "$folder/bin" ] || micromamba create -y -q -p "$folder" -c conda-forge "${@:2}"
}

# apt PACKAGE…: installs those of Debian's packages that are missing.
apt() {
  # dpkg also knows packages that were removed, as long as their settings are left.
  [ "$(dpkg -s "$@" 2> /dev/null | grep -c '^Status: .* ok installed$')" = $# ] && return
  apt-get update -q > /dev/null && apt-get install -y -q "$@" > /dev/null
}

# Names what has failed, prints the counts, and fails if anything has.
tally() {
  node .ci/tally.mjs "$reports" "$passed_gates" "$failed_gates"
}
