#!/bin/sh
# usage: list-libraries.sh PROGRAM...
# Prints the paths at which the programs look for their loader and their shared libraries, each path once.
# The loader prints `NAME => PATH (ADDRESS)` for libraries, and `PATH (ADDRESS)` for itself. On some systems it
# has an arrow too. Calling it directly is several times faster than calling ldd for each program.
set -eu
loader=$(ldd "$(command -v tar)" | sed -n 's|^[[:space:]]*\(/[^ ]*\) .*|\1|p')
[ -x "$loader" ] || { echo 'ldd does not name the dynamic loader' >&2; exit 1; }
for program; do
  # This fails for scripts and static programs, which need no libraries.
  "$loader" --list "$program" 2>/dev/null || true
done | sed -n 's|^[[:space:]]*\(.*\) (0x[0-9a-f]*)$|\1|p' | sed 's| => |\n|' | grep '^/' | sort -u
