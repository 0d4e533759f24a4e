// Measures what an open Topology view costs a small idle cluster, in Chromium without a GPU.

import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { TestCluster } from '@kubelab/e2e';
import { listProcesses } from './containers/process-tree.js';
import { describeMachine } from './machine.js';
import { median } from './median.js';
import { BenchCluster } from './workloads/bench-cluster.js';

/** Components run a garbage collection 30 s after they start. */
const settleMs = 33_000;
const sampleMs = 10_000;
const pageSettleMs = 5_000;
/** The server keeps its streams open for ten seconds after a page has gone. */
const lingerMs = 12_000;
/** Headless Chromium cannot hide a page, so this does what a browser does for a hidden one. */
const hideScript = `
  Object.defineProperty(document, 'hidden', { value: true });
  window.requestAnimationFrame = () => 0;
  document.dispatchEvent(new Event('visibilitychange'));`;
const firstPodScript = `
  window.firstPodMs = new Promise((resolve) => new MutationObserver((_changes, observer) => {
    if (document.querySelector('[data-pod]') === null) return;
    observer.disconnect();
    requestAnimationFrame(() => setTimeout(() => resolve(performance.now())));
  }).observe(document, { childList: true, subtree: true }));`;

type Metrics = Record<string, number>;

export async function benchDashboard(options: {
  readonly root: string;
  readonly directory: string | undefined;
  readonly rounds: number;
  readonly json: boolean;
}): Promise<void> {
  const { root, directory, rounds, json } = options;
  const results = new Map([root, directory ?? root].map((checkout): [string, Metrics[]] => [checkout, []]));
  for (let round = 0; round < rounds; round += 1)
    for (const [checkout, samples] of results) samples.push(await measureCheckout(checkout));
  for (const [checkout, samples] of results) {
    const { commit, machine } = describeMachine(checkout);
    const lines = Object.keys(samples[0] ?? {}).map(
      (title) =>
        title.padEnd(44) +
        median(samples.map((sample) => sample[title] ?? Number.NaN))
          .toFixed(1)
          .padStart(8),
    );
    process.stdout.write(
      `${json ? JSON.stringify({ commit, machine, samples }) : [`${commit}, ${machine}`, ...lines].join('\n')}\n`,
    );
  }
}

async function measureCheckout(checkout: string): Promise<Metrics> {
  const cluster = new BenchCluster(checkout);
  try {
    await cluster.up(2, 0);
    await cluster.processes.kubelab('kubectl', 'apply', '-f', join(checkout, 'examples/echo.yaml'));
    return await measurePage(cluster.processes);
  } finally {
    await cluster.remove();
  }
}

async function measurePage(cluster: TestCluster): Promise<Metrics> {
  // Imported lazily, because Playwright would inflate the memory of other benchmarks.
  const { launchChromium } = await import('@kubelab/e2e/browser');
  const browser = await launchChromium();
  try {
    const devtools = await browser.newBrowserCDPSession();
    const readCpuSeconds = async () => ({
      browser: (await devtools.send('SystemInfo.getProcessInfo')).processInfo.reduce(
        (sum, { cpuTime }) => sum + cpuTime,
        0,
      ),
      cluster: [...listProcesses().values()]
        .filter(({ command }) => command.includes(cluster.dataDirectory))
        .reduce((sum, { cpuSeconds }) => sum + cpuSeconds, 0),
      atMs: performance.now(),
    });
    const sampleAfter = async (delayMs: number) => {
      await sleep(delayMs);
      const start = await readCpuSeconds();
      await sleep(sampleMs);
      const end = await readCpuSeconds();
      const percentOf = (part: 'browser' | 'cluster') =>
        (1e5 * (end[part] - start[part])) / (end.atMs - start.atMs);
      return { browser: percentOf('browser'), cluster: percentOf('cluster') };
    };
    const page = await browser.newPage({ viewport: { width: 1440, height: 900 } });
    await page.addInitScript(firstPodScript);
    const closed = await sampleAfter(settleMs);
    await page.goto((await cluster.kubelab('dashboard')).trim(), { waitUntil: 'commit' });
    await page.waitForSelector('[data-pod]');
    const metrics: Metrics = {
      'sign-in link to pods, ms': Number(await page.evaluate('firstPodMs')),
      'without a page, % of a CPU': closed.cluster + closed.browser,
    };
    const visible = await sampleAfter(pageSettleMs);
    await page.evaluate(hideScript);
    const hidden = await sampleAfter(lingerMs);
    for (const [state, usage] of Object.entries({ visible, hidden })) {
      metrics[`${state}: added % of a CPU`] = usage.browser + usage.cluster - closed.browser - closed.cluster;
      metrics[`${state}: of that, in the cluster`] = usage.cluster - closed.cluster;
    }
    return metrics;
  } finally {
    await browser.close();
  }
}
