// Generates the random fault schedule for a simulation of an etcd cluster.

import { formatDuration, type LinkDisturbance } from '@kubelab/chaos';
import type { Random } from '@kubelab/world';
import { type Direction, type HostFault, partitionHost } from './host-fault.js';

/**
 * An entry of a schedule, including all its random parameters. The schedule is drawn from the seed before the
 * run, so that a failing schedule can be shrunk by replaying subsets of its entries.
 */
export type StoreFaultEntry = { readonly id: number; readonly atMs: number } & TargetedFault;

interface TargetedFault {
  /** A member by its number, or the leader at that time. The fault is skipped if there is no such member. */
  readonly target?: number | 'leader';
  readonly fault: SimulatedFault | ((target: string, members: readonly string[]) => HostFault[]);
}

/** Faults that exist only in the etcd simulation. */
export type SimulatedFault =
  | { readonly kind: 'failingDisk'; readonly durationMs: number }
  /** Crashes and restarts a series of leaders, one per entry of `strikes` (Raft paper, figure 8). */
  | { readonly kind: 'hunt'; readonly strikes: readonly LeaderCrash[] }
  /** Flips a bit in the synced log while the member is down. `at` in [0, 1) selects the bit. */
  | { readonly kind: 'rot'; readonly at: number }
  /** Changes of leadership and membership (etcd-admin.ts). */
  | { readonly kind: 'transfer' | 'grow' | 'remove' | 'replace' };

export interface LeaderCrash {
  /** How long the leader keeps running before it crashes. */
  readonly aliveMs: number;
  /** Whether the leader is cut off from the other members before it crashes. */
  readonly cut: boolean;
  readonly downMs: number;
}

export const initialMemberCount = 3;
const leaderCrashesMax = 14;

/** `both` is repeated to make two-way partitions more likely. */
const directions = ['both', 'both', 'both', 'in', 'out'] as const;

/**
 * Returns all kinds of faults with their weights. Reordering the random draws changes the schedule of every
 * seed.
 */
function weightedFaults(random: Random): (readonly [weight: number, draw: () => TargetedFault])[] {
  const randomUpTo = (max: number) => random.next() * max;
  const randomMember = () => random.int(initialMemberCount);
  const drawDurationMs = () => 50 + randomUpTo(1_200);
  const drawDirection = () => directions[random.int(directions.length)] ?? 'both';
  const drawCrash = () => ({
    aliveMs: 20 + randomUpTo(130),
    cut: random.next() < 0.6,
    downMs: 20 + randomUpTo(250),
  });
  const drawCrashes = () => Array.from({ length: 4 + random.int(leaderCrashesMax - 4) }, drawCrash);
  const drawLinkRates = () => ({
    lossRate: randomUpTo(0.4),
    duplicateRate: randomUpTo(0.3),
    reorderRate: randomUpTo(0.5),
  });
  const drawDiskFault = (): TargetedFault =>
    random.next() < 0.5
      ? { target: randomMember(), fault: { kind: 'failingDisk', durationMs: drawDurationMs() } }
      : faultOn(randomMember(), { kind: 'disk', full: true, durationMs: drawDurationMs() });
  return [
    [2, () => faultOn(randomMember(), { kind: 'kill', durationMs: drawDurationMs() })],
    [1, () => powerCut(Array.from({ length: 5 }, () => randomUpTo(200)))],
    [1, () => partition(randomMember(), drawDurationMs(), drawDirection())],
    [1.5, () => partition('leader', 400 + randomUpTo(800), drawDirection())],
    [1, () => linkNoise(drawDurationMs(), { ...drawLinkRates(), jitterMs: randomUpTo(40) })],
    [0.7, () => faultOn(randomMember(), { kind: 'pause', durationMs: drawDurationMs() })],
    // The pause is long enough for the other members to elect a new leader.
    [1, () => pausedLeader({ pausedMs: 500 + randomUpTo(800), cutOffMs: 200 + randomUpTo(400) })],
    [0.5, () => faultOn('leader', { kind: 'pause', durationMs: 400 + randomUpTo(800) })],
    [
      1,
      () =>
        faultOn(randomMember(), {
          kind: 'disk',
          durationMs: drawDurationMs(),
          fsyncDelayMs: 20 + randomUpTo(300),
        }),
    ],
    [1, drawDiskFault],
    [1, () => ({ fault: { kind: 'hunt', strikes: drawCrashes() } })],
    [1, () => faultOn(randomMember(), { kind: 'clock', skewMs: (random.next() - 0.5) * 120_000 })],
    [0.4, () => ({ target: randomMember(), fault: { kind: 'rot', at: random.next() } })],
    [0.7, () => ({ target: randomMember(), fault: { kind: 'transfer' } })],
    [0.5, () => ({ fault: { kind: 'grow' } })],
    [0.4, () => ({ target: randomMember(), fault: { kind: 'remove' } })],
    [0.6, () => ({ target: randomMember(), fault: { kind: 'replace' } })],
  ];
}

