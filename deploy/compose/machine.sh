#!/bin/sh
# The only process of a container machine-N. It locks a file for as long as it runs, so that the containers
# that share its network can detect its exit (on-machine.sh).
# usage: machine.sh LOCK_FILE [ADDRESS]
set -eu
lock=$1
name=${lock##*/}
alive=${lock%/*}/alive

# Components on other machines detect the exit by this FIFO (packages/component/src/machine-watch.adapter.ts).
mkdir -p "$alive"
rm -f "$alive/$name.new"
mkfifo "$alive/$name.new"
exec 8<>"$alive/$name.new"
mv "$alive/$name.new" "$alive/$name"
[ $# -lt 2 ] || [ -L "$alive/$2" ] || ln -s "$name" "$alive/$2"

# Each start creates a new lock file, so a slow watcher still sees the old file become unlocked.
exec 9>"$lock.new"
flock 9
readlink /proc/self/ns/net >&9
mv "$lock.new" "$lock"
exec sleep infinity
