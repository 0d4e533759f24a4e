// Formats a component's command line for the `kubelab by-hand` tutorial.

import { shellQuote, styled, type Terminal } from '@kubelab/terminal';
import { type Instance, programPathOf } from '@kubelab/topology';
import { type Flag, formatFlag } from '../../features/by-hand/layout.js';
import type { CommandHost } from '../../host/command-host.js';

const helpTimeoutMs = 60_000;
const helpBytesMax = 1 << 16;
/** Longer flags push their explanation to the right instead of widening the column. */
const columnWidthMax = 56;

/**
 * Reads each flag's description from the component's `--help` output, so that the descriptions are never out
 * of date.
 */
export async function readFlagDescriptions(
  host: CommandHost,
  { description }: Instance,
): Promise<Map<string, string>> {
  const { stdout } = await host.world.processes.run({
    command: host.node,
    args: [programPathOf(description.kind), '--help'],
    env: host.childEnv,
    workingDirectory: host.root,
    timeoutMs: helpTimeoutMs,
    outputBytesMax: helpBytesMax,
  });
  const flagMatches = new TextDecoder()
    .decode(stdout)
    .matchAll(/^ {2}--(\S+) +(.*?)(?: \((?:required|default [^()]*)\))?$/gm);
  return new Map([...flagMatches].map(([, name = '', meaning = '']) => [name, meaning]));
}

/** Returns the program, and a line for each flag with its meaning. */
export function formatAnnotatedCommand(
  terminal: Terminal,
  { description }: Instance,
  flags: readonly Flag[],
  descriptions: ReadonlyMap<string, string>,
): string[] {
  const flagTexts = flags.map(formatFlag);
  const width = Math.max(
    ...flagTexts.map(({ length }) => length).filter((length) => length <= columnWidthMax),
  );
  return [
    `node ${programPathOf(description.kind)}`,
    ...flags.map(
      (flag) =>
        `  ${formatFlag(flag).padEnd(width)}  ${styled(terminal, 'dim', `# ${descriptions.get(flag[0]) ?? ''}`)}`,
    ),
  ];
}

/** Returns the lines of a command that can be pasted into a shell in any working directory. */
export function formatShellCommand(
  root: string,
  { description }: Instance,
  flags: readonly Flag[],
): string[] {
  const lines = [
    `cd ${shellQuote(root)} && node ${programPathOf(description.kind)}`,
    ...flags.map((flag) => `  ${shellQuote(formatFlag(flag))}`),
  ];
  return lines.map((line, index) => (index === lines.length - 1 ? line : `${line} \\`));
}
