import type { MessageRecord } from '@kubelab/telemetry';
import { isObserver, isObserverMessage, RoutineContext } from '@kubelab/telemetry/contents';
import { hidesRoutine, type TraceFilter } from './message-filter.js';
import { isTraffic } from './pod-traffic.js';

/** Names the hidden routine messages in help texts and messages. */
export const routineDescription = "leases, heartbeats, health checks and kubelab's own requests";
export const routineHiddenNote = `${routineDescription} are hidden; --all shows them`;

/** Applies the filter of `kubelab trace` to routine messages. */
export class RoutineMessages extends RoutineContext {
  /** Reports whether a message that matches the filter is left out, because the user has not asked for it. */
  hides(record: MessageRecord, filter: Omit<TraceFilter, 'follow' | 'output'>, isAttempt = false): boolean {
    if (filter.all || (filter.kind ?? filter.id) !== undefined || isTraffic(record)) return false;
    const isRequested = [
      (filter.from ?? filter.between) && record.from,
      (filter.to ?? filter.between) && record.to,
    ].some((name) => isObserver(name ?? ''));
    if (isObserverMessage(record) && !isRequested) return true;
    // A Lease renewal that fails or is retried is not routine.
    return !isAttempt && hidesRoutine(filter) && this.isRoutine(record);
  }
}
