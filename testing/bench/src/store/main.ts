import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ensurePki, groups } from '@kubelab/pki';
import { createRealWorld } from '@kubelab/world';
import { describeMachine } from '../machine.js';
import { drawChart } from './chart.js';
import {
  buildEtcdDriver,
  EtcdCluster,
  KubelabCluster,
  type StoreCluster,
  type TlsFiles,
} from './clusters.js';
import {
  failoverRow,
  fillStore,
  type Measurement,
  type Row,
  type RowResult,
  rateRows,
  sizeRows,
  waitUntilWritable,
  warmUpRow,
} from './rows.js';

export interface StoreBenchOptions {
  readonly root: string;
  readonly rounds: number;
  readonly seconds: number;
  /** Runs only the benchmark cases (rows of the report) whose name contains this text. */
  readonly only: string | undefined;
  /** Number of keys for the restart and memory rows; an empty list omits these rows. */
  readonly sizes: readonly number[];
  readonly json: boolean;
  /** Path of an SVG file to draw the table in. */
  readonly chart: string | undefined;
  /** Storage of kubelab's members: memory or lmdb. */
  readonly backend: string;
}

const warmUpSeconds = 4;

/**
 * Measures kubelab's etcd implementation (the store) and real etcd on the same disk, alternating between
 * them, and prints a table.
 */
export async function benchStore(options: StoreBenchOptions): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'kubelab-bench-store-'));
  const cacheDirectory = join(options.root, 'node_modules/.cache/kubelab-bench');
  mkdirSync(cacheDirectory, { recursive: true });
  const tlsFilesOf = await createCertificates(directory);
  const etcd = new EtcdCluster(
    join(directory, 'etcd'),
    tlsFilesOf,
    buildEtcdDriver(options.root, cacheDirectory),
  );
  const kubelab = new KubelabCluster(join(directory, 'kubelab'), tlsFilesOf, options.root, options.backend);
  const clusters = [kubelab, etcd];
  const killClusters = () => Promise.all(clusters.map((cluster) => cluster.stop('SIGKILL')));
  process.once('SIGINT', () => void killClusters().finally(() => process.exit(130)));
  try {
    const results: RowResult[] = [];
    const rows = [...rateRows, failoverRow].filter(({ name }) => isSelected(options, name));
    if (rows.length > 0) {
      await restartEmpty(clusters);
      for (const cluster of clusters) await warmUpRow.measure(cluster, { seconds: warmUpSeconds });
    }
    for (const row of rows) results.push(await compareRow(row, kubelab, etcd, options));
    for (const size of options.sizes) {
      const rows = sizeRows(size).filter(({ name }) => isSelected(options, name));
      if (rows.length === 0) continue;
      await restartEmpty(clusters);
      for (const cluster of clusters) await fillStore(cluster, size);
      for (const row of rows) results.push(await compareRow(row, kubelab, etcd, options));
    }
    printReport(results, options, [kubelab, etcd]);
  } finally {
    await killClusters();
    rmSync(directory, { recursive: true, force: true });
  }
}

function isSelected({ only }: StoreBenchOptions, name: string): boolean {
  return only === undefined || name.includes(only);
}

async function createCertificates(directory: string): Promise<(name: string) => TlsFiles> {
  const pkiDirectory = join(directory, 'pki');
  const world = createRealWorld({ host: 'bench' });
  const hosts = ['localhost', '127.0.0.1'];
  await ensurePki(world, pkiDirectory, [
    ...[0, 1, 2].map((member) => ({
      name: `etcd-raft-${member}`,
      commonName: `etcd-raft-${member}`,
      organizations: [groups.etcdMembers],
      hosts,
    })),
    { name: 'driver', commonName: 'driver', organizations: [groups.operators], hosts },
  ]);
  return (name) => ({
    caFile: join(pkiDirectory, 'ca.crt'),
    certFile: join(pkiDirectory, `${name}.crt`),
    keyFile: join(pkiDirectory, `${name}.key`),
  });
}

async function restartEmpty(clusters: readonly StoreCluster[]): Promise<void> {
  for (const cluster of clusters) {
    await cluster.stop('SIGKILL');
    cluster.wipe();
    cluster.start();
    await waitUntilWritable(cluster);
  }
}

async function compareRow(
  row: Row,
  kubelab: StoreCluster,
  etcd: StoreCluster,
  options: StoreBenchOptions,
): Promise<RowResult> {
  const measurements: { kubelab: Measurement[]; etcd: Measurement[] } = { kubelab: [], etcd: [] };
  for (let round = 0; round < (row.rounds ?? options.rounds); round += 1) {
    measurements.kubelab.push(await row.measure(kubelab, options));
    measurements.etcd.push(await row.measure(etcd, options));
  }
  const [kubelabMedian, etcdMedian] = [median(measurements.kubelab), median(measurements.etcd)];
  const ratio =
    row.unit === '/s' ? kubelabMedian.value / etcdMedian.value : etcdMedian.value / kubelabMedian.value;
  const { name, unit, goal } = row;
  const result = { name, unit, goal, kubelab: kubelabMedian, etcd: etcdMedian, ratio };
  process.stderr.write(`${formatResult(result)}\n`);
  return result;
}

function median(measurements: readonly Measurement[]): Measurement {
  const sorted = [...measurements].sort((a, b) => a.value - b.value);
  const middle = sorted[Math.floor(sorted.length / 2)];
  if (middle === undefined) throw new Error('a row needs a round');
  return middle;
}

function formatMeasurement({ value, p50Ms, p99Ms }: Measurement, unit: Row['unit']): string {
  const valueText = Math.round(value).toLocaleString('en-US');
  const latencyText =
    p50Ms === undefined || p50Ms === 0 ? '' : `, p50 ${p50Ms.toFixed(1)} p99 ${p99Ms?.toFixed(1)} ms`;
  return `${valueText}${unit === '/s' ? '' : ' '}${unit}${latencyText}`;
}

function formatResult({ name, unit, goal, kubelab, etcd, ratio }: RowResult): string {
  const goalMarker = ratio >= goal ? ' ' : '!';
  return `${goalMarker} ${name.padEnd(36)} ${ratio.toFixed(2).padStart(7)} (goal ${goal})  ${formatMeasurement(kubelab, unit)}  |  ${formatMeasurement(etcd, unit)}`;
}

function printReport(
  results: readonly RowResult[],
  options: StoreBenchOptions,
  clusters: readonly StoreCluster[],
): void {
  const versions = clusters.map(({ name, version }) => `${name} (${version})`).join(' and ');
  const runInfo = {
    ...describeMachine(options.root),
    versions,
    rounds: options.rounds,
    seconds: options.seconds,
  };
  if (options.chart !== undefined) writeFileSync(options.chart, drawChart(results, runInfo));
  if (options.json) {
    process.stdout.write(`${JSON.stringify({ name: 'store', ...runInfo, results }, undefined, 2)}\n`);
    return;
  }
  const table = [
    `${versions}, 3 members each, mutual TLS, 256-byte values`,
    `${runInfo.machine}, commit ${runInfo.commit}, median of ${options.rounds}`,
    '  ratio: how many times better kubelab is; ! behind its goal',
    ...results.map(formatResult),
  ];
  process.stdout.write(`${table.join('\n')}\n`);
}
