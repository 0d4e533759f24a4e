/**
 * Queries the recorded evidence of a failed failover test case (`row`) for the state of pods and Services at
 * a given time.
 */
import { matchesSelector } from '@kubelab/api';
import type { FaultPeriod, Period } from '../contract.js';
import type {
  EventRecord,
  Evidence,
  PodRecord,
  ServiceRecord,
  Timed,
  WorkloadRecord,
} from '../evidence/contract.js';
import { isSameObject } from '../evidence/records.js';
import type { Row } from './row.js';

/** The time in which a change of a pod normally reaches the API and every kube-proxy. */
export const endpointPropagationMs = 2_500;

export function stateAt<T extends Timed>(changes: readonly T[], timeMs: number): T | undefined {
  return changes.findLast((change) => change.timeMs <= timeMs);
}

export function nameOf({ key }: { readonly key: string }): string {
  return key.slice(key.indexOf('/') + 1);
}

export function podsOf({ pods }: Evidence, workload: WorkloadRecord): PodRecord[] {
  return pods.filter(({ owner }) => isSameObject(owner, workload));
}

export function servicesOf({ services }: Evidence, { namespace, labels }: WorkloadRecord): ServiceRecord[] {
  return services.filter(
    ({ key, selector }) =>
      key.startsWith(`${namespace}/`) && selector && matchesSelector({ matchLabels: selector }, labels),
  );
}

export function eventsOf({ events }: Evidence, pod: PodRecord, pattern: RegExp): EventRecord[] {
  return events.filter(
    ({ uid, reason, message }) => uid === pod.uid && pattern.test(`${reason}: ${message}`),
  );
}

export function isTargeted(fault: FaultPeriod | undefined, pod: PodRecord): boolean {
  return fault !== undefined && (fault.pods?.includes(pod.key) || (!!fault.node && fault.node === pod.node));
}

/** Whether a fault keeps the pod from responding, whatever its status says. */
export function isUnresponsive({ result }: Row, pod: PodRecord, timeMs: number): boolean {
  const restartsAt = (ms: number): string =>
    String(stateAt(pod.changes, ms)?.containers.map(({ restarts }) => restarts));
  return result.faults.some((fault) => {
    if (timeMs < fault.fromMs || timeMs >= (fault.healedMs ?? fault.toMs)) return false;
    if (fault.kind === 'node') return fault.node !== undefined && fault.node === pod.node;
    return (
      fault.kind === 'unresponsive' &&
      isTargeted(fault, pod) &&
      restartsAt(timeMs) === restartsAt(fault.fromMs)
    );
  });
}

/**
 * Whether the pod is ready and responsive. Terminating pods count, because they still get requests if the
 * Service has no other endpoints.
 */
export function canServe(row: Row, pod: PodRecord, timeMs: number): boolean {
  const exists = pod.removedMs === undefined || timeMs < pod.removedMs;
  return exists && stateAt(pod.changes, timeMs)?.isReady === true && !isUnresponsive(row, pod, timeMs);
}

export function isAvailable(row: Row, pod: PodRecord, timeMs: number): boolean {
  return canServe(row, pod, timeMs) && !stateAt(pod.changes, timeMs)?.isTerminating;
}

export function isEndpoint(
  { endpoints }: Evidence,
  { key }: ServiceRecord,
  pod: PodRecord,
  timeMs: number,
): boolean {
  const latestChange = endpoints.findLast((change) => change.service === key && change.timeMs <= timeMs);
  return latestChange?.ready.includes(pod.uid) ?? false;
}

/** The periods since the first fault in which a condition on these pods or their endpoints held. */
export function periodsWhere(
  row: Row,
  pods: readonly PodRecord[],
  condition: (timeMs: number) => boolean,
): Period[] {
  const timesMs = [
    ...row.result.faults.flatMap(({ fromMs, toMs, healedMs }) => [fromMs, healedMs ?? toMs]),
    ...[...row.endpoints, ...pods.flatMap(({ changes }) => changes)].map(({ timeMs }) => timeMs),
    ...pods.flatMap(({ removedMs }) => removedMs ?? []),
  ];
  const periods: Period[] = [];
  let fromMs: number | undefined;
  for (const timeMs of timesMs.filter((ms) => ms >= row.startMs).sort((a, b) => a - b)) {
    if (condition(timeMs)) {
      fromMs ??= timeMs;
    } else if (fromMs !== undefined) {
      periods.push({ fromMs, toMs: timeMs });
      fromMs = undefined;
    }
  }
  return fromMs === undefined ? periods : [...periods, { fromMs, toMs: row.result.toMs }];
}

/** The periods in which a workload that was available before had no available pod. */
export function findOutages(row: Row, workload: WorkloadRecord): Period[] {
  const pods = podsOf(row, workload);
  const isDown = (timeMs: number): boolean => !pods.some((pod) => isAvailable(row, pod, timeMs));
  return isDown(row.startMs - 1) ? [] : periodsWhere(row, pods, isDown);
}

/**
 * Whether the test's client, an Ingress (both `isEntry`) or another pod calls the workload, or the workload
 * was the only workload that the faults targeted.
 */
export function isInUse(row: Row, workload: WorkloadRecord): boolean {
  const podKeys = podsOf(row, workload).map(({ key }) => key);
  const targetedPods = row.result.faults.flatMap(({ pods = [] }) => pods);
  return (
    servicesOf(row, workload).some(
      ({ isEntry, callers }) => isEntry || callers.some((key) => !podKeys.includes(key)),
    ) ||
    (targetedPods.length > 0 && targetedPods.every((key) => podKeys.includes(key)))
  );
}

/** Quotes the last error logged in the period, as a sentence with a leading space, or returns ''. */
export function quoteLoggedError(pod: PodRecord, { fromMs, toMs }: Period): string {
  const logMessages = pod.logs
    .flatMap(({ lines }) => lines)
    .flatMap((line) => {
      const [time = '', ...words] = line.split(' ');
      return Date.parse(time) >= fromMs && Date.parse(time) <= toMs ? words.join(' ') : [];
    })
    // Indented lines belong to stack traces.
    .filter((text) => !/^(\s|\\t)/.test(text));
  const text =
    logMessages.findLast((line) => /fatal|panic/i.test(line)) ??
    logMessages.findLast((line) => /error|exception|fail|cannot|refused|timeout/i.test(line));
  return text === undefined ? '' : ` ${nameOf(pod)} logged "${text}".`;
}

/** The other workloads whose Services this workload calls. */
export function dependenciesOf(row: Row, workload: WorkloadRecord): WorkloadRecord[] {
  const podKeys = podsOf(row, workload).map(({ key }) => key);
  return row.workloads.filter(
    (other) =>
      other !== workload &&
      servicesOf(row, other).some(({ callers }) => callers.some((key) => podKeys.includes(key))),
  );
}
