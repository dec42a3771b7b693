#!/bin/sh
# Imitates `log stream --style ndjson`, which prints a heading and then only new entries. It ignores the predicate.
[ -z "${MACOS_STANDARD_USER:-}" ] || { echo "log: Must be admin to run 'stream' command" >&2 && exit 64; }
echo "Filtering the log data using \"$5\""
exec tail -n 0 -s 0.05 -f "${0%-stream}"
