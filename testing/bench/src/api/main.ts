import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describeMachine } from '../machine.js';
import { ApiCluster, cpuMsOf } from './api-cluster.js';
import { type ApiMeasurement, type ApiRow, apiRows } from './rows.js';

export interface ApiBenchOptions {
  readonly root: string;
  /** How long each time-limited benchmark case runs. */
  readonly seconds: number;
  /**
   * Runs only the benchmark cases (rows of the report) whose name contains this text, plus the setup cases
   * that they need.
   */
  readonly only: string | undefined;
  readonly json: boolean;
  /** Path of the apiserver's main.js; the default is this checkout's build. */
  readonly apiserver: string | undefined;
  /** Path of Kubernetes' own apiserver, which is then measured with the installed etcd. */
  readonly kubeApiserver: string | undefined;
}

interface RowResult extends ApiMeasurement {
  readonly name: string;
  /** The longest time that `GET /livez` took while the row ran: the delay for other clients. */
  readonly othersWaitedMs: number;
  readonly eventLoopLagMs: number | undefined;
  readonly residentMiB: number;
  /**
   * CPU microseconds per request or watch event. Unlike latency, this value hardly depends on the machine's
   * other load.
   */
  readonly cpuUs: CpuMetrics;
}

interface CpuMetrics {
  /** The etcd member. */
  readonly store: number;
  readonly apiserver: number;
  /** The benchmark's own process, including its pings. */
  readonly client: number;
}

/**
 * The interval of the `GET /livez` pings. It is long enough that pings add little CPU time, even in
 * single-client cases.
 */
const pingEveryMs = 25;

/** Measures one apiserver with one etcd member and one client process, and prints a table. */
export async function benchApi(options: ApiBenchOptions): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'kubelab-bench-api-'));
  const main = options.apiserver ?? join(options.root, 'dist/apiserver.mjs');
  const { root, kubeApiserver } = options;
  const cluster = await ApiCluster.create({ root, directory, main, kubeApiserver });
  process.once('SIGINT', () => void cluster.stop().finally(() => process.exit(130)));
  try {
    const startupTimes = await cluster.start();
    process.stderr.write(`${formatStartupTimes(startupTimes)}\n`);
    const results: RowResult[] = [];
    const matchesFilter = ({ name }: ApiRow) => options.only === undefined || name.includes(options.only);
    // The first two rows create namespaces and pods, which the other rows read.
    const needsPods = apiRows.some((row) => matchesFilter(row) && row.name.includes('pod'));
    for (const [index, row] of apiRows.entries()) {
      const isSelected = matchesFilter(row);
      const isSetupRow = index === 0 || (index === 1 && needsPods);
      if (!isSelected && !isSetupRow) continue;
      const result = await measureRow(row, cluster, options.seconds);
      if (isSelected) results.push(result);
      process.stderr.write(`${formatResult(result)}\n`);
    }
    printReport(options, startupTimes, results);
  } finally {
    await cluster.stop();
    rmSync(directory, { recursive: true, force: true });
  }
}

async function measureRow(row: ApiRow, cluster: ApiCluster, seconds: number): Promise<RowResult> {
  // Resets the apiserver's maximum event loop delay.
  await cluster.readLagAndMemory();
  let isFinished = false;
  let othersWaitedMs = 0;
  const pingLoop = (async () => {
    while (!isFinished) {
      const startedAtMs = performance.now();
      await cluster.call('GET', '/livez');
      othersWaitedMs = Math.max(othersWaitedMs, performance.now() - startedAtMs);
      await sleep(pingEveryMs);
    }
  })();
  const cpuBefore = readCpuTimes(cluster);
  const measurement = await row.measure(cluster, seconds);
  const cpuAfter = readCpuTimes(cluster);
  isFinished = true;
  await pingLoop;
  const { lagMs, residentMiB } = await cluster.readLagAndMemory();
  const usPerOperation = (process: keyof CpuMetrics) =>
    ((cpuAfter[process] - cpuBefore[process]) * 1_000) / measurement.count;
  const cpuUs = {
    store: usPerOperation('store'),
    apiserver: usPerOperation('apiserver'),
    client: usPerOperation('client'),
  };
  return { name: row.name, ...measurement, othersWaitedMs, eventLoopLagMs: lagMs, residentMiB, cpuUs };
}

function readCpuTimes({ pids: [store = 0, apiserver = 0] }: ApiCluster): CpuMetrics {
  return {
    store: cpuMsOf(store),
    apiserver: cpuMsOf(apiserver),
    client: cpuMsOf(process.pid),
  };
}

function formatResult(result: RowResult): string {
  const { name, perSecond, p50Ms, p99Ms, othersWaitedMs, eventLoopLagMs, residentMiB, note } = result;
  const rate = perSecond >= 10 ? Math.round(perSecond).toLocaleString('en-US') : perSecond.toFixed(2);
  const lag = eventLoopLagMs === undefined ? '?' : eventLoopLagMs.toFixed(0);
  const throughputText = `${rate}/s, p50 ${p50Ms.toFixed(1)} p99 ${p99Ms.toFixed(1)} ms`;
  const healthText = `loop ${lag} ms, others ${othersWaitedMs.toFixed(0)} ms, ${residentMiB.toFixed(0)} MiB`;
  const { apiserver, store, client } = result.cpuUs;
  const cpuText = [apiserver, store, client].map((us) => Math.round(us).toLocaleString('en-US')).join(' + ');
  const noteSuffix = note === undefined ? '' : ` (${note})`;
  return `${name.padEnd(56)} ${throughputText.padEnd(40)} ${cpuText.padEnd(24)} ${healthText}${noteSuffix}`;
}

interface StartupTimes {
  readonly readyMs: number;
  readonly cpuMs: number;
}

function formatStartupTimes({ readyMs, cpuMs }: StartupTimes): string {
  return `apiserver ready after ${readyMs.toFixed(0)} ms, ${cpuMs} ms of them its own work`;
}

export function describeServers({ kubeApiserver }: Pick<ApiBenchOptions, 'kubeApiserver'>): string {
  if (kubeApiserver === undefined) return 'one apiserver, one member of the store';
  const readVersion = (program: string) =>
    /\d+\.\d+\.\d+/.exec(execFileSync(program, ['--version'], { encoding: 'utf8' }))?.[0] ?? '?';
  return `kube-apiserver ${readVersion(kubeApiserver)}, one member of etcd ${readVersion('etcd')}`;
}

function printReport(
  options: ApiBenchOptions,
  startupTimes: StartupTimes,
  results: readonly RowResult[],
): void {
  const runInfo = {
    ...describeMachine(options.root),
    servers: describeServers(options),
    seconds: options.seconds,
  };
  if (options.json) {
    process.stdout.write(
      `${JSON.stringify({ name: 'api', ...runInfo, ...startupTimes, results }, undefined, 2)}\n`,
    );
    return;
  }
  const table = [
    `${runInfo.servers}; HTTPS, one client process`,
    `${runInfo.machine}, commit ${runInfo.commit}, ${options.seconds} s a rate; ${formatStartupTimes(startupTimes)}`,
    '  a + b + c: CPU time of apiserver, store and client for each request or event, in microseconds',
    '  loop: longest delay of the event loop; others: slowest response to /livez meanwhile, the client’s own delay included',
    ...results.map(formatResult),
  ];
  process.stdout.write(`${table.join('\n')}\n`);
}
