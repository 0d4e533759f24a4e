import {
  type Container,
  type Deployment,
  deploymentKind,
  type Job,
  knownKind,
  namespaceKind,
  type Pod,
  podKind,
} from '@kubelab/api';
import type { Client } from '@kubelab/client';
import type { World } from '@kubelab/world';

const jobKind = knownKind('batch', 'v1', 'Job');
const web = { namespace: 'default', name: 'web' };
const logger = { namespace: 'default', name: 'logger' };
const replicas = 3;
const labels = { bench: web.name };
const webDeployment: Deployment = {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: web,
  spec: {
    replicas,
    selector: { matchLabels: labels },
    template: {
      metadata: { name: '', labels },
      spec: { containers: [{ name: 'main', image: 'kubelab/echo' }], terminationGracePeriodSeconds: 1 },
    },
  },
};
const roundsPerKill = 10;
const waitMsMax = 60_000;
const pollEveryMs = 500;

/** A round begins at this interval. */
export const roundMs = 9_000;

export interface SteadyWorkParts {
  readonly world: Pick<World, 'clock' | 'timers'>;
  readonly client: Client;
  /** A container that logs 50 lines per second. */
  readonly logger: Container;
  /** Kills the etcd leader, which its supervisor then restarts. */
  readonly killLeader: () => Promise<void>;
}

/**
 * A small workload that replaces its objects all the time, while their number stays the same. It runs on real
 * and on simulated clusters.
 */
export class SteadyWork {
  readonly #parts: SteadyWorkParts;
  readonly #client: Client;

  constructor(parts: SteadyWorkParts) {
    this.#parts = parts;
    this.#client = parts.client;
  }

  async begin(): Promise<void> {
    const spec = { containers: [this.#parts.logger], terminationGracePeriodSeconds: 1 };
    await this.#client.for<Pod>(podKind).create({ apiVersion: 'v1', kind: 'Pod', metadata: logger, spec });
    await this.#client.for<Deployment>(deploymentKind).create(webDeployment);
    await this.#untilRolledOut();
  }

  /** Restarts the Deployment and runs a Job. Every tenth round ends by killing the store's leader. */
  async round(number: number): Promise<void> {
    for (const result of await Promise.allSettled([this.#restart(), this.#runJob(`round-${number}`)]))
      if (result.status === 'rejected') throw result.reason;
    if (number % roundsPerKill === 0) await this.#parts.killLeader();
  }

  async end(): Promise<void> {
    await this.#client.for(podKind).delete(logger);
    await this.#client.for(deploymentKind).delete(web);
  }

  async #restart(): Promise<void> {
    const deployments = this.#client.for<Deployment>(deploymentKind);
    const restartedAt = new Date(this.#parts.world.clock.nowMs()).toISOString();
    const annotations = { 'kubectl.kubernetes.io/restartedAt': restartedAt };
    await deployments.patch(web, 'merge', { spec: { template: { metadata: { annotations } } } });
    await this.#untilRolledOut();
  }

  async #untilRolledOut(): Promise<void> {
    const deployments = this.#client.for<Deployment>(deploymentKind);
    const isRolledOut = async () => {
      const { metadata, status } = await deployments.get(web.namespace, web.name);
      const counts = [status?.replicas, status?.updatedReplicas, status?.availableReplicas];
      return (
        status?.observedGeneration === metadata.generation && counts.every((count) => count === replicas)
      );
    };
    await this.#until('the Deployment is rolled out', isRolledOut);
  }

  async #runJob(namespace: string): Promise<void> {
    const namespaces = this.#client.for(namespaceKind);
    const jobs = this.#client.for<Job>(jobKind);
    const containers = [{ name: 'main', image: 'busybox', command: ['echo', 'done'] }];
    await namespaces.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
    try {
      await jobs.create({
        apiVersion: 'batch/v1',
        kind: 'Job',
        metadata: { namespace, name: 'job' },
        spec: { template: { spec: { containers, restartPolicy: 'Never' } } },
      });
      const hasSucceeded = async () => (await jobs.get(namespace, 'job')).status?.succeeded === 1;
      await this.#until('the Job has succeeded', hasSucceeded);
    } finally {
      await namespaces.delete({ name: namespace });
    }
  }

  /** Polls until `holds` returns true. A request that fails, as during a failover, is repeated. */
  async #until(what: string, holds: () => Promise<boolean>): Promise<void> {
    const { clock, timers } = this.#parts.world;
    const endMs = clock.monotonicMs() + waitMsMax;
    let cause: unknown;
    while (clock.monotonicMs() < endMs) {
      try {
        if (await holds()) return;
      } catch (error) {
        cause = error;
      }
      await timers.sleep(pollEveryMs);
    }
    throw new Error(`timed out waiting until ${what}`, { cause });
  }
}
