import { fileURLToPath } from 'node:url';

const script = fileURLToPath(new URL('../../../assets/shim.sh', import.meta.url));

/**
 * Returns the command that runs a container's `command` under a shim (assets/shim.sh). The shim writes `exit`
 * in the container's folder. `input` is a named pipe or '', and `logWriter` is LogWriterProcess.control.
 */
export function shimCommand(
  files: { readonly directory: string; readonly input: string; readonly logWriter: string },
  command: readonly string[],
): { readonly command: string; readonly args: string[] } {
  const { directory, input, logWriter } = files;
  return { command: '/bin/sh', args: [script, `${directory}/exit`, input, logWriter, ...command] };
}
