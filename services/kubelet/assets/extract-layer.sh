#!/bin/sh
# Runs the machine's tar with an image as its root directory, so that links in the image can only lead to the
# image's own files. The caller gives this script a mount namespace of its own.
#
# usage: extract-layer.sh ROOT TOOLS MOUNT_POINT COMMAND...
# The folder TOOLS appears at MOUNT_POINT in ROOT.
set -e
root=$1 tools=$2 mount_point=$1$3
shift 3

# For the parent folders that an archive does not list.
umask 022
mount --bind "$tools" "$mount_point"
mount -o bind,remount,ro "$mount_point"
# Not chroot, which fails in some versions of Rust's coreutils.
exec unshare --root="$root" --wd=/ -- "$@"
