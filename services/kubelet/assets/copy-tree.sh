#!/bin/sh
# usage: copy-tree.sh FROM TO
# Copies an unpacked image to an empty folder on another file system. tree-checksum.sh detects an incomplete copy.
set -eu
cd "$1"
tar --create --file=- --blocking-factor=128 --numeric-owner --xattrs . | {
  cd "$2"
  tar --extract --file=- --blocking-factor=128 --numeric-owner --same-permissions --delay-directory-restore \
    --xattrs --xattrs-include=security.capability --xattrs-include='user.*'
}
