#!/bin/sh
# The only process of a container machine-N. It locks a file for as long as it runs, so that the containers
# that share its network can detect its exit (on-machine.sh).
# usage: machine.sh LOCK_FILE
set -eu
lock=$1

# Each start creates a new lock file, so a slow watcher still sees the old file become unlocked.
exec 9>"$lock.new"
flock 9
readlink /proc/self/ns/net >&9
mv "$lock.new" "$lock"
exec sleep infinity
