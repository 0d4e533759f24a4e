import { isObject, joinConfigMap, type KubeObject } from '@kubelab/api';
import { until } from '@kubelab/e2e';
import { patchTypes, pathOf } from '@kubelab/e2e/connection';
import type { Scenario } from './contract.js';
import { Api } from './plane/api.js';
import type { ControlPlane } from './plane/control-planes.js';
import { ScriptedKubelet } from './plane/kubelet.js';
import { Mirror } from './plane/mirror.js';
import { RecordingSession } from './session.js';
import { failureLabel, type Transcript } from './transcript/differences.js';

const sharedNodeName = 'node-0';
const largeCapacity = { cpu: '1000', memory: '4000Gi', pods: '5000' };
/** Limits concurrent deletions, because each needs its own connection. */
const concurrentDeletionsMax = 8;
const waitOptions = { timeoutMs: 120_000 };
const defaultNamespaceObjects = ['ServiceAccount/default', 'ConfigMap/kube-root-ca.crt'];

const kindAndNameOf = ({ kind, metadata }: KubeObject) => `${kind}/${metadata.name}`;

/**
 * One side of the comparison, Kubernetes or kubelab. Runs scenarios on that control plane, and removes their
 * objects afterwards.
 */
export class Side {
  readonly #controlPlane: ControlPlane;
  readonly #kubectl: string;
  readonly #api: Api;
  /**
   * A local cache of the control plane's objects. An object's ordinal is its position in the order in which
   * the cache first saw the objects.
   */
  readonly #mirror: Mirror;
  readonly #kubelet: ScriptedKubelet;
  readonly #namespaces = new Set<string>();
  #sharedNodeAdded: Promise<void> | undefined;

  private constructor(controlPlane: ControlPlane, kubectl: string) {
    this.#controlPlane = controlPlane;
    this.#kubectl = kubectl;
    this.#api = new Api(controlPlane.connection);
    this.#mirror = new Mirror(this.#api);
    this.#kubelet = new ScriptedKubelet(this.#api, this.#mirror);
  }

  /** Resolves when the controllers and the scheduler are running. */
  static async open(controlPlane: ControlPlane, kubectl: string): Promise<Side> {
    const side = new Side(controlPlane, kubectl);
    await side.#mirror.refresh();
    await side.run(warmUpScenario);
    return side;
  }

  async close(): Promise<void> {
    this.#kubelet.stop();
    await this.#controlPlane.stop();
  }

