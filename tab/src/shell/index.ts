import type { Shell } from '../contract.js';
import type { ShellEnvironment } from './session.js';
import { startShell } from './shell.js';

/** Returns a shell that starts at its first use, because the worker loads its code only then. */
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
