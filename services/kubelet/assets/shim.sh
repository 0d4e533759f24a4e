#!/bin/sh
# usage: shim.sh EXIT-FILE INPUT-PIPE|'' LOG-WRITER-PIPE COMMAND...
#
# The shim stands between the kubelet and a container's command, in a session of its own. It forwards SIGTERM
# to the command only (as a runtime signals process 1), writes the exit code to a file even if no kubelet
# runs, and kills the processes that the command left behind.
#
# In the process runtime the environment belongs to the command. So the shim finds its tools without the
# command's PATH, and its variables have a prefix.
shim_exit=$1 shim_input=$2 shim_writer=$3
shift 3
shim_dir=${shim_exit%/*}
shim_path=/usr/local/bin:/usr/bin:/bin
shim_child='' shim_ending=''

# Sets shim_stack to the address of a process's stack (field 28 of proc(5)'s stat).
shim_start() {
  { IFS= read -r shim_line <"/proc/$1/stat"; } 2>/dev/null || return 1
  # shellcheck disable=SC2086 # The fields are numbers.
  set -- ${shim_line##*) }
  shim_stack=${26}
}

# A shell that was forked for the command would lose the signal. Until it executes the command, it has the
# same stack as the shim. A command at a terminal is a child of `script`; its pid is in the file `tty`.
shim_forward() {
  shim_ending=yes shim_signal=yes
  [ -n "$shim_child" ] || return 0
  shim_start $$
  shim_own=$shim_stack shim_looks=0
  while [ "$shim_looks" -lt 500 ] && shim_start "$shim_child" && [ "$shim_stack" = "$shim_own" ]; do
    PATH=$shim_path sleep 0.01
    shim_looks=$((shim_looks + 1))
  done
  shim_to=$shim_child
  if [ -s "$shim_dir/tty" ]; then
    read -r shim_to <"$shim_dir/tty"
    shim_to=${shim_to%% *}
  fi
  kill -TERM "$shim_to" 2>/dev/null
}
trap shim_forward TERM
trap 'shim_signal=yes; exec 9>&-' USR1

# By this record (src/runtime/recorded-process.ts), a restarted kubelet finds a container that the previous one did
# not record.
if [ -r /proc/self/stat ]; then
  IFS= read -r shim_stat </proc/self/stat
  IFS= read -r shim_boot </proc/sys/kernel/random/boot_id
  printf '%s %s' "$shim_stat" "$shim_boot" >"$shim_dir/shim"
fi

# The outputs are named pipes, opened for reading and writing, so the container can run without a reader.
# Other users may write to them, because a container may change its user and then open /dev/stdout.
PATH=$shim_path mkfifo -m 622 "$shim_dir/stdout" "$shim_dir/stderr"
exec 1<>"$shim_dir/stdout" 2<>"$shim_dir/stderr"
: >"$shim_dir/piped"
printf '%s\n' "$shim_dir" >"$shim_writer" &

# The shim holds the input open, so that it does not end when a client detaches. SIGUSR1 (stdinOnce) closes it.
if [ -n "$shim_input" ]; then
  exec 9<>"$shim_input"
  "$@" <"$shim_input" 9>&- &
else
  "$@" &
fi
shim_child=$!
exec 3>&-
[ -z "$shim_ending" ] || shim_forward

# `wait` also returns when a signal arrives, even if the command ends at the same time. So it is called again
# after each signal, and returns 127 if the exit code was already known.
shim_code=
while :; do
  shim_signal=
  wait "$shim_child" 2>/dev/null
  shim_now=$?
  [ "$shim_now" = 127 ] && [ -n "$shim_code" ] || shim_code=$shim_now
  [ -n "$shim_signal" ] || break
done

# The shim must not end before the log writer (src/log/writer.adapter.ts) has opened the outputs. Opening a
# named pipe for writing blocks until there is a reader, which also covers a restart of the log writer.
[ ! -p "$shim_writer" ] || : >"$shim_writer"
shim_looks=0
while [ ! -d "$shim_dir/log" ] && [ "$shim_looks" -lt 100 ]; do
  PATH=$shim_path sleep 0.05
  shim_looks=$((shim_looks + 1))
done
printf '%s' "$shim_code" >"$shim_exit.tmp" || kill -KILL 0
# A shell cannot read its children's memory peak. This plan records the peak (src/runtime/exit-usage.adapter.ts),
# and then does the same as the last two lines.
trap '' TERM USR1
[ ! -f "$shim_dir/exit.plan" ] || exec "$shim_dir/launcher" "$shim_dir/exit.plan"
PATH=$shim_path mv -f "$shim_exit.tmp" "$shim_exit"
kill -KILL 0
