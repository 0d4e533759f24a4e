import { findProgramIn } from './find-program.js';
import type { Disk } from './world.js';

/**
 * Returns the path of `script` for terminalCommand. It searches the system folders first, then `path`, which
 * is the PATH of the command to run. Rejects with an error that names the package if it is missing.
 */
export async function findScriptUtility(disk: Pick<Disk, 'exists'>, path = ''): Promise<string> {
  const absoluteFolders = path.split(':').filter((folder) => folder.startsWith('/'));
  const scriptPath = await findProgramIn(
    disk,
    ['/usr/local/bin', '/usr/bin', '/bin', ...absoluteFolders],
    'script',
  );
  if (scriptPath !== undefined) return scriptPath;
  throw new Error(
    'a terminal needs the program script on the node (Debian, Ubuntu: bsdutils; Fedora: util-linux-script)',
  );
}

/**
 * Returns a command line that runs `argv` in a terminal of its own. util-linux's `script` creates the pty, so
 * that no native module has to be compiled for each version of Node.js. `script` copies its own stdin and
 * stdout to and from the terminal byte by byte, and exits with the command's exit code. Before the command
 * starts, one line `PID TERMINAL` is written to `report` (a path, or an open descriptor); signals and
 * `resizeCommand` need it.
 */
export function terminalCommand(
  argv: readonly string[],
  options: { readonly report: string | number; readonly shell: string | undefined; readonly script?: string },
): readonly string[] {
  const restoreShell =
    options.shell === undefined ? 'unset SHELL' : `export SHELL=${quoteForShell(options.shell)}`;
  const reportsToDescriptor = typeof options.report === 'number';
  const reportTarget = reportsToDescriptor ? `&${options.report}` : quoteForShell(options.report);
  const closeDescriptor = reportsToDescriptor ? `exec ${options.report}>&-; ` : '';
  const shellLine = `echo "$$ $(command -p tty)" >${reportTarget}; ${closeDescriptor}${restoreShell}; exec ${argv.map(quoteForShell).join(' ')}`;
  // `script` runs the line with $SHELL, so that must be a POSIX shell, whatever
  // SHELL the command itself gets.
  const { script = 'script' } = options;
  return [
    '/usr/bin/env',
    'SHELL=/bin/sh',
    script,
    '-q',
    '-e',
    '-f',
    '-E',
    'always',
    '-c',
    shellLine,
    '/dev/null',
  ];
}

/**
 * Returns the command line that resizes a terminal. The kernel then sends SIGWINCH to the terminal's
 * foreground processes.
 */
export function resizeCommand(
  terminal: string,
  size: { readonly columns: number; readonly rows: number },
): readonly string[] {
  return ['stty', '-F', terminal, 'rows', String(size.rows), 'cols', String(size.columns)];
}

/** Parses the report of terminalCommand; undefined while it is incomplete. */
export function parseTerminalReport(
  text: string,
): { readonly pid: number; readonly terminal: string } | undefined {
  const [, pid = '', terminal = ''] = /^(\d+) (\/dev\/\S+)\n/.exec(text) ?? [];
  return terminal === '' ? undefined : { pid: Number(pid), terminal };
}

/** Quotes a word for a POSIX shell. */
function quoteForShell(word: string): string {
  return `'${word.replaceAll("'", "'\\''")}'`;
}
