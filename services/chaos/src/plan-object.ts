import {
  type FaultObjectStatus,
  type FaultPhase,
  type FaultRecord,
  type FaultSchedule,
  formatDuration,
} from '@kubelab/chaos';

export interface PlanInput {
  readonly uid: string;
  readonly createdAtMs: number;
  readonly schedule: FaultSchedule;
  readonly status: FaultObjectStatus;
  /** The engine's records of this object's injections. */
  readonly records: readonly FaultRecord[];
  readonly nowMs: number;
}

export interface FaultObjectPlan {
  /** The zero-based index of the injection that is due now (a schedule can repeat a fault), or undefined. */
  readonly dueInjection: number | undefined;
  /** The delay until the next check. */
  readonly recheckAfterMs: number | undefined;
  readonly status: {
    readonly phase: FaultPhase;
    readonly message: string;
    readonly record: FaultRecord | undefined;
  };
}

/**
 * Returns the key `UID/NUMBER` that connects an injection to its object, so that no injection happens twice.
 */
export function injectionKey(uid: string, index: number): string {
  return `${uid}/${index}`;
}

/**
 * Decides for the Fault controller whether a Fault object is due for injection, when to check it again, and
 * which status to report. Pure.
 */
export function planFaultObject({
  uid,
  createdAtMs,
  schedule,
  status,
  records,
  nowMs,
}: PlanInput): FaultObjectPlan {
  // A record's `object` field holds its `injectionKey`.
  const injectionIndexes = records.map(({ object = '' }) => Number(object.slice(uid.length + 1)));
  // The engine drops old records, so the injection count in the object's status can be higher.
  const injectionCount = Math.max(status.injections ?? 0, ...injectionIndexes.map((index) => index + 1));
  const record = records.find(({ object }) => object === injectionKey(uid, injectionCount - 1));
  const currentPhase = phaseOf(record, status);
  const isActive = record?.state === 'active' || record?.state === 'injecting';
  const idlePlan = {
    dueInjection: undefined,
    recheckAfterMs: undefined,
    status: { ...currentPhase, record },
  };
  if (isActive || injectionCount >= schedule.times) return idlePlan;
  const lastInjectedAtMs = record?.injectedAtMs ?? Date.parse(status.injectedAt ?? '');
  const dueAtMs =
    injectionCount === 0 || schedule.everyMs === undefined
      ? createdAtMs + schedule.startAfterMs
      : (Number.isNaN(lastInjectedAtMs) ? nowMs : lastInjectedAtMs) + schedule.everyMs;
  if (dueAtMs <= nowMs) return { ...idlePlan, dueInjection: injectionCount };
  const remainingMs = dueAtMs - nowMs;
  if (injectionCount > 0) return { ...idlePlan, recheckAfterMs: remainingMs };
  const message = `will be injected ${formatDuration(schedule.startAfterMs)} after the object is created`;
  return {
    dueInjection: undefined,
    recheckAfterMs: remainingMs,
    status: { phase: 'Pending', message, record },
  };
}

function phaseOf(
  record: FaultRecord | undefined,
  status: FaultObjectStatus,
): { readonly phase: FaultPhase; readonly message: string } {
  // The engine never drops the record of an active fault. A missing record therefore means that the engine
  // was replaced (for example, envtest restarted), which ended the fault.
  if (record === undefined && status.phase === 'Injected')
    return { phase: 'Healed', message: 'the fault is no longer in effect' };
  if (record === undefined) return { phase: status.phase ?? 'Pending', message: status.message ?? '' };
  const phaseByState = {
    injecting: 'Pending',
    active: 'Injected',
    healed: 'Healed',
    failed: 'Failed',
  } as const;
  const message = [record.error ?? record.text, ...(record.warnings ?? [])].join('; ');
  return { phase: phaseByState[record.state], message };
}
