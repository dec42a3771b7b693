# shellcheck shell=bash
# Runs the steps of .ci/run and .ci/deep. A script lists their names in `steps`, defines `step_NAME` for each, orders them in the function
# `schedule`, and calls `main`. A step consists of gates and suites. `budget` may name a file for budget.mjs.
set -uo pipefail
cd "$(dirname "$0")/.." || exit
export CI=true TEST_SWEEPS=full
state=$PWD/tmp/ci/$(basename "$0")
# The logs and results of the last run.
reports=$state/reports
# A file for each step that has not passed since it was last selected.
failed=$state/failed
# The prefix of a suite's command that gives each worker a network namespace.
isolated=(env "TEST_WORKER_WRAPPER=$PWD/test/support/runner/in-namespace.sh")
# See leave_out_unchanged.
left_out=()

main() {
  select_steps "$@"
  mkdir -p "$failed"
  exec {lock}> "$state/../lock"
  flock -n "$lock" || { echo "$0: another run is using this checkout: wait for it, or use another checkout" >&2 && exit 2; }
  rm -rf "$reports" && mkdir "$reports"
  local name
  [ "$mode" = failed ] || for name in "${selected[@]}"; do : > "$failed/$name"; done
  trap 'kill_descendants $$; exit 130' INT TERM HUP
  # Bash handles a signal at once only during `wait`.
  timed total run_selected < /dev/null {lock}>&- &
  wait
  # A selected step that never started is a failure too.
  printf '%s\n' "${selected[@]}" >> "$reports/steps"
  echo "== summary (logs: ${reports#"$PWD"/}; to repeat failures: $0 --failed)"
  [ ! -s "$reports/left-out" ] || echo "Left out, because their inputs have not changed: $(wc -l < "$reports/left-out") steps and test files (${reports#"$PWD"/}/left-out)"
  node .ci/tally.mjs summary "$reports" "$failed" "${budget:-}"
}

# Sets `selected`, and `mode` to changed, all, named or failed. Exits with 2 for an unknown step.
select_steps() {
  local name usage="usage: $0 [STEP… | --all | --failed | --list]"
  case "$*" in
    '') mode=changed selected=("${steps[@]}") ;;
    --all) mode=all selected=("${steps[@]}") ;;
    --list) printf '%s\n' "${steps[@]}" && exit ;;
    -h | --help) echo "$usage" && exit ;;
    --failed)
      [ -d "$failed" ] || { echo "$0: --failed needs an earlier run in this checkout" >&2 && exit 2; }
      mode=failed selected=()
      for name in install tools "${steps[@]}"; do
        [ -e "$failed/$name" ] || continue
        selected+=("$name")
        # If a failed file has been renamed, its whole step runs.
        grep '\.test\.' "$failed/$name" | xargs -r ls > /dev/null 2>&1 || : > "$failed/$name"
      done
      [ ${#selected[@]} -gt 0 ] || { echo "$0: no step has failed" && exit; }
      ;;
    *)
      mode=named selected=("$@")
      for name; do
        includes "$name" "${steps[@]}" && continue
        printf '%s\n' "$0: \"$name\" is not a step. The steps are: ${steps[*]}" "$usage" >&2
        exit 2
      done
      ;;
  esac
}

# includes WORD LIST…
includes() {
  local word
  for word in "${@:2}"; do [ "$word" != "$1" ] || return 0; done
  return 1
}

# is_selected STEP…: succeeds if any of these steps is selected.
is_selected() {
  local name
  for name; do includes "$name" "${selected[@]}" && return; done
}

run_selected() {
  run_step install
  ! has_failure "$reports/install.results" || return
  schedule
  wait
  timed retries retry_failed_files
}

step_install() {
  ! includes "$mode" changed all || gate 'npm ci' npm ci --no-audit --no-fund --silent
  gate build node scripts/ensure-built.mjs
}

