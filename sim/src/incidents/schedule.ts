// Generates the random fault schedules that are used to test incident reports.

import type { Random } from '@kubelab/world';

/**
 * Pairs of action and target. `leader` and `follower` are etcd members, and `change` breaks a Service's
 * selector or port. Faults of the etcd leader are repeated to make them more likely, because overlapping etcd
 * faults are the hardest to report correctly.
 */
const faultChoices = [
  ['kill', 'leader'],
  ['kill', 'leader'],
  ['pause', 'leader'],
  ['pause', 'leader'],
  ['isolate', 'leader'],
  ['kill', 'follower'],
  ['pause', 'follower'],
  ['kill', 'apiserver'],
  ['pause', 'apiserver'],
  ['kill', 'controller-manager'],
  ['pause', 'scheduler'],
  ['kill', 'node'],
  ['change', 'selector'],
  ['change', 'port'],
] as const;

export interface PlannedFault {
  readonly action: (typeof faultChoices)[number][0];
  readonly role: (typeof faultChoices)[number][1] | 'history';
  /** The time since the previous fault. */
  readonly gapMs: number;
  /** How long the fault lasts before it is repaired. */
  readonly durationMs: number;
}

/** A fault that was injected, with its actual target and times. Times are milliseconds since the epoch. */
export interface Fault extends PlannedFault {
  /** A host, or the name of a Service. */
  readonly victim: string;
  /**
   * When the client sent the Service patch. `fromMs` is the time of the response, which a failover can delay.
   */
  sentAtMs?: number;
  fromMs: number;
  toMs: number;
}

const gapMsMax = 30_000;
/**
 * The minimum duration of each fault, so that the fault is reported. The history service needs 8 s to report
 * a component as unresponsive, and several seconds to report failing connections as an outage.
 */
const durationMsMin = { kill: 1_000, pause: 3_500, isolate: 9_000, change: 15_000 };

/**
 * Returns two or three faults. Short gaps are more likely, and one gap in eight is 0, which makes two faults
 * simultaneous.
 */
export function drawSchedule(random: Random): PlannedFault[] {
  return Array.from({ length: 2 + random.int(2) }, (_, index) => {
    const [action, role] = faultChoices[random.int(faultChoices.length)] ?? faultChoices[0];
    const gapMs = index === 0 || random.int(8) === 0 ? 0 : Math.round(random.next() ** 3 * gapMsMax);
    return {
      action,
      role,
      gapMs,
      durationMs: (role === 'node' ? 8_000 : durationMsMin[action]) + Math.round(random.next() ** 2 * 15_000),
    };
  });
}

/** The faults must last long enough to be detected by a starved history-0. */
const busyDurationMsMin = 18_000;

/** Returns one or two faults for a busy machine. The first comes after seconds of overload. */
export function drawBusySchedule(random: Random): PlannedFault[] {
  return drawSchedule(random)
    .filter((fault) => fault.action !== 'change')
    .slice(0, 2)
    .map((fault) => ({
      ...fault,
      gapMs: 5_000 + random.int(10_000),
      durationMs: Math.max(fault.durationMs, busyDurationMsMin),
    }));
}

const historyActions = ['pause', 'pause', 'kill', 'isolate'] as const;

/** Returns a fault of history-0, and component faults that begin meanwhile. Some of them outlast it. */
export function drawUnobservedSchedule(random: Random): PlannedFault[] {
  const action = historyActions[random.int(historyActions.length)] ?? 'pause';
  const faults = drawSchedule(random)
    .filter((fault) => fault.action !== 'change')
    .map((fault) => ({
      ...fault,
      gapMs: 500 + random.int(5_000),
      durationMs: random.int(4) === 0 ? 55_000 : fault.durationMs,
    }));
  return [{ action, role: 'history', gapMs: 0, durationMs: 9_000 + random.int(20_000) }, ...faults];
}
