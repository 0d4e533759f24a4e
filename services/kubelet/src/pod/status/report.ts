import { type Container, hasFeature, type Pod, type PodStatus, podKind } from '@kubelab/api';
import { type Client, isNotFound } from '@kubelab/client';
import type { Logger, Tracer } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import type { ProbeKind } from '../../probes/container.js';
import type { ContainerRuntime, ContainerStatus, PodSandbox } from '../../runtime/cri.js';
import { chooseResizeStep } from '../admission/resize.js';
import { apiWaitMs, completesInTime } from '../api-wait.js';
import { recordReadiness } from '../containers/container-steps.js';
import { currentRoundOf } from '../containers/restart-all.js';
import { containersOf, isStaticPod } from '../spec.js';
import type { PodSyncState, StatusWrite } from '../sync-state.js';
import { listRunsWithMessages, type Runs } from './runs.js';
import { type ContainerView, computePodStatus, type PodView, statusPatch } from './status.js';
import { matchesApiStatus } from './written-status.js';

/**
 * The timeout for a static pod's status write. The write can block restarts of the pod, and the API itself
 * may be down until the pod restarts.
 */
const staticPodWriteTimeoutMs = 3_000;

/**
 * A write that has waited this long is cancelled if the status changes. Otherwise, the outdated status would
 * be written when the API is back.
 */
const cancelOutdatedWriteAfterMs = 5_000;

/**
 * Kubernetes writes a new pod's status before it creates the sandbox, and controllers expect container
 * statuses soon after the binding. Pods that start within this time, such as hollow pods, save that write.
 */
const firstStatusDelayMs = 100;

const restartingAllState = { reason: 'RestartingAllContainers' };

export interface StatusReporterDependencies {
  readonly world: World;
  readonly log: Logger;
  readonly tracer?: Tracer;
  readonly client: Client;
  readonly runtime: Pick<ContainerRuntime, 'ListContainers'>;
  readonly nodeIp: string;
  readonly nodeIpv6?: string | undefined;
  readonly pendingResizeOf: (uid: string) => PodView['resizePending'];
}

/** Writes a pod's status to the API if it changed. */
export class StatusReporter {
  readonly #dependencies: StatusReporterDependencies;

  constructor(dependencies: StatusReporterDependencies) {
    this.#dependencies = dependencies;
  }

