import { type Deployment, deploymentKind } from '@kubelab/api';
import { machine } from '../machine.js';
import { BenchCluster } from './bench-cluster.js';
import { podStarts } from './pod-starts.js';
import { type PodTimes, podTimes } from './pod-times.js';
import { type ProcessFigures, processFigures } from './process-figures.js';

const settleMs = 10_000;
/**
 * Time after `up` until a new cluster is idle, and how long it is then measured. Rare work
 * shows only in a long measurement.
 */
const idleAfterMs = 60_000;
const idleForMs = 60_000;
const loadedPods = 50;
/** Pods that benchStarts creates at once. */
const startedPods = 50;
const sleep = (delayMs: number) => new Promise<void>((done) => setTimeout(done, delayMs));

interface WorkloadsOptions {
  readonly root: string;
  readonly nodes: number;
  readonly pods: number;
  readonly only?: string | undefined;
  readonly json: boolean;
}

/**
 * Measures how long pods take to become Ready: one and 50 with each runtime, 100 as processes on two nodes,
 * and hollow pods on many nodes.
 */
export async function benchPods(options: WorkloadsOptions): Promise<void> {
  const rows = [
    { name: '100 pods, processes on 2 nodes', nodes: 2, hollowNodes: 0, pods: 100 },
    {
      name: `${options.pods} pods on ${options.nodes} hollow nodes`,
      nodes: 0,
      hollowNodes: options.nodes,
      pods: options.pods,
    },
  ].filter(({ name }) => options.only === undefined || name.includes(options.only));
  const about = machine(options.root);
  const lines: string[] = await benchStarts(options);
  for (const { name, nodes, hollowNodes, pods } of rows) {
    const cluster = new BenchCluster(options.root);
    let times: PodTimes | undefined;
    let figures: Figures;
    try {
      cluster.up(nodes, hollowNodes);
      const client = await cluster.connect();
      figures = await measure(cluster, async () => {
        times = await podTimes(client, { name: 'web', pods, probed: hollowNodes === 0 });
      });
    } finally {
      await cluster.remove();
    }
    lines.push(
      ...(options.json
        ? [JSON.stringify({ name, ...about, ...times, ...cpuOf(figures) })]
        : told(name, times, figures)),
    );
  }
  process.stdout.write(`${lines.join('\n')}\n`);
  if (!options.json) process.stdout.write(`${about.machine}, commit ${about.commit}\n`);
}

/** Measures starts of pods with each runtime, on one node. */
async function benchStarts({ root, only, json }: WorkloadsOptions): Promise<string[]> {
  const lines: string[] = [];
  for (const runtime of ['process', 'namespace'] as const) {
    const name = `starts, runtime ${runtime}`;
    if (only !== undefined && !name.includes(only)) continue;
    const cluster = new BenchCluster(root);
    try {
      try {
        cluster.up(1, 0, runtime);
      } catch (error) {
        if (runtime === 'process') throw error;
        // Not every machine allows namespaces, and `up` tells why.
        const why = error instanceof Error ? error.message.trim() : String(error);
        lines.push(json ? JSON.stringify({ name, notMeasured: why }) : `${name}: not measured: ${why}`);
        continue;
      }
      const starts = await podStarts(cluster, await cluster.connect(), startedPods);
      const { oneReadyMs, oneStartedMs, manyPods, manyReadyMs, bytesPerPod, cpuSecondsPerPod, execMs } =
        starts;
      const exec =
        execMs === undefined ? 'exec not measured without kubectl' : `exec ${execMs.toFixed(0)} ms`;
      const text = [
        `${name}: one pod ready after ${oneStartedMs.toFixed(0)} ms, with a probe ${oneReadyMs.toFixed(0)} ms`,
        `${manyPods} at once after ${(manyReadyMs / 1000).toFixed(1)} s`,
        `${(bytesPerPod / 2 ** 20).toFixed(1)} MiB and ${cpuSecondsPerPod.toFixed(2)} s of CPU time per pod`,
        exec,
      ];
      lines.push(json ? JSON.stringify({ name, ...machine(root), ...starts }) : text.join('; '));
    } finally {
      await cluster.remove();
    }
  }
  return lines;
}

type Figures = ReadonlyMap<
  string,
  ProcessFigures & { readonly kind: string; readonly cpuPercent: number; readonly usedSeconds: number }
>;

/** Processor seconds by kind of component. Other work on the machine changes them only slightly. */
function cpuOf(figures: Figures): { readonly cpuSeconds: Readonly<Record<string, number>> } {
  const cpuSeconds: Record<string, number> = {};
  for (const { kind, usedSeconds } of figures.values())
    cpuSeconds[kind] = Number(((cpuSeconds[kind] ?? 0) + usedSeconds).toFixed(2));
  return { cpuSeconds };
}

