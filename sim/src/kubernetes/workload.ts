// The random user actions of the cluster simulation, such as scaling, rollouts and node drains, which run
// while faults are injected.

import {
  ApiError,
  configMapKind,
  deploymentKind,
  type KindInfo,
  type KubeObject,
  type Node,
  namespaceKind,
  nodeKind,
  type Pod,
  podKind,
  serviceKind,
} from '@kubelab/api';
import type { Client } from '@kubelab/client';
import type { Random, World } from '@kubelab/world';
import {
  initialObjects,
  jobKind,
  makeDeployment,
  makeJob,
  makeService,
  defaultNamespace as namespace,
  sharedConfigMap,
  statefulSetKind,
} from './manifests.js';

/** How long a failed request is retried. */
const retryTimeoutMs = 60_000;
const retryDelayMs = 500;
const drainTimeoutMs = 30_000;

/**
 * The workloads that actions scale and roll out. The Deployment `guarded` is excluded, because it is reserved
 * for testing its PodDisruptionBudget during drains.
 */
const scalableWorkloads: readonly (readonly [kind: 'deployment' | 'statefulset', name: string])[] = [
  ['deployment', 'web'],
  ['deployment', 'api'],
  ['statefulset', 'db'],
  ['statefulset', 'cache'],
];

/**
 * One user action. `podFraction`, in [0, 1), selects a position in the sorted pod list. A 'temporary' action
 * creates a Deployment and a Service, and deletes them after `deleteAfterMs`.
 */
export type ActionDetails =
  | { readonly kind: 'scale' | 'roll'; readonly workloadIndex: number; readonly replicas: number }
  | { readonly kind: 'deletePod'; readonly podFraction: number }
  | { readonly kind: 'drain'; readonly node: string }
  | { readonly kind: 'job'; readonly ttl: boolean; readonly deleteAfterMs: number | undefined }
  | {
      readonly kind: 'temporary';
      readonly policy: 'Background' | 'Foreground' | 'Orphan';
      readonly deleteAfterMs: number;
    };

export interface Action {
  readonly id: number;
  readonly atMs: number;
  readonly kind: ActionDetails;
}

/** Schedules a random action every 1 to 13 seconds. */
export function randomActions(
  random: Random,
  nodes: readonly string[],
  { fromMs, untilMs }: { fromMs: number; untilMs: number },
): Action[] {
  const actions: Action[] = [];
  for (let atMs = fromMs; atMs < untilMs; atMs += 1_000 + random.next() * 12_000)
    actions.push({ id: actions.length, atMs, kind: randomAction(random, nodes) });
  return actions;
}

function randomAction(random: Random, nodes: readonly string[]): ActionDetails {
  const choice = random.next();
  const workloadIndex = random.int(scalableWorkloads.length);
  if (choice < 0.3) return { kind: 'scale', workloadIndex, replicas: random.int(8) };
  if (choice < 0.55) return { kind: 'roll', workloadIndex, replicas: 0 };
  if (choice < 0.7) return { kind: 'deletePod', podFraction: random.next() };
  if (choice < 0.8) return { kind: 'drain', node: nodes[random.int(nodes.length)] ?? '' };
  if (choice < 0.9) {
    const deleteAfterMs = random.next() < 0.4 ? random.next() * 15_000 : undefined;
    return { kind: 'job', ttl: random.next() < 0.5, deleteAfterMs };
  }
  const policy = (['Background', 'Foreground', 'Orphan'] as const)[random.int(3)] ?? 'Background';
  return { kind: 'temporary', policy, deleteAfterMs: 2_000 + random.next() * 20_000 };
}

