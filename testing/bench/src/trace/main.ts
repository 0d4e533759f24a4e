import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ApiCluster } from '../api/api-cluster.js';
import { describeMachine } from '../machine.js';
import { median } from '../median.js';

export interface TraceBenchOptions {
  readonly root: string;
  /**
   * Number of slices (short batches of requests) per variant. Slices of the same round are compared with each
   * other.
   */
  readonly rounds: number;
  readonly json: boolean;
}

/** With fewer rounds, the confidence interval would be wider than the effect of tracing. */
const roundsMin = 20;
/** The number of unmeasured slices that warm up the JIT compiler and the caches. */
const warmUpSlices = 6;
const clientCount = 8;

/**
 * Trace contexts that the requests send; the apiserver runs with its default flags. The traceparent flags
 * '00' turn sampling off, and '01' force it. `off` is measured twice: the difference between both shows the
 * noise of the measurement, and should be about 0.
 */
const variants = [
  { name: 'off', traceparent: () => randomTraceparent('00') },
  { name: 'off, again', traceparent: () => randomTraceparent('00') },
  { name: 'default', traceparent: () => undefined },
  { name: 'every trace', traceparent: () => randomTraceparent('01') },
] as const;

/**
 * The requests to measure. `calls` is the number of requests per slice. Slices are short, so that other work
 * on the machine affects neighbouring slices equally.
 */
const rows = [
  { name: 'create ConfigMap', call: createConfigMap, calls: 100 },
  { name: 'get ConfigMap', call: getConfigMap, calls: 200 },
] as const;

interface VariantSamples {
  readonly name: string;
  readonly traceparent: () => string | undefined;
  /** CPU time of store and apiserver per call, in microseconds, for each slice. */
  readonly cpuUs: number[];
  readonly perSecond: number[];
}

interface Measurement {
  readonly row: string;
  readonly variant: string;
  readonly rounds: number;
  readonly perSecond: number;
  readonly cpuUs: number;
  /**
   * How much more CPU time a call needs than with `off`, comparing slices of the same round:
   * the median over all rounds and its 95 % confidence interval. On a busy machine this is more
   * reliable than calls per second.
   */
  readonly morePercent: { readonly median: number; readonly from: number; readonly to: number };
}

/**
 * Measures the CPU overhead of tracing. Sends the same requests to one apiserver, alternating between the
 * variants. Ctrl-C or SIGTERM stops after the current round and still prints the results. Fewer rounds give
 * wider confidence intervals.
 */
export async function benchTrace(requestedOptions: TraceBenchOptions): Promise<void> {
  const options = { ...requestedOptions, rounds: Math.max(roundsMin, requestedOptions.rounds) };
  const main = join(options.root, 'dist/apiserver.mjs');
  const directory = mkdtempSync(join(tmpdir(), 'kubelab-bench-trace-'));
  const cluster = await ApiCluster.create({ root: options.root, directory, main });
  const abortController = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => abortController.abort());
  try {
    await cluster.start();
    const measurements: Measurement[] = [];
    for (const row of rows)
      if (!abortController.signal.aborted)
        measurements.push(
          ...(await measureRow(cluster, row, { rounds: options.rounds, stop: abortController.signal })),
        );
    printReport(options, measurements);
  } finally {
    await cluster.stop();
    rmSync(directory, { recursive: true, force: true });
  }
}

type Row = (typeof rows)[number];

async function measureRow(
  cluster: ApiCluster,
  row: Row,
  { rounds, stop }: { readonly rounds: number; readonly stop: AbortSignal },
): Promise<Measurement[]> {
  const allSamples: VariantSamples[] = variants.map((variant) => ({ ...variant, cpuUs: [], perSecond: [] }));
  for (let slice = 0; slice < warmUpSlices; slice += 1)
    for (const samples of allSamples)
      await measureSlice(cluster, { ...samples, cpuUs: [], perSecond: [] }, row);
  for (let round = 0; round < rounds && (round === 0 || !stop.aborted); round += 1) {
    // Rotate the order, because the position in a round affects the result.
    for (let position = 0; position < allSamples.length; position += 1) {
      const samples = allSamples[(position + round) % allSamples.length];
      if (samples !== undefined) await measureSlice(cluster, samples, row);
    }
  }
  const [baselineSamples] = allSamples;
  return allSamples.map(({ name, cpuUs, perSecond }) => ({
    row: row.name,
    variant: name,
    rounds: cpuUs.length,
    perSecond: median(perSecond),
    cpuUs: median(cpuUs),
    morePercent: medianWithInterval(
      cpuUs.map((us, round) => 100 * (us / (baselineSamples?.cpuUs[round] ?? us) - 1)),
    ),
  }));
}

