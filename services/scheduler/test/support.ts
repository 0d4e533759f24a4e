// Fixtures for scheduler tests: builders for nodes and pods, and a cluster that runs scheduling cycles
// without an apiserver.

import type { Container, KubeObject, Node, Pod, Taint } from '@kubelab/api';
import { SchedulerCache } from '../src/cache/cache.js';
import { Snapshot } from '../src/cache/snapshot.js';
import { createProfile, defaultConfiguration, parseConfiguration } from '../src/config/configuration.js';
import type { Handle, Lister, SchedulerActions } from '../src/framework/contract.js';
import { createPodInfo, type PodInfo } from '../src/framework/pod-info.js';
import type { Profile } from '../src/framework/profile.js';
import { type Decision, schedulePod } from '../src/framework/schedule-pod.js';
import { Nominator } from '../src/queue/nominator.js';

export const hostnameLabel = 'kubernetes.io/hostname';
export const zoneLabel = 'topology.kubernetes.io/zone';

export interface NodeOptions {
  readonly cpu?: string;
  readonly memory?: string;
  readonly podCapacity?: string;
  readonly labels?: Record<string, string>;
  readonly taints?: Taint[];
  readonly unschedulable?: boolean;
  /** Additional allocatable resources, such as extended resources. */
  readonly extraResources?: Record<string, string>;
  readonly images?: { names: string[]; sizeBytes: number }[];
}

export function node(name: string, options: NodeOptions = {}): Node {
  const {
    cpu = '4',
    memory = '8Gi',
    podCapacity = '110',
    labels = {},
    taints,
    unschedulable,
    extraResources,
    images,
  } = options;
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name, labels: { [hostnameLabel]: name, ...labels } },
    spec: {
      ...(taints === undefined ? {} : { taints }),
      ...(unschedulable === undefined ? {} : { unschedulable }),
    },
    status: {
      allocatable: { cpu, memory, pods: podCapacity, ...extraResources },
      ...(images === undefined ? {} : { images }),
    },
  };
}

type Spec = Partial<NonNullable<Pod['spec']>>;
export interface PodOptions extends Spec {
  readonly labels?: Record<string, string>;
  readonly namespace?: string;
  /** The node to which the pod is bound. */
  readonly boundTo?: string;
  readonly startTime?: string;
  readonly owner?: { kind: string; name: string };
  readonly deleting?: boolean;
}

export function makePod(name: string, options: PodOptions = {}): Pod {
  const { labels = {}, namespace = 'default', boundTo, startTime, owner, deleting, ...spec } = options;
  const ownerReferences =
    owner === undefined
      ? {}
      : {
          ownerReferences: [{ apiVersion: 'apps/v1', uid: `uid-${owner.name}`, controller: true, ...owner }],
        };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name,
      namespace,
      uid: `uid-${namespace}-${name}`,
      labels,
      ...ownerReferences,
      ...(deleting === true ? { deletionTimestamp: '2026-01-01T00:00:00Z' } : {}),
    },
    spec: {
      containers: [makeContainer()],
      schedulerName: 'default-scheduler',
      ...(boundTo === undefined ? {} : { nodeName: boundTo }),
      ...spec,
    },
    status: { phase: 'Pending', ...(startTime === undefined ? {} : { startTime }) },
  };
}

export function makeContainer(
  requests: Record<string, string> = {},
  overrides: Partial<Container> = {},
): Container {
  return { name: 'c', image: 'web', resources: { requests }, ...overrides };
}

export const withRequests = (cpu: string, memory = '0'): { containers: Container[] } => ({
  containers: [makeContainer({ cpu, memory })],
});

export function listerOf<T extends KubeObject>(objects: readonly T[]): Lister<T> {
  const key = ({ metadata }: T) =>
    metadata.namespace === undefined ? metadata.name : `${metadata.namespace}/${metadata.name}`;
  return {
    get: (objectKey) => objects.find((object) => key(object) === objectKey),
    list: () => objects,
    inNamespace: (namespace) => objects.filter(({ metadata }) => metadata.namespace === namespace),
  };
}

export interface ClusterOptions {
  readonly nodes: readonly Node[];
  /** Pods with spec.nodeName are already bound. */
  readonly pods?: readonly Pod[];
  readonly listers?: Partial<Handle['listers']>;
  /** The text of a KubeSchedulerConfiguration. */
  readonly config?: string;
  readonly kubernetesVersion?: Handle['kubernetesVersion'];
  readonly actions?: Partial<SchedulerActions>;
}

/** A cluster for a single scheduling cycle. If nodes have equal scores, the first node is chosen. */
export interface TestCluster {
  readonly profile: Profile;
  readonly nominator: Nominator;
  readonly snapshot: Snapshot;
  readonly cache: SchedulerCache;
  readonly handle: Handle;
  /** The requested preemptions, as `victim for preemptor on node`. */
  readonly preemptions: string[];
  schedule(incomingPod: Pod, options?: { readonly dryRun?: boolean }): Decision;
}

