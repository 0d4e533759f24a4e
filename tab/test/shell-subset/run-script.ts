import { spawnSync } from 'node:child_process';
import { Simulation } from '@kubelab/world';
import { SimulatedPods } from '../../src/pods/index.js';
import { commonPrograms } from '../../src/pods/programs/index.js';
import type { System } from '../../src/pods/system/contract.js';
import { Files } from '../../src/pods/system/files.js';
import { Pipe } from '../../src/pods/system/pipe.js';
import { runProgram } from '../../src/pods/system/task.js';

export interface Outcome {
  readonly status: number;
  readonly stdout: string;
}

/**
 * Options that make a real shell behave like the simulated shell: bash exports all variables, and command
 * substitutions inherit `set -e`.
 */
const referenceOptions = { bash: ['-a', '-O', 'inherit_errexit'], dash: [] };
export type ReferenceShell = keyof typeof referenceOptions;

const programs = new Map(Object.entries(commonPrograms));
const home = '/home/ann';
const exitCodeDelimiter = '\x1e';

export const shellQuote = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`;

/** Runs a script in the simulated shell, in a folder with these files. */
export async function runSimulated(
  script: string,
  files: Readonly<Record<string, string>> = {},
): Promise<Outcome & { readonly stderr: string }> {
  const simulation = new Simulation({ seed: 1 });
  const world = simulation.world('test');
  const system: System = {
    world,
    files: new Files(new Map(Object.entries(files))),
    client: new SimulatedPods(simulation, { dnsIp: '10.96.0.10' }).externalClient(world),
    programs,
    tasks: new Set(),
    notFoundHint: '',
  };
  const output = { stdout: '', stderr: '' };
  const createWriter = (stream: keyof typeof output) => (text: string) => {
    output[stream] += text;
  };
  const streams = { stdin: Pipe.of(''), stdout: createWriter('stdout'), stderr: createWriter('stderr') };
  const task = { system, env: new Map([['HOME', home]]), signal: new AbortController().signal, ...streams };
  const [status] = await Promise.all([
    runProgram(task, ['sh', '-c', script]),
    simulation.run({ untilMs: 600_000 }),
  ]);
  return { status, ...output };
}

/** Runs all scripts in one real shell, each in a subshell. `awk` is mawk, and sed cannot start commands. */
export function runInRealShell(shell: ReferenceShell, scripts: readonly string[], folder: string): Outcome[] {
  const lines = [
    'awk() { mawk "$@"; }',
    'sed() { command sed --sandbox "$@"; }',
    ...scripts.map(
      (script) =>
        `(eval ${shellQuote(script)}) </dev/null; printf '${exitCodeDelimiter}%s${exitCodeDelimiter}' $?`,
    ),
  ];
  const { stdout, error } = spawnSync(shell, referenceOptions[shell], {
    input: `${lines.join('\n')}\n`,
    cwd: folder,
    env: { PATH: process.env.PATH, HOME: home, LC_ALL: 'C' },
    stdio: ['pipe', 'pipe', 'ignore'],
    encoding: 'utf8',
    maxBuffer: 2 ** 26,
  });
  if (error !== undefined) throw error;
  const pieces = stdout.split(new RegExp(`${exitCodeDelimiter}(\\d+)${exitCodeDelimiter}`));
  if (pieces.length !== 2 * scripts.length + 1) throw new Error(`${shell} did not run all scripts`);
  return scripts.map((_script, index) => ({
    stdout: pieces[2 * index] ?? '',
    status: Number(pieces[2 * index + 1]),
  }));
}
