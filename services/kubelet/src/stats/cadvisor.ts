import { posix } from 'node:path';
import type { World } from '@kubelab/world';
import { diskUse } from '../machine/disk-usage.adapter.js';
import { type Hardware, readHardware } from '../machine/hardware.adapter.js';
import type { Machine } from '../machine/machine.adapter.js';
import type { ContainerStatus } from '../runtime/cri.js';
import { type CadvisorContainer, type CadvisorNetwork, formatCadvisorMetrics } from './cadvisor-metrics.js';
import { createPodTrafficReader, type NetworkDependencies } from './networks.js';

/** Folders are measured once a minute, as in cAdvisor, because that visits all their files. */
const diskUsageIntervalMs = 60_000;

export interface CadvisorDependencies extends NetworkDependencies {
  readonly world: World;
  readonly machine: Machine;
  readonly dataDirectory: string;
}

/**
 * Collects the container metrics for `/metrics/cadvisor`. They are measured on each scrape, so an unused
 * endpoint costs nothing.
 */
export class Cadvisor {
  readonly #dependencies: CadvisorDependencies;
  readonly #readPodTraffic;
  #hardware: Hardware | undefined;
  #folderSizes = new Map<string, { readonly atMs: number; readonly bytes: number }>();
  #pendingScrape: Promise<string> | undefined;

  constructor(dependencies: CadvisorDependencies) {
    this.#dependencies = dependencies;
    this.#readPodTraffic = createPodTrafficReader(dependencies);
  }

  /** Concurrent requests share one measurement. */
  scrape(): Promise<string> {
    this.#pendingScrape ??= this.#measure().finally(() => {
      this.#pendingScrape = undefined;
    });
    return this.#pendingScrape;
  }

  async #measure(): Promise<string> {
    const { world, runtime, machine, dataDirectory, nodeInterface } = this.#dependencies;
    this.#hardware ??= await readHardware(dataDirectory);
    const pods = new Map((await runtime.ListPodSandbox()).map((sandbox) => [sandbox.id, sandbox]));
    const runningContainers = (await runtime.ListContainers()).filter(
      ({ state }) => state === 'CONTAINER_RUNNING',
    );
    // Do the slow part first, so that the counters are fresh when Prometheus receives them.
    await this.#measureFolders(runningContainers);
    const statuses = new Map(runningContainers.map((status) => [status.id, status]));
    const stats = await runtime.ListContainerStats({ withDetails: true });
    const containers = stats.flatMap(({ details, ...usage }): CadvisorContainer[] => {
      const [pod, status] = [pods.get(usage.podSandboxId), statuses.get(usage.id)];
      if (pod === undefined || status === undefined) return [];
      const { image, startedAtMs } = status;
      const folderBytes = this.#folderSizes.get(usage.id)?.bytes;
      const diskBytes =
        folderBytes === undefined ? undefined : folderBytes + (details?.writableLayerBytes ?? 0);
      return [
        { namespace: pod.namespace, pod: pod.name, image, startedAtMs, diskBytes, ...usage, ...details },
      ];
    });
    const traffic = await this.#readPodTraffic();
    const networks = (traffic ?? []).flatMap(({ podSandboxId: id, interfaces }): CadvisorNetwork[] => {
      const pod = pods.get(id);
      return pod === undefined ? [] : [{ id, namespace: pod.namespace, pod: pod.name, interfaces }];
    });
    const nodeTraffic = nodeInterface?.();
    if (nodeTraffic !== undefined)
      networks.push({ id: '', namespace: '', pod: '', interfaces: [nodeTraffic] });
    return formatCadvisorMetrics({
      timeMs: world.clock.nowMs(),
      machine: { ...machine, ...this.#hardware },
      containers,
      networks,
      hasError: traffic === undefined,
    });
  }

  async #measureFolders(runningContainers: readonly ContainerStatus[]): Promise<void> {
    const atMs = this.#dependencies.world.clock.monotonicMs();
    const previousSizes = this.#folderSizes;
    this.#folderSizes = new Map();
    for (const { id, logPath } of runningContainers.filter(({ logPath }) => logPath !== '')) {
      const cachedSize = previousSizes.get(id);
      const isFresh = cachedSize !== undefined && atMs - cachedSize.atMs < diskUsageIntervalMs;
      this.#folderSizes.set(
        id,
        isFresh ? cachedSize : { atMs, bytes: await diskUse(posix.dirname(logPath)) },
      );
    }
  }
}