export function describeAction({ kind }: Action): string {
  switch (kind.kind) {
    case 'scale':
      return `${scalableWorkloads[kind.workloadIndex]?.join(' ')} is scaled to ${kind.replicas}`;
    case 'roll':
      return `${scalableWorkloads[kind.workloadIndex]?.join(' ')} is rolled`;
    case 'deletePod':
      return 'a pod is deleted';
    case 'drain':
      return `${kind.node} is drained`;
    case 'job':
      return `a Job runs${kind.ttl ? ', with a TTL' : ''}${kind.deleteAfterMs === undefined ? '' : ' and is deleted'}`;
    case 'temporary':
      return `a Deployment with a NodePort comes and goes (${kind.policy === 'Background' ? 'with its namespace' : kind.policy})`;
    default:
      return kind satisfies never;
  }
}

/** A user of the cluster, who retries each request until it succeeds or `retryTimeoutMs` has passed. */
export class SimulatedUser {
  readonly #world: World;
  readonly #client: Client;
  readonly #addToTimeline: (line: string) => void;
  /** Number of unfinished actions. */
  pendingActions = 0;

  constructor(dependencies: { world: World; client: Client; note: (line: string) => void }) {
    this.#world = dependencies.world;
    this.#client = dependencies.client;
    this.#addToTimeline = dependencies.note;
  }

  async createInitialObjects(): Promise<void> {
    for (const [kind, object] of initialObjects()) await this.#create(kind, object);
  }

