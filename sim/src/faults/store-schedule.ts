// Generates the random fault schedule for a simulation of an etcd cluster.

import { formatDuration, type LinkDisturbance } from '@kubelab/chaos';
import type { Random } from '@kubelab/world';
import { type DamageKind, damages } from './damage.js';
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
  | DataLoss
  /** Changes of leadership and membership (etcd-admin.ts). */
  | { readonly kind: 'transfer' | 'grow' | 'remove' | 'replace' };

/** Crashes a member, and restarts it from a disk that has lost synced data. */
export interface DataLoss {
  readonly kind: 'dataLoss';
  readonly damage: DamageKind;
  /** In [0, 1). Selects the position in a damaged file. */
  readonly at: number;
  /**
   * The member is cut off for this long before it is copied. A leader's copy then has uncommitted entries.
   */
  readonly cutMs: number;
  /** The time between the copy and the crash. */
  readonly copyAgeMs: number;
  readonly downMs: number;
  /**
   * Another follower is cut off, and the leader crashes as soon as the member can know of its loss. The
   * follower lacks committed entries, and could win with the member's vote.
   */
  readonly temptsToVote: boolean;
}

export interface LeaderCrash {
  /**
   * `elected`: the leader is cut off before it sends anything. `committed`: at the moment of its first
   * commit.
   * `known`: no step of the leader is awaited.
   */
  readonly from: 'known' | 'elected' | 'committed';
  /** How long the leader keeps running before it crashes. */
  readonly aliveMs: number;
  /** Whether the leader is cut off from the other members before it crashes. */
  readonly cut: boolean;
  /** A leader restarts earlier if the next one is awaited by one of its steps, and crashes first. */
  readonly downMs: number;
}

export const initialMemberCount = 3;
const leaderCrashesMax = 14;

const damageKinds = Object.keys(damages).filter((name): name is DamageKind => name in damages);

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
  const drawCrash = (): LeaderCrash => ({
    from: 'known',
    aliveMs: 20 + randomUpTo(130),
    cut: random.next() < 0.6,
    downMs: 20 + randomUpTo(250),
  });
  // Figure 8 of the Raft paper: each leader stays down until its successor crashes.
  const drawFigure8 = () =>
    (['known', 'elected', 'committed'] as const).map(
      (from): LeaderCrash => ({ from, aliveMs: 50 + randomUpTo(150), cut: true, downMs: 1_500 }),
    );
  const drawCrashes = () =>
    random.next() < 0.4
      ? drawFigure8()
      : Array.from({ length: 4 + random.int(leaderCrashesMax - 4) }, drawCrash);
  const drawDataLoss = (damage: DamageKind | undefined): TargetedFault => {
    const isLeader = random.next() < 0.5;
    const fault: DataLoss = {
      kind: 'dataLoss',
      damage: damage ?? 'an older copy of its folder',
      at: random.next(),
      cutMs: isLeader && random.next() < 0.7 ? 400 + randomUpTo(400) : 0,
      copyAgeMs: 100 + randomUpTo(900),
      downMs: 5 + randomUpTo(random.next() < 0.5 ? 30 : 600),
      temptsToVote: false,
    };
    return { target: isLeader ? 'leader' : randomMember(), fault };
  };
  // The member returns before the leader, which has no quorum meanwhile, steps down.
  const drawTemptation = (damage: DamageKind): TargetedFault => {
    const timing = { cutMs: 0, copyAgeMs: 200 + randomUpTo(300), downMs: 5 + randomUpTo(30) };
    return {
      target: randomMember(),
      fault: { kind: 'dataLoss', damage, at: random.next(), ...timing, temptsToVote: true },
    };
  };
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
    [0.7, () => drawDataLoss('an older copy of its folder')],
    [0.7, () => drawTemptation('an older copy of its folder')],
    [0.7, () => drawTemptation('a corrupt last write')],
    [1.5, () => drawDataLoss(damageKinds[random.int(damageKinds.length)])],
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
  return faults;
}

/** Describes a fault of the member `name` for the timeline. */
export function describeSimulatedFault(fault: SimulatedFault, name: string): string {
  switch (fault.kind) {
    case 'failingDisk':
      return `disk of ${name}: failing for ${formatDuration(Math.round(fault.durationMs))}`;
    case 'hunt':
      return `${fault.strikes.length} leaders crash one after the other`;
    case 'dataLoss':
      return `${name} is to restart with ${fault.damage}`;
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
