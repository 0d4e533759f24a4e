#!/bin/sh
# Runs a command until the other end of descriptor 4 is closed, which also happens when the parent is killed.
# usage: way-out.sh COMMAND...
"$@" 4<&- &
child=$!
{
  read -r _
  kill "$child"
} <&4 >/dev/null 2>&1 3>&- &
guard=$!
wait "$child"
code=$?
kill "$guard"
exit "$code"
