// Generates the random fault schedule for a simulation of a whole cluster.

import type { Random } from '@kubelab/world';
import { type HostFault, partitionHost } from './host-fault.js';

/**
 * An entry of a fault schedule. Entries are independent, so a failing schedule can be shrunk by dropping
 * entries.
 */
export interface ClusterFaultEntry {
  readonly id: number;
  readonly atMs: number;
  readonly faults: readonly HostFault[];
}

/** `both` is listed twice, so that half of the partitions block both directions. */
const directions = ['both', 'both', 'in', 'out'] as const;
const downMsMax = 15_000;
const durationMsMax = 40_000;

export interface FaultHosts {
  readonly components: readonly string[];
  /**
   * The hosts of the clients that check watch events. These hosts can be partitioned, slowed or paused, but
   * are never killed, because that would lose their observations.
   */
  readonly watchers: readonly string[];
}

/**
 * Picks a random fault for `target`: a kill, a pause, a partition from all hosts or from one host, or added
 * latency.
 */
function drawFaultsOf(random: Random, target: string, { components, watchers }: FaultHosts): HostFault[] {
  const drawDurationMs = (msMax = durationMsMax) => 200 + random.next() * random.next() * msMax;
  const direction = directions[random.int(directions.length)] ?? 'both';
  const roll = random.next();
  if (roll < 0.35 && !watchers.includes(target)) {
    const wholeNode = target.startsWith('node-') && random.next() < 0.4;
    return [{ kind: 'kill', target, wholeNode, durationMs: drawDurationMs(downMsMax) }];
  }
  if (roll < 0.5) return [{ kind: 'pause', target, durationMs: drawDurationMs() }];
  if (roll < 0.7) return [partitionHost(target, [...components, ...watchers], direction, drawDurationMs())];
  if (roll < 0.88) {
    const otherHosts = components.filter((other) => other !== target);
    return [
      partitionHost(target, [otherHosts[random.int(otherHosts.length)] ?? ''], direction, drawDurationMs()),
    ];
  }
  const latency = {
    delayMs: random.next() * 300,
    jitterMs: random.next() * 600,
    durationMs: drawDurationMs(),
  };
  return [
    { kind: 'link', from: target, to: '*', ...latency },
    { kind: 'link', from: '*', to: target, ...latency },
  ];
}

/** Generates random faults between `fromMs` and `untilMs`. Several faults may be active at once. */
export function drawClusterFaults(
  random: Random,
  hosts: FaultHosts,
  { gapMsMax, fromMs, untilMs }: { gapMsMax: number; fromMs: number; untilMs: number },
): ClusterFaultEntry[] {
  const entries: ClusterFaultEntry[] = [];
  const all = [...hosts.components, ...hosts.watchers];
  for (let atMs = fromMs; atMs < untilMs; atMs += random.next() * gapMsMax) {
    const host = all[random.int(all.length)] ?? '';
    entries.push({ id: entries.length, atMs, faults: drawFaultsOf(random, host, hosts) });
  }
  return entries;
}
