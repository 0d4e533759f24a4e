import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describeMachine } from '../machine.js';
import { median } from '../median.js';
import { benchNftables, formatNftablesResults } from './nftables.js';
import { type ProxyServer, type Servers, startServers } from './servers.js';

export interface ProxyBenchOptions {
  readonly root: string;
  readonly rounds: number;
  readonly seconds: number;
  /** Runs only rows whose name contains this text. */
  readonly only: string | undefined;
  readonly json: boolean;
}

const clientCount = 50;

/** The benchmark cases. `goal` is the fraction of HAProxy's rate that kube-proxy should reach. */
const rows = [
  { name: 'new connections', unit: '/s', path: '/', headers: ['Connection: close'], goal: 0.6 },
  { name: 'requests on kept connections', unit: '/s', path: '/', headers: [], goal: 0.8 },
  { name: 'throughput', unit: ' MB/s', path: '/large', headers: [], goal: 0.7 },
] as const;

type Row = (typeof rows)[number];
type Proxies = Servers['proxies'];

interface Sample {
  readonly rate: number;
  /** Operations per second of the proxy's CPU time. Other work on the machine hardly affects it. */
  readonly perCpuSecond: number;
}

/** The results of both proxies in consecutive runs. */
interface SamplePair {
  readonly haproxy: Sample;
  readonly kubeProxy: Sample;
}

/**
 * Compares kube-proxy with HAProxy. Both have one thread and forward TCP to the same nginx. They are measured
 * in alternating one-second runs, and the ratio is the median of all runs, so other work on the machine
 * affects both.
 */
export async function benchProxy(options: ProxyBenchOptions): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'kubelab-bench-proxy-'));
  const servers = await startServers(options.root, directory);
  process.once('SIGINT', () => {
    servers.stop();
    process.exit(130);
  });
  try {
    const results = [];
    for (const row of rows) {
      if (options.only !== undefined && !row.name.includes(options.only)) continue;
      const pairs = await measureAlternately(servers.proxies, row, options.rounds * options.seconds);
      const medianOf = (selectValue: (pair: SamplePair) => number) => median(pairs.map(selectValue));
      results.push({
        name: row.name,
        unit: row.unit,
        goal: row.goal,
        haproxy: medianOf(({ haproxy }) => haproxy.rate),
        kubeProxy: medianOf(({ kubeProxy }) => kubeProxy.rate),
        ratio: medianOf(({ haproxy, kubeProxy }) => kubeProxy.rate / haproxy.rate),
        cpuRatio: medianOf(({ haproxy, kubeProxy }) => kubeProxy.perCpuSecond / haproxy.perCpuSecond),
      });
    }
    const selectedRows = rows.filter(({ name }) => options.only === undefined || name.includes(options.only));
    const nftables = await benchNftables(selectedRows, options);
    const report = { ...describeMachine(options.root), clients: clientCount, results, nftables };
    if (options.json) process.stdout.write(`${JSON.stringify(report, undefined, 2)}\n`);
    else process.stdout.write(`${formatReport(report)}\n${formatNftablesResults(nftables)}`);
  } finally {
    servers.stop();
    rmSync(directory, { recursive: true, force: true });
  }
}

async function measureAlternately(
  [haproxy, kubeProxy]: Proxies,
  row: Row,
  count: number,
): Promise<SamplePair[]> {
  const pairs: SamplePair[] = [];
  // The first round warms up the JIT compiler, and its result is discarded.
  for (let round = 0; round <= count; round += 1) {
    const isKubeProxyFirst = round % 2 === 1;
    const kubeProxySample = isKubeProxyFirst ? await measure(kubeProxy, row) : undefined;
    const haproxySample = await measure(haproxy, row);
    pairs.push({ haproxy: haproxySample, kubeProxy: kubeProxySample ?? (await measure(kubeProxy, row)) });
  }
  return pairs.slice(1);
}

async function measure(proxy: ProxyServer, row: Row): Promise<Sample> {
  const cpuSecondsBefore = proxy.cpuSeconds();
  const headerArgs = row.headers.flatMap((header) => ['-H', header]);
  const url = `http://127.0.0.1:${proxy.port}${row.path}`;
  const output = await run('wrk', ['-t1', `-c${clientCount}`, '-d1s', ...headerArgs, url]);
  const cpuSeconds = proxy.cpuSeconds() - cpuSecondsBefore;
  const requestCount = Number(/(\d+) requests in/.exec(output)?.[1]);
  const elapsedSeconds = Number(/requests in ([\d.]+)s/.exec(output)?.[1]);
  if (!(requestCount > 0) || !(elapsedSeconds > 0)) throw new Error(`unexpected output of wrk:\n${output}`);
  // For rows with responses of 1,000,000 bytes, requests per second equal MB per second.
  return { rate: requestCount / elapsedSeconds, perCpuSecond: requestCount / cpuSeconds };
}

function run(command: string, args: readonly string[]): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'inherit'] });
    let output = '';
    child.stdout.on('data', (data) => {
      output += String(data);
    });
    child.on('error', () => reject(new Error(`${command} cannot be run: install nginx, haproxy and wrk`)));
    child.on('close', () => resolve(output));
  });
}

interface Report {
  readonly machine: string;
  readonly commit: string;
  readonly results: readonly {
    readonly name: string;
    readonly unit: string;
    readonly goal: number;
    readonly haproxy: number;
    readonly kubeProxy: number;
    readonly ratio: number;
    readonly cpuRatio: number;
  }[];
}

function formatReport({ machine, commit, results }: Report): string {
  const lines = results.map(({ name, unit, haproxy, kubeProxy, ratio, cpuRatio, goal }) =>
    [
      name.padEnd(30),
      `${Math.round(haproxy)}${unit}`.padStart(12),
      `${Math.round(kubeProxy)}${unit}`.padStart(12),
      ratio.toFixed(2).padStart(7),
      cpuRatio.toFixed(2).padStart(14),
      goal.toFixed(1).padStart(6),
    ].join(''),
  );
  const headerRow = `${' '.repeat(35)}HAProxy  kube-proxy  ratio  per CPU time  goal`;
  return `${machine}, ${commit}, ${clientCount} clients\n${headerRow}\n${lines.join('\n')}\n`;
}