export function createCluster(clusterOptions: ClusterOptions): TestCluster {
  const { nodes, pods = [], listers = {}, config, actions = {} } = clusterOptions;
  const cache = new SchedulerCache();
  for (const member of nodes) cache.putNode(member);
  for (const boundPod of pods) cache.putPod(createPodInfo(boundPod), boundPod.spec?.nodeName ?? '');
  const snapshot = new Snapshot();
  const nominator = new Nominator();
  const preemptions: string[] = [];
  const noop = async () => {};
  const handle: Handle = {
    kubernetesVersion: clusterOptions.kubernetesVersion,
    listers: {
      pods: listerOf([]),
      nodes: listerOf(nodes),
      namespaces: listerOf([]),
      services: listerOf([]),
      replicaSets: listerOf([]),
      replicationControllers: listerOf([]),
      statefulSets: listerOf([]),
      disruptionBudgets: listerOf([]),
      claims: listerOf([]),
      volumes: listerOf([]),
      storageClasses: listerOf([]),
      csiNodes: listerOf([]),
      csiDrivers: listerOf([]),
      storageCapacities: listerOf([]),
      volumeAttachments: listerOf([]),
      deviceClasses: listerOf([]),
      deviceTaintRules: listerOf([]),
      resourceSlices: listerOf([]),
      resourceClaims: listerOf([]),
      ...listers,
    },
    nominations: nominator,
    actions: {
      bind: noop,
      isPending: async () => true,
      preempt: async (victim: PodInfo, preemptor: PodInfo, nodeName: string) => {
        preemptions.push(`${victim.pod.metadata.name} for ${preemptor.pod.metadata.name} on ${nodeName}`);
      },
      clearNomination: noop,
      selectNode: async (claim) => claim,
      bindVolume: async (volume) => volume,
      reserveClaim: async (claim) => claim,
      deallocateClaim: noop,
      ...actions,
    },
    random: { int: () => 0 },
    sleep: noop,
    activate: () => {},
    retry: () => {},
    now: () => 0,
  };
  const [configuration] = (config === undefined ? defaultConfiguration : parseConfiguration(config)).profiles;
  if (configuration === undefined) throw new Error('no profile');
  const profile = createProfile(configuration, handle);
  const searchCursor = { index: 0 };
  return {
    profile,
    nominator,
    snapshot,
    cache,
    handle,
    preemptions,
    schedule: (incomingPod, options = {}) => {
      snapshot.update(cache);
      const context = {
        profile,
        snapshot,
        nominations: nominator,
        random: handle.random,
        searchCursor,
        ...options,
      };
      return schedulePod(context, createPodInfo(incomingPod));
    },
  };
}

/**
 * Returns the chosen node's name, or the failure message without the suffix that postFilter plugins append.
 */
export function chosenNodeOrMessage(decision: Decision): string {
  if (decision.kind === 'fits') return decision.node.name;
  return decision.message.replace(/(?<=\.) (not found|([a-z ]+, )?preemption: .*)$/, '');
}

/** Returns the scores of one plugin by node. */
export function scoresOf(decision: Decision, plugin: string): Record<string, number> | undefined {
  if (decision.kind !== 'fits') return undefined;
  const scores = decision.nodeScores?.plugins.find(({ name }) => name === plugin)?.scores;
  return scores === undefined
    ? undefined
    : Object.fromEntries(
        decision.feasibleNodes.map(({ name }, index) => [name, scores[index] ?? Number.NaN]),
      );
}

/** Returns the names of the nodes on which the pod fits, concatenated: 'ab' for nodes a and b. */
export function joinedFeasibleNodeNames(testCluster: TestCluster, incomingPod: Pod): string {
  const decision = testCluster.schedule(incomingPod, { dryRun: true });
  return decision.kind === 'fits'
    ? decision.feasibleNodes
        .map(({ name }) => name)
        .sort()
        .join('')
    : '';
}

/** Returns the text of a configuration with these arguments for one plugin. */
export function pluginConfigText(name: string, args: object): string {
  const profiles = [{ pluginConfig: [{ name, args }] }];
  return JSON.stringify({
    apiVersion: 'kubescheduler.config.k8s.io/v1',
    kind: 'KubeSchedulerConfiguration',
    profiles,
  });
}

export const termForApp = (app: string, topologyKey = zoneLabel) => ({
  topologyKey,
  labelSelector: { matchLabels: { app } },
});
type Term = ReturnType<typeof termForApp>;
export const withAffinity = (...terms: Term[]) => ({
  affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms } },
});
export const withAntiAffinity = (...terms: Term[]) => ({
  affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms } },
});

/** Pod options with the label app=web and a hard constraint that spreads such pods across zones. */
export const withZoneSpread = (overrides: object = {}) => ({
  labels: { app: 'web' },
  topologySpreadConstraints: [
    { maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule', ...termForApp('web'), ...overrides },
  ],
});
