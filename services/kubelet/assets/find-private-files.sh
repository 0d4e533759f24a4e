#!/bin/sh
# usage: find-private-files.sh CONFIGURATION PROGRAMS...
# Prints what other users may not read, as `f` or `d` and the path, each ended by a zero byte: files and
# folders in CONFIGURATION, but only folders in PROGRAMS, because each path is one more mount in every container.
find "$1" -xdev ! -type l ! -perm -004 -prune \( -type d -exec printf 'd%s\0' {} + -o -exec printf 'f%s\0' {} + \)
shift
for folder; do
  [ ! -d "$folder" ] || find "$folder" -xdev -type d ! -perm -001 -prune -exec printf 'd%s\0' {} +
done
exit 0