  startAction(action: Action): void {
    this.#addToTimeline(`(${action.id}) ${describeAction(action)}`);
    this.pendingActions += 1;
    this.#perform(action).then(
      () => {
        this.pendingActions -= 1;
      },
      (error: unknown) => {
        this.pendingActions -= 1;
        if (!(error instanceof ApiError)) throw error;
        this.#addToTimeline(`(${action.id}) was given up: ${error.message}`);
      },
    );
  }

  async #perform({ id, kind }: Action): Promise<void> {
    switch (kind.kind) {
      case 'scale':
        return this.#patchWorkload(kind.workloadIndex, { spec: { replicas: kind.replicas } });
      case 'roll':
        return this.#patchWorkload(kind.workloadIndex, {
          spec: { template: { metadata: { annotations: { roll: String(id) } } } },
        });
      case 'deletePod':
        return this.#deletePod(kind.podFraction);
      case 'drain':
        return this.#drain(kind.node);
      case 'job':
        return this.#runJob(`job-${id}`, kind);
      case 'temporary':
        return this.#runTemporaryApp(`temporary-${id}`, kind);
      default:
        kind satisfies never;
    }
  }

  /**
   * Retries after API errors for up to `retryTimeoutMs`. Returns undefined for NotFound and AlreadyExists.
   */
  async #retry<T>(sendRequest: () => Promise<T>): Promise<T | undefined> {
    const deadlineMs = this.#world.clock.monotonicMs() + retryTimeoutMs;
    for (;;) {
      try {
        return await sendRequest();
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        // The object already exists, or is already gone.
        if (error.code === 404 || error.reason === 'AlreadyExists') return undefined;
        if (this.#world.clock.monotonicMs() > deadlineMs) throw error;
      }
      await this.#world.timers.sleep(retryDelayMs);
    }
  }

  async #create(kind: KindInfo, object: KubeObject): Promise<void> {
    await this.#retry(() => this.#client.for(kind).create(object));
  }

  async #delete(kind: KindInfo, name: string, propagationPolicy: string): Promise<void> {
    await this.#retry(() => this.#client.for(kind).delete({ namespace, name }, { propagationPolicy }));
  }

  async #patchWorkload(workloadIndex: number, patch: unknown): Promise<void> {
    const [workloadKind, name = ''] = scalableWorkloads[workloadIndex] ?? [];
    const kind = workloadKind === 'deployment' ? deploymentKind : statefulSetKind;
    await this.#retry(() => this.#client.for(kind).patch({ namespace, name }, 'merge', patch));
  }

  async #listPods(): Promise<Pod[]> {
    const pods = (await this.#retry(() => this.#client.for<Pod>(podKind).list({ namespace })))?.items ?? [];
    return pods.sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1));
  }

  async #deletePod(fraction: number): Promise<void> {
    const pods = await this.#listPods();
    const pod = pods[Math.floor(fraction * pods.length)];
    // Never delete a pod of `guarded` directly: the PodDisruptionBudget invariant expects only evictions and
    // failures.
    if (pod === undefined || pod.metadata.labels?.app === 'guarded') return;
    await this.#retry(() => this.#client.for(podKind).delete({ namespace, name: pod.metadata.name }));
  }

  /**
   * Like `kubectl drain --ignore-daemonsets` for a while, then `kubectl uncordon`. Each
   * patch has the observed resourceVersion; otherwise an apiserver that was paused might
   * cordon the node again when it resumes.
   */
  async #drain(node: string): Promise<void> {
    const nodes = this.#client.for<Node>(nodeKind);
    const setUnschedulable = (unschedulable: boolean) =>
      this.#retry(async () => {
        const { resourceVersion } = (await nodes.get(undefined, node)).metadata;
        await nodes.patch({ name: node }, 'merge', {
          metadata: { resourceVersion },
          spec: { unschedulable },
        });
      });
    await setUnschedulable(true);
    const deadlineMs = this.#world.clock.monotonicMs() + drainTimeoutMs;
    while (this.#world.clock.monotonicMs() < deadlineMs) {
      const podsOnNode = (await this.#listPods()).filter(({ spec, metadata }) => {
        const owner = metadata.ownerReferences?.[0]?.kind;
        return spec?.nodeName === node && owner !== 'DaemonSet' && metadata.deletionTimestamp === undefined;
      });
      for (const { metadata } of podsOnNode) await this.#evict(metadata.name);
      if (podsOnNode.length === 0) break;
      await this.#world.timers.sleep(2_000);
    }
    await setUnschedulable(false);
  }

  async #evict(name: string): Promise<void> {
    try {
      const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name, namespace } };
      await this.#client.for(podKind).post({ namespace, name }, 'eviction', eviction);
    } catch (error) {
      // Ignore API errors, such as a 429 from a disruption budget. The drain loop retries if the pod is still
      // there.
      if (!(error instanceof ApiError)) throw error;
    }
  }

  async #runJob(name: string, { ttl, deleteAfterMs }: ActionDetails & { kind: 'job' }): Promise<void> {
    await this.#create(jobKind, makeJob(name, ttl, 1 + this.#world.random.int(10)));
    if (deleteAfterMs === undefined) return;
    await this.#world.timers.sleep(deleteAfterMs);
    await this.#delete(jobKind, name, 'Background');
  }

  async #runTemporaryApp(name: string, action: ActionDetails & { kind: 'temporary' }): Promise<void> {
    const { policy, deleteAfterMs } = action;
    const rollingUpdate = { maxSurge: 1, maxUnavailable: 0 };
    if (policy === 'Background') {
      // The objects are deleted together with their namespace.
      const metadata = { name };
      await this.#create(namespaceKind, { apiVersion: 'v1', kind: 'Namespace', metadata });
      await this.#create(deploymentKind, makeDeployment(name, 2, rollingUpdate, name));
      await this.#create(serviceKind, makeService(name, 'NodePort', {}, name));
      await this.#world.timers.sleep(deleteAfterMs);
      await this.#retry(() => this.#client.for(namespaceKind).delete({ name }));
      return;
    }
    await this.#create(deploymentKind, makeDeployment(name, 2, rollingUpdate));
    await this.#create(serviceKind, makeService(name, 'NodePort'));
    const client = this.#client.for(deploymentKind);
    const ownerLookups = [name, 'web'].map((owner) => this.#retry(() => client.get(namespace, owner)));
    const existingOwners = (await Promise.all(ownerLookups)).filter((owner) => owner !== undefined);
    await this.#create(configMapKind, sharedConfigMap(name, existingOwners));
    await this.#world.timers.sleep(deleteAfterMs);
    await this.#delete(deploymentKind, name, policy);
    await this.#delete(serviceKind, name, 'Background');
  }
}