type WithoutTarget<F> = F extends { readonly target: string } ? Omit<F, 'target'> : never;

function faultOn(target: TargetedFault['target'], fault: WithoutTarget<HostFault>): TargetedFault {
  return { target, fault: (name) => [{ ...fault, target: name }] };
}

/** Kills all members at once. `downMs` has the downtime of each member. */
function powerCut(downMs: readonly number[]): TargetedFault {
  return {
    fault: (_, members) =>
      members.map((target, index) => ({ kind: 'kill', target, durationMs: downMs[index] ?? 100 })),
  };
}

function partition(target: TargetedFault['target'], durationMs: number, direction: Direction): TargetedFault {
  return { target, fault: (name, members) => [partitionHost(name, members, direction, durationMs)] };
}

function linkNoise(durationMs: number, disturbance: LinkDisturbance): TargetedFault {
  return { fault: () => [{ kind: 'link', from: '*', to: '*', durationMs, ...disturbance }] };
}

/**
 * Pauses the leader and keeps it partitioned after it resumes, so that it still believes it is the leader.
 */
function pausedLeader({ pausedMs, cutOffMs }: { pausedMs: number; cutOffMs: number }): TargetedFault {
  return {
    target: 'leader',
    fault: (target, members) => [
      partitionHost(target, members, 'both', pausedMs + cutOffMs),
      { kind: 'pause', target, durationMs: pausedMs },
    ],
  };
}

/**
 * Draws the schedule of a seed up to `untilMs`. Several faults may be active at once. Each run omits some
 * kinds, so that the remaining kinds occur more often (swarm testing, Groce et al. 2012).
 */
export function drawFaults(random: Random, gapMsMax: number, untilMs: number): StoreFaultEntry[] {
  const weightedKinds = weightedFaults(random).map(([weight, draw]) => ({
    weight: random.next() < 0.75 ? weight : 0,
    draw,
  }));
  const totalWeight = weightedKinds.reduce((sum, { weight }) => sum + weight, 0);
  const faults: StoreFaultEntry[] = [];
  for (
    let atMs = 300 + random.next() * 400;
    atMs < untilMs && totalWeight > 0;
    atMs += random.next() * gapMsMax
  ) {
    let roll = random.next() * totalWeight;
    const kind = weightedKinds.find(({ weight }) => {
      roll -= weight;
      return roll < 0;
    });
    if (kind !== undefined) faults.push({ id: faults.length, atMs, ...kind.draw() });
  }
  // A member with a damaged log stays down, and blocks further changes of the membership. Keep only the last
  // log corruption, which also preserves the quorum.
  const extraCorruptions = faults.filter(({ fault }) => 'kind' in fault && fault.kind === 'rot').slice(0, -1);
  return faults.filter((entry) => !extraCorruptions.includes(entry));
}

/** Describes a fault of the member `name` for the timeline. */
export function describeSimulatedFault(fault: SimulatedFault, name: string): string {
  switch (fault.kind) {
    case 'failingDisk':
      return `disk of ${name}: failing for ${formatDuration(Math.round(fault.durationMs))}`;
    case 'hunt':
      return `${fault.strikes.length} leaders crash one after the other`;
    case 'rot':
      return `a bit flips in the log of ${name}, which is down`;
    case 'transfer':
      return `leadership is to go to ${name}`;
    case 'grow':
      return 'a new member is to learn, then to vote';
    case 'remove':
      return `${name} is to be removed`;
    case 'replace':
      return `${name} is to be removed, wiped, and to come back as a new member`;
    default:
      return fault satisfies never;
  }
}
