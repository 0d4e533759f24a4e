import { readdirSync, readFileSync } from 'node:fs';
import type { Deployment, KubeObject, Node, Pod, Service } from '@kubelab/api';
import { type Connection, patchTypes, versionPath } from '@kubelab/e2e/connection';
import { applyPatches, renderApplication } from '@kubelab/e2e/corpus';
import { until } from '@kubelab/e2e/run';
import type { FailoverCluster } from './contract.js';

const probeFolder = 'images/kubelab/probe';
const repoUrl = (path: string): URL => new URL(`../../../../../${path}`, import.meta.url);
const readRepoFile = (path: string) => readFileSync(repoUrl(path), 'utf8');
export const pollOptions = { timeoutMs: 180_000, everyMs: 1_000 };

export function isReady({ status }: Pod | Node): boolean {
  return (
    status?.conditions?.some((condition) => condition.type === 'Ready' && condition.status === 'True') ??
    false
  );
}

export const restartsOf = ({ status }: Pod) => status?.containerStatuses?.[0]?.restartCount ?? 0;

/**
 * A sample application of the failover comparison, with a client pod that sends it requests. Both run in a
 * namespace named after the application.
 */
export class Application {
  readonly name: string;
  readonly #api: Connection;
  readonly #cluster: FailoverCluster;
  readonly #podsPath: string;
  readonly #deploymentPath: string;

  constructor(name: string, api: Connection, cluster: FailoverCluster) {
    this.name = name;
    this.#api = api;
    this.#cluster = cluster;
    this.#podsPath = `/api/v1/namespaces/${name}/pods`;
    this.#deploymentPath = `/apis/apps/v1/namespaces/${name}/deployments/web`;
  }

  async install(): Promise<void> {
    // Node faults hit only the victim node. Prefer that node, so that they also affect applications that run
    // on a single node.
    const preference = {
      matchFields: [{ key: 'metadata.name', operator: 'In', values: [this.#cluster.victimNode] }],
    };
    const nodeAffinity = { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference }] };
    const { objects } = applyPatches(renderApplication(this.name), {
      'pod/web': { affinity: { nodeAffinity } },
    });
    await this.#api.callOrThrow('POST', '/api/v1/namespaces', {
      body: { apiVersion: 'v1', kind: 'Namespace', metadata: { name: this.name } },
    });
    for (const object of objects) await this.#create(object);
    await this.waitUntilReady();
    await this.#startClient();
  }

  /**
   * The client uses the cluster IP and loads its script from a ConfigMap, because the real Kubernetes cluster
   * has neither DNS nor the probe image.
   */
  async #startClient(): Promise<void> {
    const { spec } = (await this.#api.callOrThrow(
      'GET',
      `/api/v1/namespaces/${this.name}/services/web`,
    )) as Service;
    const probeSettings = { url: `http://${spec?.clusterIP}/`, rate: 10, timeoutMs: 2_000, keepAlive: false };
    const name = 'client';
    const container = {
      name,
      image: 'kubelab/node',
      imagePullPolicy: 'IfNotPresent',
      args: ['--import=/client/ports.mjs', '/client/probe.mjs', JSON.stringify(probeSettings)],
      volumeMounts: [{ name, mountPath: '/client' }],
    };
    await this.#create({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name },
      data: {
        ...Object.fromEntries(
          readdirSync(repoUrl(probeFolder)).map((file) => [file, readRepoFile(`${probeFolder}/${file}`)]),
        ),
        'ports.mjs': readRepoFile('testing/compare/source-ports.mjs'),
      },
    });
    await this.#create({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name },
      spec: {
        nodeName: this.#cluster.clientNode,
        restartPolicy: 'Never',
        containers: [container],
        volumes: [{ name, configMap: { name } }],
      },
    });
    const isHealthy = async () => (await this.readClientLog(30)).match(/kubelab ok/g)?.length === 30;
    await until(`the client of ${this.name} is healthy`, isHealthy, pollOptions);
  }

  #create<T extends KubeObject>(body: T): Promise<unknown> {
    const path = `${versionPath(body.apiVersion)}/namespaces/${this.name}/${body.kind.toLowerCase()}s`;
    return this.#api.callOrThrow('POST', path, { body });
  }

  async readClientLog(tailLines?: number): Promise<string> {
    const query = { timestamps: 'true', tailLines };
    const { code, text } = await this.#api.call('GET', `${this.#podsPath}/client/log`, { query });
    if (code !== 200) throw new Error(`the client log of ${this.name}: ${text}`);
    return text;
  }

  async listPods(): Promise<Pod[]> {
    const list = await this.#api.callOrThrow('GET', this.#podsPath, { query: { labelSelector: 'app=web' } });
    return (list as { items: Pod[] }).items;
  }

  async podsOnVictimNode(): Promise<[Pod, ...Pod[]]> {
    const [first, ...others] = (await this.listPods()).filter(
      ({ spec }) => spec?.nodeName === this.#cluster.victimNode,
    );
    if (first === undefined) throw new Error(`${this.name} has no pod on ${this.#cluster.victimNode}`);
    return [first, ...others];
  }

  /** Waits until all replicas are ready, and `replacedPods` are gone. */
  async waitUntilReady(replacedPods: readonly Pod[] = []): Promise<void> {
    const { spec } = (await this.#api.callOrThrow('GET', this.#deploymentPath)) as Deployment;
    const isNew = (pod: Pod) => replacedPods.every(({ metadata }) => metadata.uid !== pod.metadata.uid);
    const isComplete = (pods: Pod[]) =>
      pods.length === spec?.replicas && pods.every(isReady) && pods.every(isNew);
    await until(`${this.name} is ready`, () => this.listPods().then(isComplete), pollOptions);
  }

  async restart(): Promise<void> {
    const pods = await this.listPods();
    const annotations = { 'kubectl.kubernetes.io/restartedAt': new Date().toISOString() };
    const body = { spec: { template: { metadata: { annotations } } } };
    await this.#api.callOrThrow('PATCH', this.#deploymentPath, { body, type: patchTypes.merge });
    await this.waitUntilReady(pods);
  }

  async deletePod(pod: Pod): Promise<void> {
    await this.#api.callOrThrow('DELETE', `${this.#podsPath}/${pod.metadata.name}`);
    await this.waitUntilReady([pod]);
  }

  /** Returns false if a disruption budget forbids the eviction. */
  async evict({ metadata: { name } }: Pod): Promise<boolean> {
    const body = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } };
    return (
      (await this.#api.callOrThrow('POST', `${this.#podsPath}/${name}/eviction`, { body }, [429])) !==
      undefined
    );
  }
}
