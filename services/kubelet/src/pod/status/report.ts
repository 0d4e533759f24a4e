import { type Container, hasFeature, type Pod, podKind } from '@kubelab/api';
import { type Client, isNotFound } from '@kubelab/client';
import type { Tracer } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import type { ProbeKind } from '../../probes/container.js';
import type { ContainerRuntime, ContainerStatus, PodSandbox } from '../../runtime/cri.js';
import { resizeStep } from '../admission/resize.js';
import { recordReadiness } from '../containers/container-steps.js';
import { roundOf } from '../containers/restart-all.js';
import type { PodMemory } from '../memory.js';
import { containersOf, isFromFile } from '../spec.js';
import { listRunsWithMessages, type Runs } from './runs.js';
import { type ContainerView, type PodView, podStatus, statusPatch } from './status.js';
import { isCurrent } from './written-status.js';

/**
 * The timeout for a static pod's status write. The write blocks restarts of the pod, and the API itself may
 * be down until the pod restarts.
 */
const staticPodReportMsMax = 3_000;

const restarting = { reason: 'RestartingAllContainers' };

export interface StatusReporterParts {
  readonly world: World;
  readonly tracer?: Tracer;
  readonly client: Client;
  readonly runtime: Pick<ContainerRuntime, 'ListContainers'>;
  readonly nodeIp: string;
  readonly nodeIpv6?: string | undefined;
  readonly resizePending: (uid: string) => PodView['resizePending'];
}

/** Writes a pod's status to the API if it changed. */
export class StatusReporter {
  readonly #parts: StatusReporterParts;

  constructor(parts: StatusReporterParts) {
    this.#parts = parts;
  }

  async report(pod: Pod, memory: PodMemory, sandbox: PodSandbox | undefined): Promise<void> {
    const runs =
      sandbox === undefined ? undefined : await listRunsWithMessages(this.#parts, pod, memory, sandbox);
    const { world, nodeIp, nodeIpv6, client, tracer } = this.#parts;
    const status = podStatus(pod, {
      containers: viewsOf(pod, memory, runs),
      podIp: sandbox?.ip,
      hostIp: nodeIp,
      additionalPodIps: sandbox?.additionalIps ?? [],
      additionalHostIps: nodeIpv6 === undefined ? [] : [nodeIpv6],
      nowMs: world.clock.nowMs(),
      ...(memory.failed === undefined ? {} : { failed: memory.failed }),
      isRestartingAll: roundOf(pod, memory, runs).isNew,
      reportsPodResources: hasFeature(world, 'InPlacePodLevelResourcesVerticalScaling'),
      resizePending: this.#parts.resizePending(pod.metadata.uid ?? ''),
    });
    // Ignore the times of conditions in the comparison: they change only together with the conditions.
    const conditionsWithoutTimes = status.conditions?.map(({ lastTransitionTime: _time, ...rest }) => rest);
    const text = JSON.stringify({ ...status, conditions: conditionsWithoutTimes });
    // The mirror Pod of a static pod was recreated and has no status yet.
    const isNewMirror = pod.status?.podIP === undefined && memory.written !== undefined && isFromFile(pod);
    if (memory.written === text && !isNewMirror && isCurrent(pod, status)) return;
    const { namespace, name } = pod.metadata;
    try {
      const target = { namespace, name, subresource: 'status' };
      const patch = { status: statusPatch(status) };
      const limit = isFromFile(pod) ? { deadlineMs: staticPodReportMsMax } : {};
      const timeMs = tracer?.nowMs();
      const updated = await client
        .for<Pod>(podKind)
        .patch(target, 'strategic', patch, { trace: memory.trace, ...limit });
      recordReadiness({ tracer, clock: world.clock }, { pod, memory }, status, timeMs);
      memory.written = text;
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
  const own = memory.containers.get(container.name);
  const verdict = (kind: ProbeKind, probe: object | undefined) =>
    probe === undefined ||
    (own?.run?.id === runs[0]?.id && own?.run?.counters.get(kind)?.counter.verdict === true);
  const running = runs[0]?.state === 'CONTAINER_RUNNING';
  const started = running && verdict('startup', container.startupProbe);
  const differs = resizeStep(container, own?.actuated ?? container.resources ?? {}) !== 'none';
  return {
    runs,
    waiting: own?.waiting,
    actuated: own?.actuated,
    resizing: running && (differs || own?.resizeError !== undefined),
    resizeError: own?.resizeError,
    started,
    ready: started && verdict('readiness', container.readinessProbe),
  };
}
