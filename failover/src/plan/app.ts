/**
 * Implements the `--app` flag of `kubelab test` and `kubelab scenario run`, which generates a failover test
 * (the "plan") from an application's manifests or chart.
 */
import { dirname, join } from 'node:path';
import { toKebabCase } from '@kubelab/chaos';
import { hiddenValue } from '@kubelab/telemetry/redaction';
import { UsageError } from '@kubelab/terminal';
import { exitCodes, type Shard } from '../contract.js';
import type { Renderer } from '../file/manifests.js';
import { type ReadOptions, readFailoverTest, type TestSource } from '../file/read.js';
import type { TestHost } from '../host.js';
import { createRenderer } from '../install/renderer.js';
import { selectRows, selectShard } from '../schedule/selection.js';
import { derivePlan } from './plan.js';

export interface AppFlags {
  readonly app?: string;
  readonly entry?: readonly string[];
  /** The probe's operations per second. */
  readonly rate?: number;
  /** Helm values files. */
  readonly values?: readonly string[];
  /** Helm values, as with `helm --set`. */
  readonly set?: readonly string[];
  readonly namespace?: string;
  /** Image archives or OCI layouts. */
  readonly images?: readonly string[];
  /** The workloads whose downtime is accepted, such as `statefulset/db`. */
  readonly allowDowntime?: readonly string[];
  /** The file in which the plan is saved, or '-' to print it. */
  readonly plan?: string;
  readonly manifests?: readonly string[];
  /** The path of the previous version. */
  readonly upgradeFrom?: string;
  readonly kubernetesVersion?: string;
}

export function resolveSourcePath(host: TestHost, path: string): string {
  return path === '-' ? path : host.resolvePath(path);
}

/** Generates the plan's YAML text from the application's manifests or chart. */
export async function derivePlanSource(
  host: TestHost,
  flags: AppFlags,
  renderer: Renderer,
): Promise<TestSource> {
  const { app = '.', plan = '-', values = [], set = [], manifests = [], entry = [], namespace } = flags;
  const workingDirectory = host.resolvePath('.');
  const path = plan === '-' ? join(workingDirectory, '(plan)') : host.resolvePath(plan);
  const text = await derivePlan(
    { disk: host.world.disk, renderer },
    {
      app: resolveSourcePath(host, app),
      manifests: manifests.map((name) => resolveSourcePath(host, name)),
      values: values.map((name) => host.resolvePath(name)),
      set,
      images: (flags.images ?? []).map((name) => host.resolvePath(name)),
      entries: entry,
      rate: flags.rate,
      upgradeFrom: flags.upgradeFrom && resolveSourcePath(host, flags.upgradeFrom),
      namespace,
      allowDowntime: flags.allowDowntime,
      planFolder: dirname(path),
      workingDirectory,
    },
  );
  return { path, text, isDerived: true };
}

interface RowSelection extends ReadOptions {
  readonly shard?: Pick<Shard, 'index' | 'count'> | undefined;
}

/**
 * Prints or saves the plan for `--plan`. `command` is shown to the user as the way to run the saved file. The
 * plan always describes the whole test, because all shards need the same input. The selected rows are listed
 * on standard error.
 */
export async function writePlan(
  host: TestHost,
  flags: AppFlags,
  command: string,
  { shard, ...options }: RowSelection = {},
): Promise<number> {
  const { disk } = host.world;
  const renderer = createRenderer(host, flags.kubernetesVersion);
  const source = await derivePlanSource(host, flags, renderer);
  const fullTest = await readFailoverTest(disk, source, { renderer, ...options });
  if (shard !== undefined || options.only !== undefined) {
    const test = options.only ? selectRows(fullTest, options.only) : fullTest;
    const ids = (shard ? selectShard(test, shard).test : test).cases.map(({ id }) => id);
    const subject = shard ? `Shard ${shard.index}/${shard.count}` : '--only';
    host.terminal.progress(`${subject} runs these rows of the plan: ${ids.join(', ') || 'none'}`);
  }
  if (flags.plan === '-') {
    for (const line of source.text.trimEnd().split('\n')) host.terminal.print(line);
    return 0;
  }
  if (await disk.exists(source.path))
    throw new UsageError(
      `${flags.plan} already exists; delete it, or choose another name`,
      exitCodes.invalid,
    );
  await disk.makeDirectory(dirname(source.path));
  await disk.writeFileAtomic(source.path, source.text, { mode: 0o644 });
  host.terminal.progress(`Saved the plan. To run it: ${command}`);
  return 0;
}

/** The arguments that derive the same plan again. They appear in reports. */
export function appArguments(flags: AppFlags): string[] {
  return (
    ['app', 'values', 'set', 'namespace', 'images', 'entry', 'rate', 'allowDowntime', 'upgradeFrom'] as const
  ).flatMap((name) =>
    [flags[name] ?? []]
      .flat()
      .map(String)
      .flatMap((value) => [`--${toKebabCase(name)}`, name === 'set' ? withoutValue(value) : value]),
  );
}

/** Keeps the value of `--set` only if it is a boolean or a count. */
function withoutValue(setting: string): string {
  const isShown = setting.split(',').every((part) => /^[^=]+=(true|false|\d{1,3})$/.test(part));
  return isShown ? setting : setting.replace(/=.*/s, `=${hiddenValue}`);
}
