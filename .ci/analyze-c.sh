#!/usr/bin/env bash
# Compiles the C helpers with GCC's static analyzer, and fails if the files of a folder use each other in a circle.
set -euo pipefail
objects=$(mktemp -d)
trap 'rm -rf "$objects"' EXIT

# symbols FLAG…: prints "SYMBOL FILE" for the objects in the current folder. The preloaded libraries replace functions of libc.
symbols() { nm --print-file-name --portability "$@" ./*.o | awk '!/tap-retry|landlock-log/ { print $2, $1 }' | sort -k 1b,1; }

for folder in "$PWD"/src/{faults/disk,faults/proxy/tap,run/isolation/routing/sandbox}; do
  cd "$(mktemp -d -p "$objects")"
  for file in "$folder"/*.c; do
    flags=(-std=gnu23 -O2 -Wall -Wextra -Wpedantic -Wshadow -Werror -fanalyzer)
    # GCC 16 takes the struct of a second call of host_of for uninitialized, although each path fills it.
    [[ $file != */tap-addresses.c ]] || flags+=(-Wno-analyzer-use-of-uninitialized-value)
    gcc "${flags[@]}" -c "$file"
  done
  join -o 1.2,2.2 <(symbols --undefined-only) <(symbols --defined-only --extern-only) | tsort > /dev/null
done
