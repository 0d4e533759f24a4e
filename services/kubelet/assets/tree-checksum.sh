#!/bin/sh
# usage: tree-checksum.sh FOLDER
# Prints a checksum of all names, contents, owners, modes, times, links and extended attributes in FOLDER.
set -eu
cd "$1"
{
  tar --create --file=- --blocking-factor=128 --sort=name --numeric-owner --format=posix \
    --xattrs --xattrs-include=security.capability --xattrs-include='user.*' --xattrs-include='trusted.overlay.*' \
    --pax-option=exthdr.name=header,delete=atime,delete=ctime . ||
    # tar exits with 1 if another run links a file meanwhile. The shell ignores failures within a pipeline.
    [ $? = 1 ] || kill $$
} | cksum
