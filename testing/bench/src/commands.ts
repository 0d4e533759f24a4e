// Times the read-only commands beside stock kubectl.

import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { median } from './median.js';

const readOnlyCommands = [
  '--version',
  'status',
  'which leader',
  'kubectl get nodes',
  'services',
  'dashboard',
  'incidents last',
  'why service/kubernetes',
  'trace --limit 20',
];
const repetitions = 5;
/** Components stay busy for a while after they become ready. */
const settleMs = 10_000;

export type Row = [title: string, ms: number];

export interface CommandSetting {
  readonly checkout: string;
  /** How the user starts kubelab, with the options that select the cluster. */
  readonly kubelab: readonly string[];
  readonly kubeconfig: string;
  readonly env: NodeJS.ProcessEnv;
}

/** Causes the incident that `incidents last` prints. */
export async function prepareCommands(setting: CommandSetting): Promise<void> {
  timeMs([...setting.kubelab, 'kill', 'leader'], setting);
  await sleep(settleMs);
}

/** Returns medians. The commands take turns, and their first run only fills caches. */
export function measureCommands(label: string, setting: CommandSetting): Row[] {
  const stockKubectl = ['kubectl', '--kubeconfig', setting.kubeconfig, 'get', 'nodes'];
  const commands = new Map([
    ['stock kubectl get nodes', stockKubectl],
    ...readOnlyCommands.map((line): [string, string[]] => [line, [...setting.kubelab, ...line.split(' ')]]),
  ]);
  const [, ...rounds] = Array.from({ length: 1 + repetitions }, () =>
    [...commands.values()].map((command) => timeMs(command, setting)),
  );
  return [...commands.keys()].map((title, index) => [
    `${label}: ${title}, ms`,
    median(rounds.map((round) => round[index] ?? Number.NaN)),
  ]);
}

/** Like measureCommands(), with all programs on the PATH except Node.js. */
export function measureCommandsWithoutNode(label: string, setting: CommandSetting): Row[] {
  const bin = mkdtempSync(join(tmpdir(), 'kubelab-bin-'));
  const folders = (setting.env.PATH ?? '').split(':').filter(existsSync).reverse();
  const programs = new Map(folders.flatMap((folder) => readdirSync(folder).map((name) => [name, folder])));
  try {
    for (const [name, folder] of programs)
      if (name !== 'node') symlinkSync(join(folder, name), join(bin, name));
    return measureCommands(label, { ...setting, env: { ...setting.env, PATH: bin } });
  } finally {
    rmSync(bin, { recursive: true });
  }
}

/** Returns how the checkout's manual starts kubelab without Docker. */
export function spellingWithoutDocker(checkout: string): string[] {
  return existsSync(join(checkout, 'docs/reference/wrapper.md'))
    ? ['./kubelab']
    : ['npx', '--no', '--', 'kubelab'];
}

function timeMs([program = '', ...args]: readonly string[], { checkout, env }: CommandSetting): number {
  const startedAtMs = performance.now();
  const { status, stderr, error } = spawnSync(program, args, { cwd: checkout, env, encoding: 'utf8' });
  if (status !== 0) throw new Error(`'${program} ${args.join(' ')}' failed: ${error?.message ?? stderr}`);
  return performance.now() - startedAtMs;
}