  /** Resolves when the API has the current status. */
  async report(pod: Pod, podState: PodSyncState, sandbox: PodSandbox | undefined): Promise<void> {
    await podState.backgroundWrite?.done;
    await (await this.#startWrite(pod, podState, sandbox))?.done;
  }

  /**
   * Like report(), but lets a slow write continue in the background, so that an API outage blocks neither
   * probes nor restarts. Returns the delay after which the caller must call again, so that a failed write is
   * retried.
   */
  async reportWithoutBlocking(
    pod: Pod,
    podState: PodSyncState,
    sandbox: PodSandbox | undefined,
  ): Promise<number> {
    const wasWriting = podState.backgroundWrite !== undefined;
    const write = await this.#startWrite(pod, podState, sandbox);
    if (write === undefined) return wasWriting ? apiWaitMs : Number.POSITIVE_INFINITY;
    return (await this.#awaitBriefly(pod, podState, write)) ? Number.POSITIVE_INFINITY : apiWaitMs;
  }

  /** Returns false if the write is slow. It then continues in the background. */
  async #awaitBriefly(pod: Pod, podState: PodSyncState, write: StatusWrite): Promise<boolean> {
    if (await completesInTime(this.#dependencies.world.timers, write.done)) return true;
    const done = write.done
      .catch((error: unknown) => {
        // The write may have been executed, so the stored status is unknown.
        podState.writtenStatus = '';
        this.#dependencies.log.debug(
          { pod: pod.metadata.name, error },
          'the status write failed; will retry',
        );
        return undefined;
      })
      .finally(() => {
        podState.backgroundWrite = undefined;
      });
    podState.backgroundWrite = { ...write, done };
    return false;
  }

  /**
   * Reports the containers of a new pod as waiting, unless `starting` finishes first. `starting` must not
   * write a status itself. Never rejects. Returns the pod with its stored status, whose times the next report
   * has to keep.
   */
  async reportSlowStart(pod: Pod, podState: PodSyncState, starting: Promise<unknown>): Promise<Pod> {
    const { world, log } = this.#dependencies;
    if (pod.status?.startTime !== undefined || podState.writtenStatus !== undefined) return pod;
    try {
      if (await completesInTime(world.timers, starting, firstStatusDelayMs)) return pod;
      const write = await this.#startWrite(pod, podState, undefined);
      if (write === undefined || !(await this.#awaitBriefly(pod, podState, write))) return pod;
      const status = await write.done;
      return status === undefined ? pod : { ...pod, status };
    } catch (error) {
      log.debug({ pod: pod.metadata.name, error }, 'the first status was not written; will retry');
      return pod;
    }
  }

  /** Returns undefined if the status is unchanged, or if another write is running. */
  async #startWrite(
    pod: Pod,
    podState: PodSyncState,
    sandbox: PodSandbox | undefined,
  ): Promise<StatusWrite | undefined> {
    const runs =
      sandbox === undefined
        ? undefined
        : await listRunsWithMessages(this.#dependencies, pod, podState, sandbox);
    const { world, nodeIp, nodeIpv6 } = this.#dependencies;
    const status = computePodStatus(pod, {
      containers: buildContainerViews(pod, podState, runs),
      podIp: sandbox?.ip,
      hostIp: nodeIp,
      additionalPodIps: sandbox?.additionalIps ?? [],
      additionalHostIps: nodeIpv6 === undefined ? [] : [nodeIpv6],
      nowMs: world.clock.nowMs(),
      ...(podState.failure === undefined ? {} : { failure: podState.failure }),
      isRestartingAll: currentRoundOf(pod, podState, runs).isNew,
      reportsPodResources: hasFeature(world, 'InPlacePodLevelResourcesVerticalScaling'),
      resizePending: this.#dependencies.pendingResizeOf(pod.metadata.uid ?? ''),
    });
    // Ignore the times of conditions in the comparison: they change only together with the conditions.
    const conditionsWithoutTimes = status.conditions?.map(({ lastTransitionTime: _time, ...rest }) => rest);
    const statusJson = JSON.stringify({ ...status, conditions: conditionsWithoutTimes });
    const nowMs = world.clock.monotonicMs();
    const { backgroundWrite } = podState;
    if (backgroundWrite !== undefined) {
      if (
        backgroundWrite.statusJson !== statusJson &&
        nowMs - backgroundWrite.startedAtMs >= cancelOutdatedWriteAfterMs
      )
        backgroundWrite.abortController.abort();
      return undefined;
    }
    // The mirror Pod of a static pod was recreated and has no status yet.
    const isNewMirror =
      pod.status?.podIP === undefined && podState.writtenStatus !== undefined && isStaticPod(pod);
    if (podState.writtenStatus === statusJson && !isNewMirror && matchesApiStatus(pod, status))
      return undefined;
    const write = { statusJson, startedAtMs: nowMs, abortController: new AbortController() };
    return { ...write, done: this.#patchStatus(pod, podState, status, write) };
  }

  async #patchStatus(
    pod: Pod,
    podState: PodSyncState,
    status: PodStatus,
    { statusJson, abortController }: Omit<StatusWrite, 'done'>,
  ): Promise<PodStatus | undefined> {
    const { world, client, tracer } = this.#dependencies;
    const { namespace, name } = pod.metadata;
    try {
      const target = { namespace, name, subresource: 'status' };
      const patch = { status: statusPatch(status, pod.status) };
      const deadlineOption = isStaticPod(pod) ? { deadlineMs: staticPodWriteTimeoutMs } : {};
      const sentAtMs = tracer?.nowMs();
      const updatedPod = await client.for<Pod>(podKind).patch(target, 'strategic', patch, {
        trace: podState.trace,
        signal: abortController.signal,
        ...deadlineOption,
      });
      recordReadiness({ tracer, clock: world.clock }, { pod, podState }, status, sentAtMs);
      podState.writtenStatus = statusJson;
      podState.writtenVersion = updatedPod.metadata.resourceVersion;
      return updatedPod.status;
    } catch (error) {
      if (!isNotFound(error)) throw error; // The pod was deleted; the informer will report it.
      return undefined;
    }
  }
}

/**
 * Combines each container's runs (one runtime status per start) with the results of its probes and resizes. A
 * run is outdated if it precedes the latest RestartAllContainers action.
 */
export function buildContainerViews(
  pod: Pod,
  podState: PodSyncState,
  runs?: Runs,
): Map<string, ContainerView> {
  const { outdatedRuns } = currentRoundOf(pod, podState, runs);
  return new Map(
    containersOf(pod).map((container) => {
      const view = buildContainerView(container, podState, runs?.get(container.name) ?? []);
      if (awaitsReplacement(pod, podState, view.runs[0]))
        return [
          container.name,
          { ...view, isOutdated: true, waiting: view.waiting ?? { reason: 'ContainerCreating' } },
        ];
      const isOutdated = outdatedRuns.some(({ name }) => name === container.name);
      return [
        container.name,
        isOutdated ? { ...view, isOutdated, waiting: view.waiting ?? restartingAllState } : view,
      ];
    }),
  );
}

function buildContainerView(
  container: Container,
  podState: PodSyncState,
  runs: readonly ContainerStatus[],
): ContainerView {
  const containerState = podState.containers.get(container.name);
  const probePasses = (kind: ProbeKind, probe: object | undefined) =>
    probe === undefined ||
    (containerState?.probeRun?.id === runs[0]?.id &&
      containerState?.probeRun?.probeStates.get(kind)?.counter.isPassing === true);
  const isRunning = runs[0]?.state === 'CONTAINER_RUNNING';
  const started = isRunning && probePasses('startup', container.startupProbe);
  const needsResize =
    chooseResizeStep(container, containerState?.actuated ?? container.resources ?? {}) !== 'none';
  return {
    runs,
    waiting: containerState?.waiting,
    actuated: containerState?.actuated,
    resizing: isRunning && (needsResize || containerState?.resizeError !== undefined),
    resizeError: containerState?.resizeError,
    started,
    ready: started && probePasses('readiness', container.readinessProbe),
  };
}

/** While its next image is pulled, a replaced container has neither crashed nor finished. */
function awaitsReplacement(pod: Pod, podState: PodSyncState, run: ContainerStatus | undefined): boolean {
  if (pod.metadata.deletionTimestamp !== undefined || podState.failure !== undefined) return false;
  return run?.state === 'CONTAINER_EXITED' && podState.containers.get(run.name)?.replacedRunId === run.id;
}
