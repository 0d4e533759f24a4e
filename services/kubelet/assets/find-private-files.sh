#!/bin/sh
# usage: find-private-files.sh CONFIGURATION
# Prints what other users may not read, as `f` or `d` and the path, each ended by a zero byte.
find "$1" -xdev ! -type l ! -perm -004 -prune \( -type d -exec printf 'd%s\0' {} + -o -exec printf 'f%s\0' {} + \)
exit 0
