import { setTimeout as sleep } from 'node:timers/promises';
import { type KubeObject, mergePatch, microTimestamp, type Node, type Pod } from '@kubelab/api';
import { until } from '@kubelab/e2e';
import { patchTypes } from '@kubelab/e2e/connection';
import { type Kubelet, podStates } from '../contract.js';
import type { Api } from './api.js';
import type { Mirror } from './mirror.js';
import { buildDefaultNode, buildNodeConditions, buildPodStatus, type PodReport } from './statuses.js';

/**
 * Like a real kubelet, the fake kubelet reacts more slowly than the controllers. The delay keeps the order of
 * writes the same in every run.
 */
const reactionDelayMs = 300;
const leaseIntervalMs = 5_000;
const headers = { 'user-agent': 'kubelet' };
const patchRequest = { method: 'PATCH', headers: { ...headers, 'content-type': patchTypes.strategic } };
/** Status codes which mean that the object was deleted, or replaced by another object with the same name. */
const staleCodes = [404, 409];

const isPod = (object: KubeObject): object is Pod => object.kind === 'Pod';
const podPath = ({ namespace, name }: Pod['metadata']) => `/api/v1/namespaces/${namespace}/pods/${name}`;
const isFinished = ({ status }: Pod) => status?.phase === 'Succeeded' || status?.phase === 'Failed';

/**
 * A fake kubelet for all nodes of a control plane under comparison. It renews node Leases and reports pod
 * statuses, but runs no containers.
 */
export class ScriptedKubelet {
  /**
   * Failed requests, by the pod's namespace. They are added to the recorded results of the scenario in that
   * namespace.
   */
  readonly failures = new Map<string, string>();
  readonly #api: Api;
  readonly #objectCache: Mirror;
  readonly #liveNodes = new Set<string>();
  readonly #namespacesHoldingTermination = new Set<string>();
  /** The last task for each pod's path. Tasks for one pod run one after the other. */
  readonly #lastTaskByPod = new Map<string, Promise<void>>();
  readonly #leaseTimer: NodeJS.Timeout;
  #addressCount = 0;

  constructor(api: Api, objectCache: Mirror) {
    this.#api = api;
    this.#objectCache = objectCache;
    objectCache.listen((object) => this.#schedulePodSync(object));
    // A failed Lease renewal is retried at the next interval.
    const renewAll = () => Promise.allSettled([...this.#liveNodes].map((name) => this.#keepNodeAlive(name)));
    this.#leaseTimer = setInterval(renewAll, leaseIntervalMs);
  }

  forgetNodes(): void {
    this.#liveNodes.clear();
  }

  stop(): void {
    this.forgetNodes();
    clearInterval(this.#leaseTimer);
  }

  /** Returns the kubelet controls for the scenario in this namespace. */
  forNamespace(namespace: string): Kubelet {
    return {
      addNode: (name, patch = {}) => this.#addNode(name, patch),
      setNode: async (name, state) => {
        if (state === 'silent') return void this.#liveNodes.delete(name);
        await this.#reportNode(name, state === 'ready');
        await this.#activateNode(name);
      },
      setPod: (name, state, details) =>
        this.#enqueueForPod({ namespace, name }, (pod) => this.#reportPodStatus(pod, { state, ...details })),
      holdTermination: async (hold) => {
        if (hold) this.#namespacesHoldingTermination.add(namespace);
        else this.#namespacesHoldingTermination.delete(namespace);
        this.#syncAllPods();
      },
    };
  }

  async #addNode(name: string, patch: object): Promise<void> {
    const body = mergePatch(buildDefaultNode(name), patch);
    await this.#api.sendOrThrow({ method: 'POST', path: '/api/v1/nodes', headers, body });
    await this.#activateNode(name);
    const isSchedulable = async () => {
      const node = await this.#api.sendOrThrow<Node>({ path: `/api/v1/nodes/${name}` });
      return !node?.spec?.taints?.some(({ key }) => key === 'node.kubernetes.io/not-ready');
    };
    await until(`${name} takes pods`, isSchedulable, { timeoutMs: 120_000 });
  }

  async #reportNode(name: string, isReady: boolean): Promise<void> {
    const body = { status: { conditions: buildNodeConditions(isReady) } };
    await this.#api.sendOrThrow({ ...patchRequest, path: `/api/v1/nodes/${name}/status`, body });
  }

  /**
   * Renews the Lease. If the node was marked Unknown because the test machine stalled, reports the node as
   * ready again.
   */
  async #keepNodeAlive(name: string): Promise<void> {
    await this.#renewLease(name);
    const node = await this.#api.sendOrThrow<Node>({ path: `/api/v1/nodes/${name}` }, staleCodes);
    if (node?.status?.conditions?.some(({ reason }) => reason === 'NodeStatusUnknown'))
      await this.#reportNode(name, true);
  }

  async #activateNode(node: string): Promise<void> {
    this.#liveNodes.add(node);
    await this.#renewLease(node);
    this.#syncAllPods();
  }

