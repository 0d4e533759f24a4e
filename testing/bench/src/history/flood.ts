import { setTimeout as sleep } from 'node:timers/promises';
import { type Pod, podKind } from '@kubelab/api';
import { median } from '../median.js';
import type { BenchCluster } from '../workloads/bench-cluster.js';
import { readProcessMetrics } from '../workloads/process-metrics.js';
import type { HistoryClient } from './history-client.js';

const linesPerSecond = 5_000;
const pollMs = 50;
/** `countStoredLines` gives up if the history service (history-0) returns no new log line for this long. */
const silenceMaxMs = 30_000;

export interface FloodMetrics {
  /** The number of lines that the flooding pod wrote. */
  readonly written: number;
  /** The number of lines that the history service returned. */
  readonly stored: number;
  /** Lines whose number does not follow that of the previous line. */
  readonly outOfOrder: number;
  /** Time from when the quiet pod writes a line until a client that follows its log receives it. */
  readonly quietDelayMs: { readonly median: number; readonly max: number };
  /**
   * CPU usage by component, in percent of one core. The value for history-0 includes serving the polls for
   * the quiet pod's log.
   */
  readonly cpuPercent: Readonly<Record<string, number>>;
}

/** Writes numbered lines of 100 bytes, and compensates for late timers. */
const floodProgram = (lineCount: number) => `
  const startMs = Date.now();
  let next = 0;
  const timer = setInterval(() => {
    const due = Math.min(${lineCount}, ((Date.now() - startMs) * ${linesPerSecond}) / 1000);
    while (next < due) console.log(String(next++).padEnd(99, ' x'));
    if (next === ${lineCount}) clearInterval(timer);
  }, 10);`;

function buildPod(name: string, source: string): Pod {
  const containers = [{ name: 'main', image: 'kubelab/node', args: ['-e', source] }];
  const spec = { containers, restartPolicy: 'Never', terminationGracePeriodSeconds: 1 } as const;
  return { apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace: 'default' }, spec };
}

/**
 * Checks how the history service copes with a log flood. Runs a pod that logs 5,000 lines per second and a
 * quiet pod that logs three, then reads the stored lines back.
 */
export async function measureFlood(
  cluster: BenchCluster,
  history: HistoryClient,
  seconds: number,
): Promise<FloodMetrics> {
  const pods = (await cluster.connect()).for<Pod>(podKind);
  const componentPids = await Promise.all(
    ['history-0', 'node-1'].map(async (name) => [name, (await cluster.component(name)).pid] as const),
  );
  const written = Math.round(seconds * linesPerSecond);
  // A query for no lines returns a cursor at the current end of the stored logs.
  const { position } = await history.queryLogs({ limit: 0 });
  await pods.create(buildPod('quiet', 'setInterval(() => console.log(Date.now()), 330)'));
  await pods.create(buildPod('flood', floodProgram(written)));
  const readNewestLine = async () => (await history.queryLogs({ pod: 'flood', limit: 1 })).lines[0]?.text;
  for (let waitedMs = 0; (await readNewestLine()) === undefined; waitedMs += pollMs) {
    if (waitedMs > 4 * silenceMaxMs) throw new Error('no line of the pod was stored');
    await sleep(pollMs);
  }
  const cpuSecondsBefore = componentPids.map(([, pid]) => readProcessMetrics(pid).cpuSeconds);
  const delaysMs = await measureQuietPodDelaysMs(history, seconds);
  const cpuPercent = Object.fromEntries(
    componentPids.map(([name, pid], index) => [
      name,
      (100 * (readProcessMetrics(pid).cpuSeconds - (cpuSecondsBefore[index] ?? 0))) / seconds,
    ]),
  );
  const quietDelayMs = { median: median(delaysMs), max: Math.max(...delaysMs) };
  return { written, ...(await countStoredLines(history, position, written)), quietDelayMs, cpuPercent };
}

async function measureQuietPodDelaysMs(history: HistoryClient, seconds: number): Promise<number[]> {
  const delaysMs: number[] = [];
  let { position } = await history.queryLogs({ limit: 0 });
  for (const endAtMs = performance.now() + seconds * 1000; performance.now() < endAtMs; await sleep(pollMs)) {
    const response = await history.queryLogs({ pod: 'quiet', after: position });
    delaysMs.push(...response.lines.map(({ text }) => Date.now() - Number(text)));
    position = response.position;
  }
  return delaysMs;
}

async function countStoredLines(history: HistoryClient, startPosition: string, written: number) {
  let [position, stored, outOfOrder, lastLineNumber] = [startPosition, 0, 0, -1];
  for (let idleMs = 0; lastLineNumber < written - 1 && idleMs < silenceMaxMs; await sleep(pollMs)) {
    const response = await history.queryLogs({ pod: 'flood', after: position, limit: 10_000 });
    for (const { text } of response.lines) {
      const lineNumber = Number.parseInt(text, 10);
      if (lineNumber !== lastLineNumber + 1) outOfOrder += 1;
      lastLineNumber = lineNumber;
    }
    stored += response.lines.length;
    position = response.position;
    idleMs = response.lines.length === 0 ? idleMs + pollMs : 0;
  }
  return { stored, outOfOrder };
}
