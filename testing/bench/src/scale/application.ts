import { setTimeout as sleep } from 'node:timers/promises';
import { type TestCluster, until } from '@kubelab/e2e';

export const podsPerService = 10;
const waitOptions = { timeoutMs: 180_000, everyMs: 1_000 };
/** Time for the history service to record the last steps of a recovery. */
const settleMs = 3_000;

/** Returns a Deployment for hollow nodes (simulated nodes that run no containers), and its Service. */
function buildDeploymentAndService(name: string): object[] {
  const labels = { app: name };
  const spec = {
    containers: [{ name: 'main', image: 'shop:1' }],
    nodeSelector: { type: 'hollow' },
    tolerations: [{ key: 'hollow.kubelab.dev/node', operator: 'Exists' }],
  };
  const template = { metadata: { labels }, spec };
  return [
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name },
      spec: { replicas: podsPerService, selector: { matchLabels: labels }, template },
    },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name },
      spec: { selector: labels, ports: [{ port: 80 }] },
    },
  ];
}

/**
 * The workload of the scale benchmark: Deployments and Services named `app-0`, `app-1` and so on, with ten
 * pods each.
 */
export class Application {
  readonly podCount: number;
  readonly #cluster: TestCluster;
  readonly #appNames: readonly string[];

  constructor(cluster: TestCluster, podCount: number) {
    this.podCount = podCount;
    this.#cluster = cluster;
    this.#appNames = Array.from({ length: podCount / podsPerService }, (_, at) => `app-${at}`);
  }

  /**
   * Deploys the workload. Also creates the Service "lost", which has no pods, in an otherwise unused
   * namespace. To diagnose that Service, `kubelab why` has to search the history.
   */
  async deploy(): Promise<void> {
    await this.#cluster.kubectl()('create', 'service', 'clusterip', 'lost', '--tcp=80', '-n', 'kube-public');
    for (const name of this.#appNames) {
      const items = buildDeploymentAndService(name);
      await this.#cluster.kubectl().applyText(JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
    }
    await this.waitUntilReady();
  }

  /** Replaces the pods of a tenth of the Services. */
  async rollOut(): Promise<void> {
    const restartedApps = this.#appNames.filter((_, at) => at % 10 === 0);
    await this.#cluster.kubectl()('rollout', 'restart', 'deployment', ...restartedApps);
    await this.waitUntilReady();
  }

  /** Stops a node's heartbeats until its pods are evicted. */
  async failNode(): Promise<void> {
    const kubectl = this.#cluster.kubectl();
    await kubectl('annotate', 'node', 'hollow-0', 'hollow.kubelab.dev/heartbeat=stop');
    const listNodePods = () => kubectl('get', 'pods', '--field-selector', 'spec.nodeName=hollow-0');
    await until('the pods are evicted', async () => !(await listNodePods()).includes('Running'), waitOptions);
    await kubectl('annotate', 'node', 'hollow-0', 'hollow.kubelab.dev/heartbeat-');
    await until('the pods are gone', async () => (await listNodePods()) === '', waitOptions);
    await this.waitUntilReady();
    await sleep(settleMs);
  }

  async waitUntilReady(): Promise<void> {
    // `at(path)` reads a field of the Deployment.
    const isReady = async () =>
      (await this.#cluster.kubectl().json('get', 'deployments'))
        .items()
        .every(
          ({ at }) =>
            at('status.observedGeneration') === at('metadata.generation') &&
            ['replicas', 'updatedReplicas', 'readyReplicas'].every(
              (field) => at(`status.${field}`) === podsPerService,
            ),
        );
    await until('all pods are ready', isReady, waitOptions);
  }
}
