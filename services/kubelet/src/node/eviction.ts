import { type Pod, podResources, quantityValue } from '@kubelab/api';
import type { Logger } from '@kubelab/telemetry';
import type { Timer, World } from '@kubelab/world';
import { isCritical } from '../pod/admission/priority.js';
import type { PodUsage } from '../stats/snapshot.js';
import { totalUsage } from '../stats/snapshot.js';

/** Kubernetes' housekeeping interval. Each check evicts at most one pod. */
const checkIntervalMs = 10_000;

export type Signal = 'memory.available' | 'nodefs.available';

export interface Threshold {
  readonly signal: Signal;
  readonly bytes: number;
  /** The amount as the user wrote it. */
  readonly text: string;
}

const supportedSignals: readonly Signal[] = ['memory.available', 'nodefs.available'];

/**
 * Parses the value of --eviction-hard, such as `memory.available<100Mi,nodefs.available<512Mi`. Throws an
 * error that names the invalid part.
 */
export function parseThresholds(text: string): Threshold[] {
  return text
    .split(',')
    .filter((part) => part !== '')
    .map((part) => {
      const [name, amount = ''] = part.split('<');
      const signal = supportedSignals.find((known) => known === name);
      if (signal === undefined)
        throw new Error(`eviction signal '${name}' must be one of ${supportedSignals.join(', ')}`);
      if (!/^\d+(\.\d+)?([KMGT]i?)?$/.test(amount))
        throw new Error(`'${amount}' is not a quantity, in '${part}'`);
      return { signal, bytes: quantityValue(amount), text: amount };
    });
}

export interface Candidate {
  readonly pod: Pod;
  readonly usage: PodUsage;
}

/** Returns the active pods together with their resource use. */
export function listCandidates(pods: readonly Pod[], usages: readonly PodUsage[]): Candidate[] {
  return pods.flatMap((pod) => {
    const usage = usages.find(({ uid }) => uid === pod.metadata.uid);
    return usage === undefined || !isActive(pod) ? [] : [{ pod, usage }];
  });
}

const requestOf = ({ spec }: Pod, resource: string): number =>
  quantityValue(spec && podResources(spec, 'requests')[resource]);

export function rankForMemory(candidates: readonly Candidate[]): Candidate[] {
  return rank(
    candidates,
    ({ pod, usage }) => totalUsage(usage.containers).memoryBytes - requestOf(pod, 'memory'),
  );
}

async function rankForDisk(
  candidates: readonly Candidate[],
  measureDiskBytes: EvictionDependencies['measureDiskBytes'],
): Promise<Candidate[]> {
  const bytesByPod = new Map<Pod, number>();
  for (const { pod } of candidates) bytesByPod.set(pod, await measureDiskBytes(pod));
  return rank(candidates, ({ pod }) => (bytesByPod.get(pod) ?? 0) - requestOf(pod, 'ephemeral-storage'));
}

/**
 * Sorts pods in the order in which they are evicted: pods that use more than they requested come first, then
 * lower priority, then the larger excess over the request
 * (https://kubernetes.io/docs/concepts/scheduling-eviction/node-pressure-eviction/).
 */
function rank(
  candidates: readonly Candidate[],
  excessBytesOf: (candidate: Candidate) => number,
): Candidate[] {
  const priorityOf = ({ pod }: Candidate) => pod.spec?.priority ?? 0;
  return candidates
    .filter(({ pod }) => !isCritical(pod))
    .sort(
      (a, b) =>
        Number(excessBytesOf(b) > 0) - Number(excessBytesOf(a) > 0) ||
        priorityOf(a) - priorityOf(b) ||
        excessBytesOf(b) - excessBytesOf(a),
    );
}

function isActive({ status, metadata }: Pod): boolean {
  const isTerminal = status?.phase === 'Succeeded' || status?.phase === 'Failed';
  return !isTerminal && metadata.deletionTimestamp === undefined;
}

export function isEvictable(pod: Pod): boolean {
  return isActive(pod) && !isCritical(pod);
}

/** Returns the evicted pod's status message, with the same wording as Kubernetes. */
export function evictionMessage(threshold: Threshold, availableBytes: number, candidate: Candidate): string {
  const resource = threshold.signal === 'memory.available' ? 'memory' : 'ephemeral-storage';
  const summary = `The node was low on resource: ${resource}. Threshold quantity: ${threshold.text}, available: ${formatKi(availableBytes)}. `;
  if (resource !== 'memory') return summary;
  const overRequestMessages = (candidate.pod.spec?.containers ?? []).flatMap(({ name, resources }) => {
    const usedBytes = candidate.usage.containers.find((use) => use.name === name)?.memoryBytes ?? 0;
    const request = resources?.requests?.memory ?? '0';
    if (usedBytes <= quantityValue(request)) return [];
    return [
      `Container ${name} was using ${formatKi(usedBytes)}, request is ${request}, has larger consumption of memory. `,
    ];
  });
  return summary + overRequestMessages.join('');
}

const formatKi = (availableBytes: number) => `${Math.floor(availableBytes / 1024)}Ki`;

export interface EvictionDependencies {
  readonly world: World;
  readonly log: Logger;
  readonly thresholds: readonly Threshold[];
  /** Returns undefined if the signal cannot be measured. */
  readonly readAvailableBytes: (signal: Signal) => Promise<number | undefined>;
  /** The pods that run on this node. */
  readonly getCandidates: () => Promise<readonly Candidate[]>;
  /** Returns the ephemeral storage that the pod uses. */
  readonly measureDiskBytes: (pod: Pod) => Promise<number>;
  readonly evict: (pod: Pod, message: string, signal: Signal) => void;
}

/** Evicts pods, one at a time, while the node is short of a resource. */
export class EvictionManager {
  readonly #dependencies: EvictionDependencies;
  #isChecking = false;
  #timer: Timer | undefined;

  constructor(dependencies: EvictionDependencies) {
    this.#dependencies = dependencies;
  }

  start(): void {
    if (this.#dependencies.thresholds.length === 0) return;
    this.#timer = this.#dependencies.world.timers.setInterval(
      () => void this.#checkThresholds(),
      checkIntervalMs,
    );
  }

  stop(): void {
    this.#timer?.cancel();
  }

  async #checkThresholds(): Promise<void> {
    if (this.#isChecking) return;
    this.#isChecking = true;
    const { thresholds, readAvailableBytes, getCandidates, measureDiskBytes, evict, log } =
      this.#dependencies;
    try {
      for (const threshold of thresholds) {
        const availableBytes = await readAvailableBytes(threshold.signal);
        if (availableBytes === undefined || availableBytes >= threshold.bytes) continue;
        const candidates = await getCandidates();
        const [victim] =
          threshold.signal === 'memory.available'
            ? rankForMemory(candidates)
            : await rankForDisk(candidates, measureDiskBytes);
        if (victim === undefined) return;
        const message = evictionMessage(threshold, availableBytes, victim);
        log.warn({ pod: victim.pod.metadata.name, message }, 'evicting a pod');
        evict(victim.pod, message, threshold.signal);
        return;
      }
    } catch (error) {
      log.error({ error }, 'the check for resource pressure failed; will retry');
    } finally {
      this.#isChecking = false;
    }
  }
}