async function measureSlice(
  cluster: ApiCluster,
  samples: VariantSamples,
  { call, calls }: Row,
): Promise<void> {
  const startedAtMs = performance.now();
  const startCpuMs = cluster.totalCpuMs();
  let startedCalls = 0;
  const runClient = async () => {
    while (startedCalls < calls) {
      startedCalls += 1;
      const traceparent = samples.traceparent();
      await call(cluster, traceparent === undefined ? {} : { traceparent });
    }
  };
  await Promise.all(Array.from({ length: clientCount }, runClient));
  samples.cpuUs.push(((cluster.totalCpuMs() - startCpuMs) * 1_000) / calls);
  samples.perSecond.push((calls * 1_000) / (performance.now() - startedAtMs));
}

/** Creates a `traceparent` header: https://www.w3.org/TR/trace-context/ */
function randomTraceparent(flags: '00' | '01'): string {
  return `00-${randomBytes(16).toString('hex')}-${randomBytes(8).toString('hex')}-${flags}`;
}

type Headers = Readonly<Record<string, string>>;

const configMapsPath = '/api/v1/namespaces/default/configmaps';
let createdCount = 0;

async function createConfigMap(cluster: ApiCluster, headers: Headers): Promise<void> {
  createdCount += 1;
  const metadata = { name: `c-${createdCount}` };
  const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { a: 'b' } };
  expectCode((await cluster.call('POST', configMapsPath, body, headers)).code, 201);
}

async function getConfigMap(cluster: ApiCluster, headers: Headers): Promise<void> {
  expectCode((await cluster.call('GET', `${configMapsPath}/c-1`, undefined, headers)).code, 200);
}

function expectCode(code: number, expectedCode: number): void {
  if (code !== expectedCode) throw new Error(`answered ${code}, not ${expectedCode}`);
}

/**
 * Returns the median and its 95 % confidence interval, which lies between two ranks of the sorted values
 * (binomial distribution, in its normal approximation). This works for any distribution of the values,
 * and outliers do not affect it.
 */
function medianWithInterval(values: readonly number[]) {
  const sorted = [...values].sort((a, b) => a - b);
  // The factor 0.98 is half of 1.96, the z-score for 95%.
  const rank = Math.max(0, Math.floor(sorted.length / 2 - 0.98 * Math.sqrt(sorted.length)));
  return { median: median(values), from: sorted[rank] ?? 0, to: sorted[sorted.length - 1 - rank] ?? 0 };
}

function printReport({ root, json }: TraceBenchOptions, figures: readonly Measurement[]): void {
  const runInfo = { ...describeMachine(root), rounds: Math.min(...figures.map(({ rounds }) => rounds)) };
  if (json) {
    process.stdout.write(`${JSON.stringify({ name: 'trace', ...runInfo, figures }, undefined, 2)}\n`);
    return;
  }
  const lines = figures.map(({ row, variant, perSecond, cpuUs, morePercent }) => {
    const { from, to } = morePercent;
    const rate = `${perSecond.toFixed(0).padStart(6)}/s`;
    const cpu = `${cpuUs.toFixed(0).padStart(6)} us of CPU time per call`;
    const overhead = `${formatSigned(morePercent.median).padStart(6)} % (95 %: ${formatSigned(from)} to ${formatSigned(to)})`;
    return `${row.padEnd(18)} ${variant.padEnd(20)} ${rate} ${cpu}  ${overhead}`;
  });
  const headerLine = `${runInfo.machine}, commit ${runInfo.commit}, ${runInfo.rounds} rounds of one slice each by turns, ${clientCount} clients; % against off`;
  process.stdout.write(`${[headerLine, ...lines].join('\n')}\n`);
}

function formatSigned(percent: number): string {
  return `${percent < 0 ? '' : '+'}${percent.toFixed(1)}`;
}
