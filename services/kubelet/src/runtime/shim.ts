import { fileURLToPath } from 'node:url';

const shimScriptPath = fileURLToPath(new URL('../../../assets/shim.sh', import.meta.url));

/**
 * Returns the command that runs a container's `command` under a shim (assets/shim.sh). The shim is a parent
 * process that outlives the kubelet and writes the container's exit code to the file `exit` in `directory`.
 * `stdinPipe` is the named pipe for stdin, or '' for none. `logWriterPipe` is the log writer's control pipe.
 */
export function shimCommand(
  files: { readonly directory: string; readonly stdinPipe: string; readonly logWriterPipe: string },
  command: readonly string[],
): { readonly command: string; readonly args: string[] } {
  const { directory, stdinPipe, logWriterPipe } = files;
  return {
    command: '/bin/sh',
    args: [shimScriptPath, `${directory}/exit`, stdinPipe, logWriterPipe, ...command],
  };
}
