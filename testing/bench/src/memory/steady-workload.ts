import {
  type Deployment,
  deploymentKind,
  type Job,
  knownKind,
  namespaceKind,
  type Pod,
  podKind,
} from '@kubelab/api';
import type { Client } from '@kubelab/client';
import { type TestCluster, until } from '@kubelab/e2e';
import { measurePodTimes } from '../workloads/pod-times.js';

export const roundMs = 9_000;

const jobKind = knownKind('batch', 'v1', 'Job');
const webDeployment = { namespace: 'default', name: 'web' };
const loggerPod = { namespace: 'default', name: 'logger' };
const replicas = 3;
const roundsPerKill = 10;
const waitOptions = { timeoutMs: 60_000, everyMs: 500 };
/** Writes 50 lines a second. */
const loggerProgram = `let line = 0;
  setInterval(() => { for (let at = 0; at < 5; at++) console.log(String(line++).padEnd(99, ' x')); }, 100);`;

/**
 * The workload of the long-running memory benchmark. It continuously replaces objects while their number
 * stays constant.
 */
export class SteadyWorkload {
  readonly #client: Client;
  readonly #cluster: TestCluster;

  constructor(client: Client, cluster: TestCluster) {
    this.#client = client;
    this.#cluster = cluster;
  }

  async deploy(): Promise<void> {
    const containers = [{ name: 'main', image: 'kubelab/node', args: ['-e', loggerProgram] }];
    const spec = { containers, terminationGracePeriodSeconds: 1 };
    await this.#client.for<Pod>(podKind).create({ apiVersion: 'v1', kind: 'Pod', metadata: loggerPod, spec });
    // Creates the Deployment and waits until its pods are ready. The measured times are not needed.
    await measurePodTimes(this.#client, { name: webDeployment.name, pods: replicas, hasProbe: false });
  }

  /** Restarts the Deployment and runs a Job. Every tenth round ends by killing the etcd leader. */
  async runRound(roundNumber: number): Promise<void> {
    for (const result of await Promise.allSettled([
      this.#restartDeployment(),
      this.#runJob(`round-${roundNumber}`),
    ]))
      if (result.status === 'rejected') throw result.reason;
    if (roundNumber % roundsPerKill !== 0) return;
    const { pid } = await this.#cluster.waitForRole('etcd-raft', 'leader');
    if (pid === null) throw new Error('the leader has no process');
    process.kill(pid, 'SIGKILL');
  }

  async remove(): Promise<void> {
    await this.#client.for(podKind).delete(loggerPod);
    await this.#client.for(deploymentKind).delete(webDeployment);
  }

  async #restartDeployment(): Promise<void> {
    const deployments = this.#client.for<Deployment>(deploymentKind);
    const annotations = { 'kubectl.kubernetes.io/restartedAt': new Date().toISOString() };
    await deployments.patch(webDeployment, 'merge', { spec: { template: { metadata: { annotations } } } });
    const isRolledOut = async () => {
      const { metadata, status } = await deployments.get(webDeployment.namespace, webDeployment.name);
      const replicaCounts = [status?.replicas, status?.updatedReplicas, status?.availableReplicas];
      return (
        status?.observedGeneration === metadata.generation &&
        replicaCounts.every((count) => count === replicas)
      );
    };
    await until('the Deployment is restarted', isRolledOut, waitOptions);
  }

  async #runJob(namespace: string): Promise<void> {
    const namespaces = this.#client.for(namespaceKind);
    const jobs = this.#client.for<Job>(jobKind);
    const containers = [{ name: 'main', image: 'kubelab/busybox', command: ['echo', 'done'] }];
    await namespaces.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
    try {
      await jobs.create({
        apiVersion: 'batch/v1',
        kind: 'Job',
        metadata: { namespace, name: 'job' },
        spec: { template: { spec: { containers, restartPolicy: 'Never' } } },
      });
      const hasSucceeded = async () => (await jobs.get(namespace, 'job')).status?.succeeded === 1;
      await until('the Job has succeeded', hasSucceeded, waitOptions);
    } finally {
      await namespaces.delete({ name: namespace });
    }
  }
}
