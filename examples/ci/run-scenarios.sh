#!/bin/sh
# Runs chaos scenarios in CI, and keeps the evidence. Exits as `clusterctl chaos run` does: 0 passed, 1 failed, 2 a scenario is wrong,
# 3 something could not be found out.
#
#   run-scenarios.sh FILE…
#
# CLUSTERCTL       the program (default: clusterctl)
# CHAOS_EVIDENCE   the folder that gets the evidence (default: chaos-evidence); its junit.xml has the results of all scenarios
# CHAOS_FLAGS      more flags for `clusterctl chaos run`, such as `--repeat 3`
# CHAOS_DATA       true also keeps the data directories of a failed scenario, which are raw and may hold secrets
# CHAOS_EXPLORE    a time such as 10m: `clusterctl chaos explore` searches so long instead, and writes its scenarios into the evidence
# On GitHub, the summaries of this run go to the page of the job. SIGTERM and SIGINT are passed on, so a cancelled job ends with its report.
set -u
evidence=${CHAOS_EVIDENCE:-chaos-evidence}
mkdir -p "$evidence" || exit

if [ -n "${CHAOS_EXPLORE:-}" ]; then
  set -- explore "$@" --for "$CHAOS_EXPLORE" --out "$evidence/found"
elif [ "${CHAOS_DATA:-}" = true ]; then
  set -- run "$@"
else
  set -- run "$@" --discard-data
fi

# The evidence may have summaries of an earlier run, which are older than this file.
started=$(mktemp) || exit
trap 'rm -f "$started"' EXIT

# GitHub would take a line of a process's log for a workflow command, if it starts with :: or contains ##[.
token=
if [ "${GITHUB_ACTIONS:-}" = true ]; then
  token=$(od -An -N16 -tx1 /dev/urandom | tr -d ' \n')
  # The runner does not keep the order between two streams.
  exec 2>&1
  echo "::stop-commands::$token"
fi

# A shell runs no trap while a command is in the foreground.
# shellcheck disable=SC2086 # the flags are several words
"${CLUSTERCTL:-clusterctl}" chaos "$@" --report "$evidence" --junit "$evidence/junit.xml" ${CHAOS_FLAGS:-} &
pid=$!
trap 'interrupted=1; kill -TERM "$pid" 2> /dev/null' TERM
trap 'interrupted=1; kill -INT "$pid" 2> /dev/null' INT
# A signal ends `wait` early.
interrupted=1
while [ -n "$interrupted" ]; do
  interrupted=
  wait "$pid"
  code=$?
done
if [ -n "$token" ]; then printf '\n::%s::\n' "$token"; fi

if [ -n "${GITHUB_STEP_SUMMARY:-}" ]; then
  # One scenario has its evidence in the folder itself, and several have folders of their own.
  for summary in "$evidence/summary.md" "$evidence"/*/summary.md; do
    case $summary in /*) ;; *) summary=./$summary ;; esac
    if [ -f "$summary" ] && [ -n "$(find "$summary" -newer "$started")" ]; then cat "$summary" && echo; fi
    # The summary of a search stands for all its runs.
    if [ "$1" = explore ]; then break; fi
  done >> "$GITHUB_STEP_SUMMARY"
fi
exit "$code"
