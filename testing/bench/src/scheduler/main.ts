import { Client } from '@kubelab/client';
import { MemoryApi } from '@kubelab/client/memory-api';
import { defaultConfiguration, Scheduler } from '@kubelab/scheduler';
import { silentTelemetry } from '@kubelab/telemetry';
import { createRealWorld } from '@kubelab/world';
import { describeMachine } from '../machine.js';
import { buildHollowNode, type Workload, workloads } from './workloads.js';

/** A workload that takes longer is stopped, and its results up to then are reported. */
const timeoutMs = 120_000;
const pollMs = 5;

export interface SchedulerBenchOptions {
  readonly root: string;
  readonly nodes: number;
  readonly pods: number;
  readonly only: string | undefined;
  readonly json: boolean;
}

interface Metrics {
  readonly workload: string;
  readonly nodes: number;
  readonly pods: number;
  readonly scheduled: number;
  readonly seconds: number;
  readonly podsPerSecond: number;
  /** Pods scheduled per second of CPU time, which approximates the rate on an otherwise idle machine. */
  readonly podsPerCpuSecond: number;
  readonly cycleP50Ms: number;
  readonly cycleP99Ms: number;
  readonly preempted: number;
}

const waitForNextPoll = () => new Promise<void>((resolve) => setTimeout(resolve, pollMs));
const roundTo = (value: number, digits: number) => Number(value.toFixed(digits));

/**
 * Runs a complete scheduler with informers, queue and bindings in this process. An in-memory replacement for
 * the apiserver encodes every object as JSON. The time runs from creating the first pod to the last binding.
 */
async function measureWorkload(workload: Workload, options: SchedulerBenchOptions): Promise<Metrics> {
  const world = createRealWorld({ host: 'bench' });
  const api = new MemoryApi();
  const { log } = silentTelemetry(world, 'scheduler', 'bench');
  for (let index = 0; index < options.nodes; index += 1) api.put('nodes', buildHollowNode(index));
  for (const { resource, object } of workload.objects) api.put(resource, object);
  for (const pod of workload.existingPods(options.nodes, options.pods)) api.put('pods', pod);
  const scheduler = new Scheduler({
    world,
    log,
    client: new Client(api),
    configuration: defaultConfiguration,
  });
  const abortController = new AbortController();
  const cycleTimesMs: number[] = [];
  scheduler.onDecision = ({ tookMs }) => cycleTimesMs.push(tookMs);
  scheduler.start();
  const schedulingLoop = scheduler.lead(abortController.signal);
  while (!scheduler.isLeader) await waitForNextPoll();
  const pods = workload.pendingPods(options.pods);
  const startedAtMs = performance.now();
  const cpuBefore = process.cpuUsage();
  for (const pod of pods) api.put('pods', pod);
  const countBoundPods = () => api.writeCount('POST pods/binding');
  while (countBoundPods() < pods.length && performance.now() - startedAtMs < timeoutMs)
    await waitForNextPoll();
  const seconds = (performance.now() - startedAtMs) / 1_000;
  const cpuUsed = process.cpuUsage(cpuBefore);
  abortController.abort();
  scheduler.stop();
  await schedulingLoop;
  cycleTimesMs.sort((a, b) => a - b);
  const quantile = (fraction: number) =>
    cycleTimesMs[Math.min(cycleTimesMs.length - 1, Math.floor(cycleTimesMs.length * fraction))] ?? 0;
  return {
    workload: workload.name,
    nodes: options.nodes,
    pods: pods.length,
    scheduled: countBoundPods(),
    seconds: roundTo(seconds, 2),
    podsPerSecond: Math.round(countBoundPods() / seconds),
    podsPerCpuSecond: Math.round(countBoundPods() / ((cpuUsed.user + cpuUsed.system) / 1e6)),
    cycleP50Ms: roundTo(quantile(0.5), 3),
    cycleP99Ms: roundTo(quantile(0.99), 3),
    preempted: api.writeCount('DELETE pods'),
  };
}

export async function benchScheduler(options: SchedulerBenchOptions): Promise<void> {
  const machineInfo = describeMachine(options.root);
  const rows: Metrics[] = [];
  for (const workload of workloads) {
    if (options.only !== undefined && !workload.name.includes(options.only)) continue;
    const metrics = await measureWorkload(workload, options);
    rows.push(metrics);
    if (!options.json)
      process.stdout.write(
        `${metrics.workload.padEnd(14)} ${metrics.podsPerSecond} pods/s, ${metrics.podsPerCpuSecond} per CPU second (${metrics.scheduled} of ${metrics.pods} on ${metrics.nodes} nodes, ${metrics.seconds} s), cycle p50 ${metrics.cycleP50Ms} ms, p99 ${metrics.cycleP99Ms} ms, ${metrics.preempted} preempted\n`,
      );
  }
  if (options.json) process.stdout.write(`${JSON.stringify({ ...machineInfo, rows })}\n`);
  else process.stdout.write(`${machineInfo.machine}, commit ${machineInfo.commit}\n`);
}
