#!/bin/sh
# usage: find-private-files.sh SKIPPED_FOLDER PATH...
# Prints what other users may not read or enter, as `f` or `d` and the path, each ended by a zero byte, and then `end`.
skipped=$1
shift
# find also fails for files that vanish or that the kubelet cannot reach. Containers cannot read those either.
find "$@" -xdev -path "$skipped" -prune -o ! -type l \( ! -perm -004 -o -type d ! -perm -001 \) -prune \
  \( -type d -exec printf 'd%s\0' {} + -o -exec printf 'f%s\0' {} + \)
printf end
