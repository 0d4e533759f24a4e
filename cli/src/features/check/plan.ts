import type { Fault } from '@kubelab/chaos';
import type { Random } from '@kubelab/world';

export const faultKinds = ['kill', 'pause', 'partition'] as const;
export type FaultKind = (typeof faultKinds)[number];

/** A fault that `kubelab check` will inject into an etcd member. */
export interface PlannedFault {
  readonly atMs: number;
  readonly kind: FaultKind;
  /** The name of a member, or `leader` for the leader at that time. */
  readonly target: string;
  /** The duration of a pause or a partition. The supervisor restarts a killed member. */
  readonly activeMs: number;
  /** For a partition: whether messages to the member, from the member, or both are dropped. */
  readonly direction: 'both' | 'in' | 'out';
}

/** The time without faults at the beginning and at the end of the check. */
const faultFreeMs = 2_000;
/** The time between two faults: `min` plus a random part of `spread`. */
const pauseBetweenMs = { min: 1_000, spread: 2_000 };
const faultDurationMs = { min: 500, spread: 2_500 };
/** The share of faults that hit the leader. Faults of the other members hardly affect clients. */
const leaderProbability = 0.5;

/**
 * Plans random faults that never overlap, so a majority is always healthy and etcd must respond again after
 * an election. Pure: the same seed gives the same plan.
 */
export function planFaults(
  random: Random,
  options: {
    readonly durationMs: number;
    readonly kinds: readonly FaultKind[];
    readonly members: readonly string[];
  },
): PlannedFault[] {
  const { durationMs, kinds, members } = options;
  const faults: PlannedFault[] = [];
  for (let atMs = faultFreeMs; kinds.length > 0; ) {
    const kind = kinds[random.int(kinds.length)];
    const member = members[random.int(members.length)];
    const target = random.next() < leaderProbability ? 'leader' : member;
    const activeMs = faultDurationMs.min + random.next() * faultDurationMs.spread;
    const direction = (['both', 'both', 'in', 'out'] as const)[random.int(4)] ?? 'both';
    if (kind === undefined || target === undefined || atMs + activeMs + faultFreeMs > durationMs) break;
    faults.push({ atMs, kind, target, activeMs, direction });
    atMs += activeMs + pauseBetweenMs.min + random.next() * pauseBetweenMs.spread;
  }
  return faults;
}

const directionTexts = { both: '', in: ', cannot receive', out: ', cannot send' };

/**
 * Returns the fault to inject now and its description for the report (`what`), or undefined if it has no
 * target.
 */
export function resolveFault(
  { kind, target, direction }: PlannedFault,
  members: readonly string[],
  leader: string | undefined,
): { readonly fault: Fault; readonly what: string } | undefined {
  const name = target === 'leader' ? leader : target;
  if (name === undefined) return undefined;
  const what = `${kind} ${name}${name === leader ? ' (leader)' : ''}`;
  if (kind !== 'partition') return { fault: { kind, target: name }, what };
  const otherMembers = members.filter((member) => member !== name);
  if (otherMembers.length === 0) return undefined;
  const groups = direction === 'in' ? [otherMembers, [name]] : [[name], otherMembers];
  return { fault: { kind, groups, oneWay: direction !== 'both' }, what: what + directionTexts[direction] };
}
