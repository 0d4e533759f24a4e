import type { Pod } from '@kubelab/api';
import { buildSample } from '@kubelab/history/usage';
import type { Journal } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import { createPodTrafficReader, type NetworkDependencies } from './networks.js';
import type { StatsSnapshot } from './snapshot.js';
import {
  type Counters,
  computeRates,
  type InitialSample,
  type PodIdentity,
  workloadOf,
} from './usage-rates.js';

/** Limit of containers that are measured at their start, per sampling interval. */
const initialSamplesMax = 500;

export interface SamplerDependencies extends NetworkDependencies {
  readonly world: World;
  readonly journal: Journal;
  readonly pods: () => readonly Pod[];
  readonly allocatable: Readonly<Record<string, string>>;
}

/**
 * Records the resource usage of a node and its pods in the kubelet's telemetry journal, for the dashboard's
 * charts.
 */
export class UsageSampler {
  readonly #dependencies: SamplerDependencies;
  readonly #readPodTraffic;
  #previousCounters: Counters | undefined;
  #initialSamples: InitialSample[] = [];
  /**
   * The pods' names by uid. They are kept here because a deleted pod leaves the API before its containers
   * exit.
   */
  #identities = new Map<string, PodIdentity>();

  constructor(dependencies: SamplerDependencies) {
    this.#dependencies = dependencies;
    this.#readPodTraffic = createPodTrafficReader(dependencies);
  }

  /** Measures containers that have just started, so that they have a data point even if they exit soon. */
  async onContainersStarted(ids: readonly string[]): Promise<void> {
    const { journal, log } = this.#dependencies;
    if (!journal.isEnabled || this.#initialSamples.length >= initialSamplesMax) return;
    await this.#measureNewContainers(ids).catch((error: unknown) =>
      log.warn({ error }, 'could not measure the resource usage of new containers'),
    );
  }

  async #measureNewContainers(ids: readonly string[]): Promise<void> {
    const { runtime } = this.#dependencies;
    const stats = await runtime.ListContainerStats({ ids });
    const podIdentities = this.#identitiesOf(await runtime.ListPodSandbox());
    for (const { id, podSandboxId, cpuNanoSeconds, memoryBytes } of stats) {
      const pod = podIdentities.get(podSandboxId);
      if (pod !== undefined) this.#initialSamples.push({ id, pod, cpuNanoSeconds, memoryBytes });
    }
  }

  async recordSnapshot(timeMs: number, snapshot: StatsSnapshot): Promise<void> {
    const { world, journal, runtime, pods, allocatable, nodeInterface } = this.#dependencies;
    if (!journal.isEnabled) return;
    const initialSamples = this.#initialSamples.splice(0);
    const currentCounters: Counters = {
      atMs: world.clock.monotonicMs(),
      snapshot,
      nodeInterface: nodeInterface?.(),
      networks: await this.#readPodTraffic(),
      containers: await runtime.ListContainers(),
    };
    this.#identities = this.#identitiesOf(snapshot.pods);
    const podIdentities = [...this.#identities.values()];
    const rates = computeRates({
      previousCounters: this.#previousCounters,
      currentCounters,
      initialSamples,
      podIdentities,
      pods: pods(),
      allocatable,
    });
    this.#previousCounters = currentCounters;
    journal.add('usage', JSON.stringify(buildSample({ scope: 'nodes', timeMs }, [rates.node])));
    if (rates.pods.length === 0) return;
    journal.add(
      'usage',
      JSON.stringify(buildSample({ scope: 'pods', timeMs, node: snapshot.nodeName }, rates.pods)),
    );
  }

  #identitiesOf(sandboxes: readonly Omit<PodIdentity, 'workload'>[]): Map<string, PodIdentity> {
    const pods = new Map(this.#dependencies.pods().map((pod) => [pod.metadata.uid, pod]));
    return new Map(
      sandboxes.map(({ uid, namespace, name }) => {
        const pod = pods.get(uid);
        const workload = pod === undefined ? (this.#identities.get(uid)?.workload ?? '') : workloadOf(pod);
        return [uid, { uid, namespace, name, workload }];
      }),
    );
  }
}
