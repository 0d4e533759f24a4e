/**
 * The files through which a container's monitor (the equivalent of containerd's shim) communicates with the
 * OCI runtime and the kubelet. They are in the monitor's working directory.
 */
export const monitorFiles = {
  /** The runtime writes the pid of the process that it started. */
  pid: 'pid',
  /** The runtime and the monitor append why the process did not start: lines of text or of JSON. */
  error: 'error',
  /** The socket to which the runtime sends the process's terminal. */
  console: 'console',
  /** The monitor's record of the process: its /proc/PID/stat, then the machine's boot id. */
  record: 'init',
  /** The monitor writes `ok` when the process runs. */
  state: 'state',
  /** A named pipe. Each `struct winsize` that is written to it becomes the size of the terminal. */
  resize: 'resize',
} as const;
