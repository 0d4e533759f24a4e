import { type Container, hasFeature, type Pod, type PodStatus, podKind } from '@kubelab/api';
import { type Client, isNotFound } from '@kubelab/client';
import type { Logger, Tracer } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import type { ProbeKind } from '../../probes/container.js';
import type { ContainerRuntime, ContainerStatus, PodSandbox } from '../../runtime/cri.js';
import { resizeStep } from '../admission/resize.js';
import { apiWaitMs, completesInTime } from '../api-wait.js';
import { recordReadiness } from '../containers/container-steps.js';
import { roundOf } from '../containers/restart-all.js';
import type { PodMemory, StatusWrite } from '../memory.js';
import { containersOf, isStaticPod } from '../spec.js';
import { listRunsWithMessages, type Runs } from './runs.js';
import { type ContainerView, type PodView, podStatus, statusPatch } from './status.js';
import { matchesApiStatus } from './written-status.js';

/**
 * The timeout for a static pod's status write. The write can block restarts of the pod, and the API itself
 * may be down until the pod restarts.
 */
const staticPodReportMsMax = 3_000;

/**
 * A write that has waited this long is cancelled if the status changes. Otherwise, the outdated status would
 * be written when the API is back.
 */
const outdatedWriteMs = 5_000;

const restarting = { reason: 'RestartingAllContainers' };

export interface StatusReporterDependencies {
  readonly world: World;
  readonly log: Logger;
  readonly tracer?: Tracer;
  readonly client: Client;
  readonly runtime: Pick<ContainerRuntime, 'ListContainers'>;
  readonly nodeIp: string;
  readonly nodeIpv6?: string | undefined;
  readonly resizePending: (uid: string) => PodView['resizePending'];
}

/** Writes a pod's status to the API if it changed. */
export class StatusReporter {
  readonly #dependencies: StatusReporterDependencies;

  constructor(dependencies: StatusReporterDependencies) {
    this.#dependencies = dependencies;
  }