# leave_out_unchanged BASE: sets `left_out` to the steps and test files of suite-inputs.txt that have the same inputs as in the commit
# BASE, and prints them. Only a run without arguments leaves anything out.
leave_out_unchanged() {
  [ "$mode" = changed ] || return 0
  node .ci/unchanged-suites.mjs "$1" > "$reports/left-out" || echo "select | cannot compare with $1, so everything runs"
  mapfile -t left_out < "$reports/left-out"
  sed "s/^/select | left out, unchanged since ${1:0:8}: /" "$reports/left-out"
}

# run STEP…: runs those of the steps that are selected, one after the other.
run() {
  local name
  for name; do ! is_selected "$name" || run_step "$name"; done
}

# run_when_idle STEP…: the same, at the lowest priority. Where Linux shares the CPU between sessions, these steps together get one share.
run_when_idle() (
  renice -n 19 "$BASHPID" > /dev/null
  run "$@"
)

# Steps overlap, so each line of output starts with the name of its step.
run_step() {
  local step=$1 suites=0
  echo "$step" >> "$reports/steps"
  local body=step_$step
  ! includes "$step" "${left_out[@]}" || body=true
  timed "$step" "$body" 2>&1 | tee "$reports/$step.log" | sed -u "s/^/$step | /"
}

# timed NAME COMMAND…: records the elapsed, user and system seconds of a command, unless it exits the shell or is killed.
timed() (
  TIMEFORMAT='%0R %0U %0S'
  { time "${@:2}" 2>&1; } 2> "$reports/$1.timing"
  mv "$reports/$1.timing" "$reports/$1.time"
)

# gate NAME COMMAND…: runs a check that has no tests of its own, and counts it as one test. A gate is never retried.
gate() {
  local result=passed
  echo "== $1"
  "${@:2}" || result=failed
  echo "-- $1: $result"
  record "$result" "$1" >> "$reports/$step.results"
}

# suite MINUTES FILTERS COMMAND…: runs the test files that match FILTERS, or all if that is empty, and kills the command after MINUTES.
# The command takes filters as its last arguments, and writes to CI_RESULTS as reporter.ts does.
suite() {
  local filters=$2 results=$reports/$step.$((++suites)).results
  if [ -s "$failed/$step" ]; then
    filters=$(grep -F "${filters// /$'\n'}" "$failed/$step") || return 0
  fi
  printf '%s\0' timeout --kill-after=30 "${1}m" "${@:3}" > "$results.command"
  # shellcheck disable=SC2086 # one argument for each filter
  run_suite "$results" $filters
}

# run_suite RESULTS FILTER…: runs a suite's command, and appends to its results.
run_suite() {
  local command status=0 current=$1.current
  mapfile -d '' command < "$1.command"
  : > "$current"
  CI_RESULTS=$current "${command[@]}" "${@:2}" || status=$?
  if [ ! -s "$current" ]; then
    record failed "the suite exited with $status, and ran no test" >> "$current"
  elif [ $status != 0 ] && ! { [ $status = 1 ] && has_failure "$current"; }; then
    record failed "the suite exited with $status" >> "$current"
  fi
  cat "$current" >> "$1" && rm "$current"
}

# Runs each failed file once more, while nothing else runs. retry-rule.ts has the exceptions.
retry_failed_files() {
  local results file step
  for results in "$reports"/*.results; do
    has_failure "$results" || continue
    step=${results##*/} && step=${step%%.*}
    for file in $(node .ci/tally.mjs retries "$results"); do
      echo "== retry $file"
      run_suite "$results" "$file" 2>&1 | tee -a "$reports/retries.log"
    done
  done
}

record() {
  echo "{\"state\":\"$1\",\"file\":\"\",\"name\":\"$step: $2\"}"
}

has_failure() {
  grep -qs '^{"state":"failed"' "$1"
}

# `timeout` and the tests start process groups of their own. A parent is signalled first, so that it starts no further step.
kill_descendants() {
  # shellcheck disable=SC2046 # one argument for each process
  kill $(descendants "$1") 2> /dev/null
}

descendants() {
  local child
  for child in $(cat /proc/"$1"/task/*/children 2> /dev/null); do
    [ "$child" = "$BASHPID" ] || { echo "$child" && descendants "$child"; }
  done
}