  /**
   * Each scenario name can be used only once. The caller must not start other scenarios while an exclusive
   * scenario runs.
   */
  async run(scenario: Scenario): Promise<Transcript> {
    const { name: namespace, exclusive = false, podRange } = scenario;
    await (exclusive ? this.#removeNodes() : this.#addSharedNode());
    const stopAllocating =
      podRange === undefined ? undefined : await this.#controlPlane.allocatePodCidrs(podRange);
    const firstOrdinal = this.#mirror.seenCount;
    const owns = (object: KubeObject) => {
      if (this.#mirror.ordinalOf(object) < firstOrdinal) return false;
      const owningScenario = this.#findOwningScenario(object);
      return (
        owningScenario === namespace ||
        (exclusive && owningScenario === undefined && !isBackgroundNoise(object))
      );
    };
    await this.#createNamespace(namespace);
    const session = new RecordingSession({
      api: this.#api,
      mirror: this.#mirror,
      kubelet: this.#kubelet.forNamespace(namespace),
      kubectlPath: this.#kubectl,
      kubeconfig: this.#controlPlane.kubeconfig,
      auditLog: this.#controlPlane.auditLog,
      namespace,
      owns,
    });
    const recordFailure = (error: unknown) => session.record(failureLabel, String(error));
    await scenario.run(session).catch(recordFailure);
    await session.recordFinalState().catch(recordFailure);
    await stopAllocating?.();
    if (this.#kubelet.failures.has(namespace)) recordFailure(this.#kubelet.failures.get(namespace));
    await this.#purge((object) => owns(object) && !needsNoPurge(object)).catch(recordFailure);
    return session.finish();
  }

  /** Returns the scenario whose name occurs in the object's name or namespace. The longest match wins. */
  #findOwningScenario({ metadata, involvedObject }: KubeObject): string | undefined {
    const { namespace = '', name } = metadata;
    if (this.#namespaces.has(namespace)) return namespace;
    const qualifiedName = `${namespace}/${isObject(involvedObject) ? involvedObject.name : name}`;
    return [...this.#namespaces]
      .filter((scenarioName) => qualifiedName.includes(scenarioName))
      .sort((a, b) => b.length - a.length)[0];
  }

  #addSharedNode(): Promise<void> {
    this.#sharedNodeAdded ??= this.#kubelet
      .forNamespace('')
      .addNode(sharedNodeName, { status: { capacity: largeCapacity, allocatable: largeCapacity } });
    return this.#sharedNodeAdded;
  }

  async #removeNodes(): Promise<void> {
    this.#sharedNodeAdded = undefined;
    this.#kubelet.forgetNodes();
    await this.#purge(({ kind }) => kind === 'Node');
  }

  async #createNamespace(name: string): Promise<void> {
    this.#namespaces.add(name);
    await this.#api.sendOrThrow({ method: 'POST', path: '/api/v1/namespaces', body: { metadata: { name } } });
    const hasDefaultObjects = async () => {
      const titles = this.#mirror
        .objects()
        .filter(({ metadata }) => metadata.namespace === name)
        .map(kindAndNameOf);
      return defaultNamespaceObjects.every((title) => titles.includes(title));
    };
    await until(`the namespace ${name} has its service account`, hasDefaultObjects, waitOptions);
  }

  /** Deletes the objects one by one, because Kubernetes takes at least 5 s to delete a namespace. */
  async #purge(matches: (object: KubeObject) => boolean): Promise<void> {
    const removeAll = async () => {
      const remainingObjects = this.#mirror.objects().filter(matches);
      for (let offset = 0; offset < remainingObjects.length; offset += concurrentDeletionsMax)
        await Promise.all(
          remainingObjects
            .slice(offset, offset + concurrentDeletionsMax)
            .map((object) => this.#remove(object)),
        );
      if (remainingObjects.length > 0)
        throw new Error(`${remainingObjects.map(kindAndNameOf).join(', ')} remain`);
      return true;
    };
    await until("the scenario's objects are deleted", removeAll, { timeoutMs: 30_000 });
  }

  async #remove(object: KubeObject): Promise<void> {
    const { namespace, name, deletionTimestamp, finalizers } = object.metadata;
    const path = pathOf(await this.#api.resourceFor(object), namespace, name);
    const body = { gracePeriodSeconds: 0, propagationPolicy: 'Background' };
    await this.#api.sendOrThrow({ method: 'DELETE', path, body }, [404, 409]);
    if (deletionTimestamp === undefined || finalizers === undefined) return;
    const headers = { 'content-type': patchTypes.merge };
    await this.#api.sendOrThrow(
      { method: 'PATCH', path, headers, body: { metadata: { finalizers: null } } },
      [404],
    );
  }
}

function needsNoPurge(object: KubeObject): boolean {
  return (
    ['Event', 'Namespace'].includes(object.kind) || defaultNamespaceObjects.includes(kindAndNameOf(object))
  );
}

/**
 * Matches objects that the control plane creates regardless of the scenario. For example, Kubernetes checks
 * nodes every 5 s, so node Events can arrive during a later scenario.
 */
function isBackgroundNoise({ kind, metadata, reason }: KubeObject): boolean {
  if (kind === 'Event') return reason === 'RegisteredNode' || reason === 'RemovingNode';
  if (kind === 'ConfigMap') return metadata.name === joinConfigMap.name;
  return ['Lease', 'ServiceAccount'].includes(kind) && metadata.namespace?.startsWith('kube-') === true;
}

/**
 * Waits until all controllers run. The garbage collector starts last in Kubernetes, so the scenario waits for
 * it to delete a pod.
 */
const warmUpScenario: Scenario = {
  name: 'warm-up',
  run: async (session) => {
    // Requests OpenAPI in advance, because kubelab is slow to build it while scenarios run. Validating a List
    // makes kubectl request OpenAPI v2.
    await session.request({ path: '/openapi/v3' });
    await session.kubectl(
      'create --dry-run=client -f -',
      '{"apiVersion": "v1", "kind": "List", "items": []}',
    );
    const template = {
      metadata: { labels: { app: 'a' } },
      spec: { containers: [{ name: 'a', image: 'a' }] },
    };
    await session.create({
      apiVersion: 'v1',
      kind: 'ReplicationController',
      metadata: { name: 'a' },
      spec: { template },
    });
    const hasRunningPod = async () => JSON.stringify(await session.list('pods')).includes('Running');
    await session.until('a pod runs', hasRunningPod, waitOptions.timeoutMs);
    await session.delete('replicationcontrollers/a', { propagationPolicy: 'Background' });
    await session.until('it is gone', async () => !(await hasRunningPod()), waitOptions.timeoutMs);
  },
};
