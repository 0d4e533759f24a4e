import { fileURLToPath } from 'node:url';

const shimScriptPath = fileURLToPath(new URL('../../../assets/shim.sh', import.meta.url));

/**
 * Returns the command that runs a container's `command` under a shim (assets/shim.sh). The shim is a parent
 * process that outlives the kubelet and writes the container's exit code to the file `exit` in `directory`.
 * `input` is the named pipe for stdin, or '' for none. `logWriter` is the log writer's control pipe.
 */
export function shimCommand(
  files: { readonly directory: string; readonly input: string; readonly logWriter: string },
  command: readonly string[],
): { readonly command: string; readonly args: string[] } {
  const { directory, input, logWriter } = files;
  return { command: '/bin/sh', args: [shimScriptPath, `${directory}/exit`, input, logWriter, ...command] };
}
