// Computes the Ready, Status and Restarts columns of `kubectl get pods`.

import type { ContainerStatus, Pod } from '../generated/types.js';
import { ageText, noneText } from './column.js';

const hasCondition = ({ status }: Pod, type: string) =>
  status?.conditions?.some((condition) => condition.type === type && condition.status === 'True') === true;
const sidecarsOf = ({ spec }: Pod) =>
  (spec?.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always');
const isSidecar = (pod: Pod, { name }: ContainerStatus) => sidecarsOf(pod).some((spec) => spec.name === name);

/** The position of the init container for which the pod waits, or -1. */
function pendingInitIndex(pod: Pod): number {
  return (pod.status?.initContainerStatuses ?? []).findIndex(
    (status) =>
      status.state?.terminated?.exitCode !== 0 && !(status.started === true && isSidecar(pod, status)),
  );
}

/**
 * The containers that count for Ready and Restarts. During initialization these are the init containers up to
 * and including the first unfinished init container. Afterwards they are the sidecars and the main
 * containers.
 */
function countedStatuses(pod: Pod): { init: ContainerStatus[]; main: readonly ContainerStatus[] } {
  const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
  const pendingIndex = pendingInitIndex(pod);
  const init = initContainerStatuses.slice(0, pendingIndex < 0 ? undefined : pendingIndex + 1);
  if (pendingIndex >= 0 && !hasCondition(pod, 'Initialized')) return { init, main: [] };
  return { init: init.filter((status) => isSidecar(pod, status)), main: containerStatuses };
}

/** Number of ready containers and of all containers, with sidecars: `1/2`. */
export function readyText(pod: Pod): string {
  const { init, main } = countedStatuses(pod);
  const sidecars = init.filter((status) => status.started === true && isSidecar(pod, status));
  const readyContainers = [...sidecars, ...main].filter(
    ({ ready, state }) => ready && state?.running !== undefined,
  );
  return `${readyContainers.length}/${(pod.spec?.containers ?? []).length + sidecarsOf(pod).length}`;
}

export function readinessGatesText(pod: Pod): string {
  const gates = pod.spec?.readinessGates ?? [];
  const passedGates = gates.filter(({ conditionType }) => hasCondition(pod, conditionType));
  return gates.length === 0 ? noneText : `${passedGates.length}/${gates.length}`;
}

/** Returns the Table row condition `Completed` for a pod that has succeeded or failed. */
export function podRowConditions({ status }: Pod): object[] | undefined {
  const reason = status?.phase;
  if (reason !== 'Succeeded' && reason !== 'Failed') return undefined;
  const message = reason === 'Failed' ? 'The pod failed.' : 'The pod has completed successfully.';
  return [{ type: 'Completed', status: 'True', reason, message }];
}

/** Number of restarts and age of the last one: `3 (5m ago)`. */
export function restartsText(pod: Pod, nowMs: number): string {
  const { init, main } = countedStatuses(pod);
  const statuses = [...init, ...main];
  const restarts = statuses.reduce((sum, status) => sum + status.restartCount, 0);
  const finishTimes = statuses.flatMap((status) => status.lastState?.terminated?.finishedAt ?? []).sort();
  const lastFinishTime = finishTimes.at(-1);
  return restarts === 0 || lastFinishTime === undefined
    ? String(restarts)
    : `${restarts} (${ageText(lastFinishTime, nowMs)} ago)`;
}

/**
 * The status that kubectl shows for a pod. It depends on the phase, the reasons and the states of containers.
 */
export function statusText(pod: Pod): string {
  const { status, metadata } = pod;
  const isGated =
    status?.conditions?.some(
      (condition) => condition.type === 'PodScheduled' && condition.reason === 'SchedulingGated',
    ) === true;
  const baseText = isGated ? 'SchedulingGated' : (status?.reason ?? status?.phase ?? 'Unknown');
  // Sidecars may fail after the pod's work is done, so the other containers determine
  // the status of an initialized pod.
  const isInitialized = hasCondition(pod, 'Initialized');
  const init = initText(pod);
  const text = init === undefined || isInitialized ? containersText(pod, init ?? baseText) : init;
  if (metadata.deletionTimestamp === undefined) return text;
  if (status?.reason === 'NodeLost') return 'Unknown';
  return status?.phase === 'Succeeded' || status?.phase === 'Failed' ? text : 'Terminating';
}

/** Describes the first init container that is not finished. */
function initText(pod: Pod): string | undefined {
  const index = pendingInitIndex(pod);
  if (index < 0) return undefined;
  const { terminated, waiting } = pod.status?.initContainerStatuses?.[index]?.state ?? {};
  if (terminated !== undefined) return `Init:${terminationText(terminated)}`;
  const reason = waiting?.reason ?? '';
  if (reason !== '' && reason !== 'PodInitializing') return `Init:${reason}`;
  return `Init:${index}/${pod.spec?.initContainers?.length ?? 0}`;
}

function containersText(pod: Pod, baseText: string): string {
  let text = baseText;
  let hasRunningContainer = false;
  for (const { state, ready } of [...(pod.status?.containerStatuses ?? [])].reverse()) {
    if ((state?.waiting?.reason ?? '') !== '') text = state?.waiting?.reason ?? text;
    else if (state?.terminated !== undefined) text = terminationText(state.terminated);
    else if (ready && state?.running !== undefined) hasRunningContainer = true;
  }
  if (text !== 'Completed' || !hasRunningContainer) return text;
  return hasCondition(pod, 'Ready') ? 'Running' : 'NotReady';
}

function terminationText(
  terminated: NonNullable<NonNullable<ContainerStatus['state']>['terminated']>,
): string {
  if ((terminated.reason ?? '') !== '') return terminated.reason ?? '';
  return (terminated.signal ?? 0) !== 0 ? `Signal:${terminated.signal}` : `ExitCode:${terminated.exitCode}`;
}
