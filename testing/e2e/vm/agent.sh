#!/usr/bin/env bash
# Runs each script /shared/ID.USER.job in a login session of USER, and writes ID.USER.out and ID.USER.code (guest.ts).
shopt -s nullglob
cd /shared || exit
login=(ssh -q -o StrictHostKeyChecking=accept-new -o ControlMaster=auto -o ControlPersist=yes -o ControlPath=/run/ssh-%r)
while sleep 0.1; do
  for job in *.job; do
    name=${job%.job}
    mv "$job" "$name.sh"
    {
      "${login[@]}" "${name#*.}@localhost" "$(<"$name.sh")" </dev/null >"$name.out" 2>&1
      echo $? >"$name.code"
    } &
  done
done
