import type { Shell } from '../contract.js';
import type { ShellEnvironment } from './session.js';
import { startShell } from './shell.js';

/**
 * Returns the browser terminal's shell. The shell is created on first use, because the Web Worker loads the
 * shell's code lazily.
 */
export function createShell(context: ShellEnvironment): Shell {
  let shell: Shell | undefined;
  const getShell = () => {
    shell ??= startShell(context);
    return shell;
  };
  return {
    run: async (line, io) => getShell().run(line, io),
    complete: async (line, reader) => getShell().complete(line, reader),
  };
}