  /** Resolves when the API has the current status. */
  async report(pod: Pod, memory: PodMemory, sandbox: PodSandbox | undefined): Promise<void> {
    await memory.slowWrite?.done;
    await (await this.#startWrite(pod, memory, sandbox))?.done;
  }

  /**
   * Like report(), but lets a slow write continue in the background, so that an API outage blocks neither
   * probes nor restarts. Returns the delay after which the caller must call again, so that a failed write is
   * retried.
   */
  async reportWithoutBlocking(pod: Pod, memory: PodMemory, sandbox: PodSandbox): Promise<number> {
    const wasWriting = memory.slowWrite !== undefined;
    const write = await this.#startWrite(pod, memory, sandbox);
    if (write === undefined) return wasWriting ? apiWaitMs : Number.POSITIVE_INFINITY;
    if (await completesInTime(this.#dependencies.world.timers, write.done)) return Number.POSITIVE_INFINITY;
    const done = write.done
      .catch((error: unknown) => {
        // The write may have been executed, so the stored status is unknown.
        memory.written = '';
        this.#dependencies.log.debug(
          { pod: pod.metadata.name, error },
          'the status write failed; will retry',
        );
      })
      .finally(() => {
        memory.slowWrite = undefined;
      });
    memory.slowWrite = { ...write, done };
    return apiWaitMs;
  }

  /** Returns undefined if the status is unchanged, or if another write is running. */
  async #startWrite(
    pod: Pod,
    memory: PodMemory,
    sandbox: PodSandbox | undefined,
  ): Promise<StatusWrite | undefined> {
    const runs =
      sandbox === undefined
        ? undefined
        : await listRunsWithMessages(this.#dependencies, pod, memory, sandbox);
    const { world, nodeIp, nodeIpv6 } = this.#dependencies;
    const status = podStatus(pod, {
      containers: viewsOf(pod, memory, runs),
      podIp: sandbox?.ip,
      hostIp: nodeIp,
      additionalPodIps: sandbox?.additionalIps ?? [],
      additionalHostIps: nodeIpv6 === undefined ? [] : [nodeIpv6],
      nowMs: world.clock.nowMs(),
      ...(memory.failure === undefined ? {} : { failure: memory.failure }),
      isRestartingAll: roundOf(pod, memory, runs).isNew,
      reportsPodResources: hasFeature(world, 'InPlacePodLevelResourcesVerticalScaling'),
      resizePending: this.#dependencies.resizePending(pod.metadata.uid ?? ''),
    });
    // Ignore the times of conditions in the comparison: they change only together with the conditions.
    const conditionsWithoutTimes = status.conditions?.map(({ lastTransitionTime: _time, ...rest }) => rest);
    const statusJson = JSON.stringify({ ...status, conditions: conditionsWithoutTimes });
    const nowMs = world.clock.monotonicMs();
    const { slowWrite } = memory;
    if (slowWrite !== undefined) {
      if (slowWrite.statusJson !== statusJson && nowMs - slowWrite.startedMs >= outdatedWriteMs) slowWrite.cancel.abort();
      return undefined;
    }
    // The mirror Pod of a static pod was recreated and has no status yet.
    const isNewMirror = pod.status?.podIP === undefined && memory.written !== undefined && isStaticPod(pod);
    if (memory.written === statusJson && !isNewMirror && matchesApiStatus(pod, status)) return undefined;
    const write = { statusJson, startedMs: nowMs, cancel: new AbortController() };
    return { ...write, done: this.#write(pod, memory, status, write) };
  }

  async #write(
    pod: Pod,
    memory: PodMemory,
    status: PodStatus,
    { statusJson, cancel }: Omit<StatusWrite, 'done'>,
  ): Promise<void> {
    const { world, client, tracer } = this.#dependencies;
    const { namespace, name } = pod.metadata;
    try {
      const target = { namespace, name, subresource: 'status' };
      const patch = { status: statusPatch(status) };
      const limit = isStaticPod(pod) ? { deadlineMs: staticPodReportMsMax } : {};
      const timeMs = tracer?.nowMs();
      const updated = await client
        .for<Pod>(podKind)
        .patch(target, 'strategic', patch, { trace: memory.trace, signal: cancel.signal, ...limit });
      recordReadiness({ tracer, clock: world.clock }, { pod, memory }, status, timeMs);
      memory.written = statusJson;
      memory.writtenVersion = updated.metadata.resourceVersion;
    } catch (error) {
      if (!isNotFound(error)) throw error; // The pod was deleted; the informer will report it.
    }
  }
}

/** Combines the runs of a pod's containers with the results of their probes and resizes. */
export function viewsOf(pod: Pod, memory: PodMemory, runs?: Runs): Map<string, ContainerView> {
  const { outdated } = roundOf(pod, memory, runs);
  return new Map(
    containersOf(pod).map((container) => {
      const view = viewOf(container, memory, runs?.get(container.name) ?? []);
      const isOutdated = outdated.some(({ name }) => name === container.name);
      return [
        container.name,
        isOutdated ? { ...view, isOutdated, waiting: view.waiting ?? restarting } : view,
      ];
    }),
  );
}

function viewOf(container: Container, memory: PodMemory, runs: readonly ContainerStatus[]): ContainerView {
  const containerMemory = memory.containers.get(container.name);
  const verdict = (kind: ProbeKind, probe: object | undefined) =>
    probe === undefined ||
    (containerMemory?.run?.id === runs[0]?.id &&
      containerMemory?.run?.counters.get(kind)?.counter.verdict === true);
  const isRunning = runs[0]?.state === 'CONTAINER_RUNNING';
  const started = isRunning && verdict('startup', container.startupProbe);
  const differs = resizeStep(container, containerMemory?.actuated ?? container.resources ?? {}) !== 'none';
  return {
    runs,
    waiting: containerMemory?.waiting,
    actuated: containerMemory?.actuated,
    resizing: isRunning && (differs || containerMemory?.resizeError !== undefined),
    resizeError: containerMemory?.resizeError,
    started,
    ready: started && verdict('readiness', container.readinessProbe),
  };
}