function told(name: string, times: PodTimes | undefined, figures: Figures): string[] {
  const { allReadyMs = 0, p50Ms = 0, p99Ms = 0 } = times ?? {};
  const used = Object.entries(cpuOf(figures).cpuSeconds).sort(([, a], [, b]) => b - a);
  const total = used.reduce((sum, [, seconds]) => sum + seconds, 0);
  return [
    `${name}: all ready after ${(allReadyMs / 1000).toFixed(1)} s; of each p50 ${p50Ms} ms, p99 ${p99Ms} ms`,
    `  processor seconds: ${total.toFixed(1)} (${used.map(([kind, seconds]) => `${kind} ${seconds}`).join(', ')})`,
  ];
}

/**
 * Measures memory and processor time of each component in the default topology: idle, and
 * while pods are created and deleted.
 */
export async function benchMemory(options: Pick<WorkloadsOptions, 'root' | 'json'>): Promise<void> {
  const cluster = new BenchCluster(options.root);
  let idle: Figures;
  let loaded: Figures;
  try {
    cluster.up(2, 0);
    await sleep(idleAfterMs);
    idle = await measure(cluster, () => sleep(idleForMs));
    const client = await cluster.connect();
    loaded = await measure(cluster, async () => {
      await podTimes(client, { name: 'load', pods: loadedPods, probed: true });
      await client.for<Deployment>(deploymentKind).delete({ namespace: 'default', name: 'load' });
      await sleep(settleMs);
    });
  } finally {
    await cluster.remove();
  }
  report(options, idle, loaded);
}

async function measure(cluster: BenchCluster, work: () => Promise<void>): Promise<Figures> {
  const running = cluster
    .components()
    .flatMap(({ name, kind, pid }) => (pid === null ? [] : [{ name, kind, pid }]));
  const before = new Map(running.map(({ name, pid }) => [name, processFigures(pid).cpuSeconds]));
  const startedMs = performance.now();
  await work();
  const seconds = (performance.now() - startedMs) / 1000;
  return new Map(
    running.map(({ name, kind, pid }) => {
      const after = processFigures(pid);
      const usedSeconds = after.cpuSeconds - (before.get(name) ?? 0);
      return [name, { ...after, kind, usedSeconds, cpuPercent: (100 * usedSeconds) / seconds }];
    }),
  );
}

function report(
  { root, json }: Pick<WorkloadsOptions, 'root' | 'json'>,
  idle: Figures,
  loaded: Figures,
): void {
  const about = machine(root);
  const rows = [...idle].map(([name, one]) => ({ name, idle: one, loaded: loaded.get(name) }));
  if (json) {
    process.stdout.write(`${JSON.stringify({ name: 'memory', ...about, rows })}\n`);
    return;
  }
  const mib = (bytes = 0) => (bytes / 2 ** 20).toFixed(0).padStart(5);
  const line = (name: string, a: ProcessFigures, b: ProcessFigures | undefined, cpu: readonly number[]) =>
    [
      name.padEnd(22),
      ...[a.residentBytes, a.proportionalBytes, a.ownBytes].map(mib),
      ' |',
      ...[b?.residentBytes, b?.proportionalBytes, b?.ownBytes].map(mib),
      ' | ',
      ...cpu.map((percent) => `${percent.toFixed(1)} %`.padStart(7)),
    ].join(' ');
  const sum = (all: readonly (ProcessFigures | undefined)[]): ProcessFigures => {
    const of = (key: keyof ProcessFigures) => all.reduce((total, one) => total + (one?.[key] ?? 0), 0);
    const cpuSeconds = of('cpuSeconds');
    return {
      ...{ residentBytes: of('residentBytes'), proportionalBytes: of('proportionalBytes') },
      ...{ ownBytes: of('ownBytes'), cpuSeconds },
    };
  };
  const cpus = (key: 'idle' | 'loaded') =>
    rows.reduce((total, row) => total + (row[key]?.cpuPercent ?? 0), 0);
  const lines = rows.map((row) =>
    line(row.name, row.idle, row.loaded, [row.idle.cpuPercent, row.loaded?.cpuPercent ?? 0]),
  );
  const idleSum = sum(rows.map((row) => row.idle));
  const loadedSum = sum(rows.map((row) => row.loaded));
  process.stdout.write(
    [
      `MiB: resident, with shared pages divided, own | the same after ${loadedPods} pods came and went | processor idle, then`,
      ...lines,
      line('all', idleSum, loadedSum, [cpus('idle'), cpus('loaded')]),
      `${about.machine}, commit ${about.commit}`,
      '',
    ].join('\n'),
  );
}
