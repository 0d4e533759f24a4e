import type { Pod, ResourceRequirements } from '@kubelab/api';
import type { StepCause } from '@kubelab/telemetry';
import { type ProbeRun, type ProberDependencies, resumedRun } from '../probes/prober.js';
import type { Image } from '../runtime/process/images.js';
import type { PodTrace } from './pod-spans.js';
import type { PodDns } from './sources/dns.js';
import type { LastKnownSources } from './sources/last-known.js';
import { containersOf, isStaticPod } from './spec.js';

/** State that the kubelet keeps about a pod between reconciliations. It is lost when the kubelet restarts. */
export interface PodMemory extends PodTrace {
  /** Monotonic time when the kubelet first saw the pod. */
  readonly knownSinceMs: number;
  mounted?: MountedVolumes | undefined;
  readonly containers: Map<string, ContainerMemory>;
  /** Termination messages of exited runs, by container id. */
  readonly messages: Map<string, string>;
  sources?: LastKnownSources;
  /** A status write that the pod's worker no longer waits for. */
  slowWrite?: StatusWrite | undefined;
  /** The last status that the kubelet wrote, as JSON. */
  written?: string;
  /** The pod's resourceVersion after the kubelet's last status write, whose content is `written`. */
  writtenVersion?: string | undefined;
  /** The condition Ready in that write. */
  wroteReady?: boolean;
  /** The incident step of the latest container start. Kept until the pod is ready. */
  lastStart?: StepCause | undefined;
  /** True once the `Killing` Events for the pod's deletion are recorded. */
  ending?: boolean;
  /** The round in which containers are started (restart-all.ts). Absent: 0. */
  round?: number;
  /**
   * Set if the node terminated the pod: activeDeadlineSeconds has expired, the pod was evicted, or the node
   * shuts down. `graceMs` is the longest grace period that the node allows.
   */
  failed?: { readonly reason: string; readonly message: string; readonly graceMs?: number };
  /** Decided once, before the sandbox is created. */
  dns?: PodDns | undefined;
}

export interface StatusWrite {
  readonly text: string;
  readonly startedMs: number;
  readonly cancel: AbortController;
  readonly done: Promise<void>;
}

/** The volumes as they were last set up. Files that the kubelet writes are updated at `dueMs`. */
export interface MountedVolumes {
  readonly directories: ReadonlyMap<string, string>;
  readonly dueMs: number;
  /** The pod's labels and annotations, which the volumes may contain, and the number of volumes in use. */
  readonly inputs: string;
}

/** An image pull whose outcome is not reported yet. It spans reconciliations and is never cancelled. */
export interface RunningPull {
  readonly image: string;
  readonly startedMs: number;
  /** The number of progress events so far, which is the next index into `progressAtMs` (image-puller.ts). */
  progressEvents: number;
  outcome?: { readonly image: Image; readonly endedMs: number } | { readonly error: unknown };
  readonly ended: Promise<void>;
}

export interface ContainerMemory {
  waiting?: { readonly reason: string; readonly message?: string } | undefined;
  /** The latest failed pull. The next attempt waits for its back-off, however often the pod is reconciled. */
  pullFailed?: { readonly atMs: number; readonly message: string };
  pull?: RunningPull;
  /** A lookup of the image that is still running. */
  inspection?: {
    readonly image: string;
    readonly result: Promise<Image | undefined>;
    readonly waits: number;
  };
  /** The image volumes that are ready for the next start. */
  pulledVolumes?: readonly string[] | undefined;
  run?: ProbeRun | undefined;
  probeTicksMs?: ProberDependencies['ticksMs'];
  /** The resources that the container runs with (KEP-1287). */
  actuated?: Pick<ResourceRequirements, 'limits' | 'requests'>;
  /** The same for the pod's own resources (KEP-5419). */
  actuatedOfPod?: ResourceRequirements;
  resizeError?: string | undefined;
  /** The id of the last run that failed a probe. */
  unhealthyRun?: string;
  /** The time of the last exit that the back-off has considered. */
  lastExitMs?: number;
  /** The id of the last run that crashed. */
  crashedRun?: string;
  /** The time of the call that started the latest run, by the tracer's clock. */
  startMs?: number | undefined;
  /** The current run was started after a crash. */
  hasCrashLoop?: boolean;
  /** The back-off that delays the next start. */
  backOffMs?: number | undefined;
}

/**
 * Whether the pod has terminated permanently. Exception: a static pod that terminated because its node shut
 * down runs again with the next kubelet.
 */
export function isTerminal({ status, metadata }: Pod, memory: PodMemory): boolean {
  const { phase, reason } = status ?? {};
  if (phase !== 'Succeeded' && phase !== 'Failed') return false;
  return !(isStaticPod({ metadata }) && reason === 'Terminated' && memory.failed === undefined);
}

/** Reads the verdicts of probes from the status, so that a restart of the kubelet makes no pod unready. */
export function reportedContainers(pod: Pod): Map<string, ContainerMemory> {
  const { initContainerStatuses = [], containerStatuses = [], conditions = [] } = pod.status ?? {};
  // A pod whose node was lost has to pass its readiness probes again.
  const isPodReady = conditions.some(({ type, status }) => type === 'Ready' && status === 'True');
  const known = new Map<string, ContainerMemory>();
  for (const { name, started, ready, containerID = '' } of [...initContainerStatuses, ...containerStatuses]) {
    const container = containersOf(pod).find((candidate) => candidate.name === name);
    if (container === undefined || started !== true) continue;
    const id = containerID.replace('kubelab://', '');
    known.set(name, {
      run: resumedRun(id, container, ready && isPodReady ? ['startup', 'readiness'] : ['startup']),
    });
  }
  return known;
}
