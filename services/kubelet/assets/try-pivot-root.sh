#!/bin/sh
# Prints `refused` if this process may not call pivot_root(2), which Docker's seccomp filter forbids whatever the
# capabilities. Changes nothing: where the call is allowed, it fails because /dev/null is not a folder.
case $(pivot_root /dev/null /dev/null 2>&1) in
*'Operation not permitted'*) echo refused ;;
esac
