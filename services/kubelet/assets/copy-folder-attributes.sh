#!/bin/sh
# Gives each folder in TO the owner, mode, time and extended attributes of the folder with the same path in FROM.
#
# usage: copy-folder-attributes.sh FROM TO SCRATCH
# All paths are absolute. SCRATCH is a path for a temporary file.
set -e
from=$1 to=$2 scratch=$3

cd "$from"
find . -type d -print0 |
  tar --create --file="$scratch" --numeric-owner --xattrs --no-recursion --null --files-from=-
cd "$to"
tar --extract --file="$scratch" --numeric-owner --same-permissions --xattrs --xattrs-include='user.*'
rm "$scratch"
