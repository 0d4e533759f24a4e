// The spec and status of the Fault custom resource, with which users inject faults through the Kubernetes
// API.

import { isRecord } from '@kubelab/world/helpers';
import { type Fault, parseFault } from './faults.js';
import { FaultError } from './fields.js';
import { parseDuration } from './quantities.js';

export const faultGroup = 'chaos.kubelab.dev';
export const faultVersion = 'v1';
/** Keeps a deleted fault object until the fault has been healed. */
export const faultFinalizer = 'chaos.kubelab.dev/heal';

/** When and how often a fault is injected. */
export interface FaultSchedule {
  readonly startAfterMs: number;
  /** The time between injections. Undefined: inject once. */
  readonly everyMs: number | undefined;
  /** The total number of injections. Infinity if there is no limit. */
  readonly times: number;
}

export type FaultPhase = 'Pending' | 'Injected' | 'Healed' | 'Failed';

export interface FaultObjectStatus {
  readonly phase?: FaultPhase;
  /** A short description of the target: instances or groups. */
  readonly target?: string;
  readonly message?: string;
  readonly injections?: number;
  /** The time of the last injection (RFC 3339). */
  readonly injectedAt?: string;
  readonly healedAt?: string;
  /** The id of the last injection, as in `kubelab chaos list`. */
  readonly id?: string;
  /**
   * How many requests, packets or connections the last injection affected. Set for API faults and pod network
   * faults.
   */
  readonly hits?: number;
  /** The pods (`NAMESPACE/NAME`) and the whole nodes that the last injection selected. */
  readonly pods?: readonly string[];
  readonly nodes?: readonly string[];
  /** `Injected` stays true after the fault has ended, so a client that waits for it misses no short fault. */
  readonly conditions?: readonly {
    readonly type: 'Injected';
    readonly status: 'True';
    readonly lastTransitionTime: string;
  }[];
}

export interface ParsedFaultSpec {
  readonly fault: Fault;
  readonly schedule: FaultSchedule;
  readonly reason: string | undefined;
}

/**
 * Parses the spec of a fault object: the fields of a fault, and in addition `schedule`
 * and `reason`. Throws FaultError.
 */
export function parseFaultSpec(spec: unknown): ParsedFaultSpec {
  if (!isRecord(spec)) throw new FaultError('spec', 'must describe a fault');
  const { schedule, reason, ...fault } = spec;
  const parsedSpec = {
    fault: parseFault(fault, 'spec'),
    schedule: parseSchedule(schedule),
    reason: typeof reason === 'string' ? reason : undefined,
  };
  const { everyMs } = parsedSpec.schedule;
  const { durationMs } = parsedSpec.fault;
  if (everyMs !== undefined && durationMs !== undefined && everyMs <= durationMs)
    throw new FaultError('spec.schedule.every', 'must be longer than the duration');
  return parsedSpec;
}

function parseSchedule(schedule: unknown): FaultSchedule {
  const { startAfter, every, times } = isRecord(schedule) ? schedule : {};
  const parseMs = (value: unknown, field: string): number | undefined => {
    if (value === undefined || value === null) return undefined;
    const ms = typeof value === 'string' ? parseDuration(value) : undefined;
    if (ms !== undefined && ms >= 0) return ms;
    throw new FaultError(`spec.schedule.${field}`, 'must be a duration such as 30s or 5m');
  };
  const everyMs = parseMs(every, 'every');
  if (
    times !== undefined &&
    times !== null &&
    !(typeof times === 'number' && Number.isInteger(times) && times > 0)
  )
    throw new FaultError('spec.schedule.times', 'must be a whole number above 0');
  const defaultTimes = everyMs === undefined ? 1 : Number.POSITIVE_INFINITY;
  return {
    startAfterMs: parseMs(startAfter, 'startAfter') ?? 0,
    everyMs,
    times: typeof times === 'number' ? (everyMs === undefined ? 1 : times) : defaultTimes,
  };
}