  async #renewLease(name: string): Promise<void> {
    const spec = { holderIdentity: name, leaseDurationSeconds: 40, renewTime: microTimestamp(Date.now()) };
    await this.#api.sendOrThrow({
      method: 'PATCH',
      path: `/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/${name}?fieldManager=kubelet`,
      headers: { 'content-type': patchTypes.apply },
      body: { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata: { name }, spec },
    });
  }

  #syncAllPods(): void {
    for (const object of this.#objectCache.objects()) this.#schedulePodSync(object);
  }

  #schedulePodSync(object: KubeObject): void {
    if (!isPod(object) || !this.#needsWork(object)) return;
    void sleep(reactionDelayMs).then(() =>
      this.#enqueueForPod(object.metadata, async (pod) => {
        if (pod.metadata.uid !== object.metadata.uid || !this.#needsWork(pod)) return;
        await (pod.metadata.deletionTimestamp === undefined ? this.#startPod(pod) : this.#removePod(pod));
      }),
    );
  }

  #needsWork(pod: Pod): boolean {
    const { namespace = '', deletionTimestamp, deletionGracePeriodSeconds } = pod.metadata;
    if (!this.#liveNodes.has(pod.spec?.nodeName ?? '')) return false;
    if (deletionTimestamp === undefined)
      return pod.status?.startTime === undefined && pod.status?.phase === 'Pending';
    return (
      !this.#namespacesHoldingTermination.has(namespace) &&
      (deletionGracePeriodSeconds !== 0 || !isFinished(pod))
    );
  }

  #enqueueForPod(metadata: Pod['metadata'], task: (pod: Pod) => Promise<void>): Promise<void> {
    const path = podPath(metadata);
    const queuedTask = (this.#lastTaskByPod.get(path) ?? Promise.resolve())
      .then(() => this.#api.sendOrThrow<Pod>({ path }, staleCodes))
      .then((pod) => pod && task(pod))
      .catch((error: Error) => void this.failures.set(metadata.namespace ?? '', error.message));
    this.#lastTaskByPod.set(path, queuedTask);
    return queuedTask;
  }

  /**
   * An image name such as `unready` or `failed:2` selects the pod's state and exit code. Other pods become
   * ready.
   */
  #startPod(pod: Pod): Promise<void> {
    for (const { image = '' } of pod.spec?.containers ?? []) {
      const [name, tag] = image.split(':');
      const state = podStates.find((known) => known === name);
      if (state !== undefined) return this.#reportPodStatus(pod, { state, exitCode: Number(tag) || 1 });
    }
    return this.#reportPodStatus(pod, { state: 'ready' });
  }

  async #removePod(pod: Pod): Promise<void> {
    const { uid, finalizers = [] } = pod.metadata;
    // Report a terminal phase first, because the Job controller removes its finalizer only from finished
    // pods.
    if (finalizers.length > 0 && !isFinished(pod))
      await this.#reportPodStatus(pod, { state: 'failed', exitCode: 137 });
    const body = { gracePeriodSeconds: 0, preconditions: { uid } };
    await this.#api.sendOrThrow({ method: 'DELETE', path: podPath(pod.metadata), headers, body }, staleCodes);
  }

  async #reportPodStatus(pod: Pod, report: PodReport): Promise<void> {
    this.#addressCount += 1;
    const address =
      pod.status?.podIP ?? `10.244.${(this.#addressCount >> 7) % 256}.${(this.#addressCount % 128) + 1}`;
    const body = { status: buildPodStatus(pod, report, address) };
    await this.#api.sendOrThrow(
      { ...patchRequest, path: `${podPath(pod.metadata)}/status`, body },
      staleCodes,
    );
  }
}
