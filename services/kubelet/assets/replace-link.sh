#!/bin/sh
# usage: replace-link.sh TARGET LINK
# Replaces a symbolic link in one step, so that it always exists.
ln -sfn "$1" "$2.new" && mv -T "$2.new" "$2"
