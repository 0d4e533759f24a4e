#!/bin/sh
# Creates three empty pipes and holds them until the input ends. Prints three lines, each with the path of one
# pipe in /proc, through which both of its ends can be opened.
#
# A pipeline is the only way to get pipes from every shell: bash may keep a here-document in a file.

hold() {
  exec 5<&0
  # $$ is the pid of the main shell, also in a pipeline.
  read -r pid _ </proc/self/stat || exit
  echo "/proc/$pid/fd/5" >&4
  read -r _ <&3
}

exec 3<&0 4>&1
: | hold | hold | hold
