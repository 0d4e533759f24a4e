import type { ContainerState, Pod, ContainerStatus as ReportedStatus } from '@kubelab/api';
import {
  type ContainerStatus,
  imageAnnotation,
  restartAllCountAnnotation,
  sandboxAttemptAnnotation,
} from '../../runtime/cri.js';
import type { PodSyncState } from '../sync-state.js';

/** Kubernetes' state for a container whose exit nobody observed. */
export const unknownExit = {
  exitCode: 137,
  reason: 'ContainerStatusUnknown',
  message: 'The container could not be located when the pod was terminated',
} as const;

/** A container's status shows its latest run and the one before it. */
const reportedRunsMax = 2;

interface ReportedRun {
  readonly status: ReportedStatus;
  readonly state: ContainerState;
  readonly attempt: number;
}

/**
 * Adds the runs that the pod's status shows but the runtime does not know, as after the loss of the node's
 * disk. A run that was running counts as terminated. So the restart policy applies to it, and the restart
 * count continues.
 */
export function withLostRuns(
  runs: ReadonlyMap<string, readonly ContainerStatus[]>,
  pod: Pod,
  podState: PodSyncState,
  nowMs: number,
): typeof runs {
  const { initContainerStatuses, containerStatuses, ephemeralContainerStatuses } = pod.status ?? {};
  const statuses = [initContainerStatuses, containerStatuses, ephemeralContainerStatuses].flatMap(
    (list) => list ?? [],
  );
  const allRuns = new Map(runs);
  for (const reportedRun of statuses.flatMap(reportedRunsOf)) {
    const { name } = reportedRun.status;
    const knownRuns = allRuns.get(name) ?? [];
    if (!isLost(reportedRun, knownRuns)) continue;
    // Remember the run, so that its time of exit and its round stay the same.
    const key = `${name}/${reportedRun.attempt}/${reportedRun.state.terminated?.reason}`;
    podState.lostRuns ??= new Map();
    const run = podState.lostRuns.get(key) ?? toExitedRun(reportedRun, pod, podState, nowMs);
    podState.lostRuns.set(key, run);
    allRuns.set(
      name,
      [...knownRuns, run].sort((a, b) => b.attempt - a.attempt),
    );
  }
  return allRuns;
}

/** Returns the runs that a container's status shows, latest first. */
function reportedRunsOf(status: ReportedStatus): ReportedRun[] {
  const { state = {}, lastState = {}, restartCount = 0, containerID } = status;
  const hasStarted = state.running !== undefined || state.terminated !== undefined;
  const latestRuns =
    hasStarted && containerID !== undefined ? [{ status, state, attempt: restartCount }] : [];
  if (lastState.terminated === undefined) return latestRuns;
  // During a back-off, the last state is that of the latest run.
  const isLatest = !hasStarted && lastState.terminated.containerID === containerID;
  const attempt = isLatest ? restartCount : restartCount - 1;
  return attempt < 0 ? latestRuns : [...latestRuns, { status, state: lastState, attempt }];
}

function isLost({ attempt }: ReportedRun, knownRuns: readonly ContainerStatus[]): boolean {
  if (knownRuns.some((run) => run.attempt === attempt)) return false;
  // A process that runs is the latest run, whatever the status says.
  if (knownRuns.some((run) => run.attempt < attempt && run.state === 'CONTAINER_RUNNING')) return false;
  // The kubelet itself removes older runs.
  return knownRuns.filter((run) => run.attempt > attempt).length < reportedRunsMax;
}

function toExitedRun(
  { status, state: { running, terminated }, attempt }: ReportedRun,
  { metadata: { uid = '' } }: Pod,
  { restartAllCount = 0 }: PodSyncState,
  nowMs: number,
): ContainerStatus {
  const { name, image = '', imageID } = status;
  const { exitCode = 0, reason = '', message = '' } = terminated ?? unknownExit;
  const startedAtMs = Date.parse((terminated ?? running)?.startedAt ?? '') || 0;
  return {
    id: `${uid}_${name}_${attempt}`,
    podSandboxId: uid,
    name,
    attempt,
    image,
    ...(imageID ? { imageRef: imageID } : {}),
    state: 'CONTAINER_EXITED',
    createdAtMs: startedAtMs,
    startedAtMs,
    finishedAtMs: Date.parse(terminated?.finishedAt ?? '') || nowMs,
    exitCode,
    reason,
    message,
    logPath: '',
    // The container did not fail by itself, so it restarts without a back-off.
    ...(reason === unknownExit.reason ? { interrupted: true } : {}),
    annotations: {
      [imageAnnotation]: image,
      // The run precedes every sandbox that the runtime has, so the init containers run again.
      [sandboxAttemptAnnotation]: '-1',
      [restartAllCountAnnotation]: String(restartAllCount),
    },
  };
}
