import type { KubeObject, Node, Pod } from '@kubelab/api';

/**
 * One workload of the scheduler benchmark. The workloads are small versions of those in kube-scheduler's
 * performance tests.
 */
export interface Workload {
  readonly name: string;
  /** Pods that already exist and are bound when the scheduler starts. */
  readonly existingPods: (nodeCount: number, podCount: number) => readonly Pod[];
  readonly pendingPods: (count: number) => readonly Pod[];
  /** Other objects that exist when the scheduler starts, such as the pods' ReplicaSet. */
  readonly objects: readonly { readonly resource: string; readonly object: KubeObject }[];
}

const zoneLabel = 'topology.kubernetes.io/zone';
const hostnameLabel = 'kubernetes.io/hostname';

/**
 * Returns a hollow node (a Node without a kubelet) with 4 cores, 32 GiB and room for 110 pods, in one of ten
 * zones.
 */
export function buildHollowNode(index: number): Node {
  const name = `hollow-${index}`;
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name, labels: { [hostnameLabel]: name, [zoneLabel]: `zone-${index % 10}` } },
    spec: {},
    status: { allocatable: { cpu: '4', memory: '32Gi', pods: '110', 'ephemeral-storage': '100Gi' } },
  };
}

type PodSpecOverrides = Partial<NonNullable<Pod['spec']>>;

function buildPod(
  name: string,
  labels: Record<string, string>,
  spec: PodSpecOverrides = {},
  cpu = '100m',
): Pod {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name,
      namespace: 'default',
      labels,
      creationTimestamp: '2026-01-01T00:00:00Z',
      ownerReferences: [
        { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'bench', uid: 'uid-bench', controller: true },
      ],
    },
    spec: {
      containers: [
        { name: 'c', image: 'registry.k8s.io/pause:3.10', resources: { requests: { cpu, memory: '500Mi' } } },
      ],
      schedulerName: 'default-scheduler',
      priority: 0,
      restartPolicy: 'Always',
      tolerations: [
        {
          key: 'node.kubernetes.io/not-ready',
          operator: 'Exists',
          effect: 'NoExecute',
          tolerationSeconds: 300,
        },
        {
          key: 'node.kubernetes.io/unreachable',
          operator: 'Exists',
          effect: 'NoExecute',
          tolerationSeconds: 300,
        },
      ],
      ...spec,
    },
    status: { phase: 'Pending' },
  };
}

const generatePods = (count: number, createPod: (index: number) => Pod) =>
  Array.from({ length: count }, (_, index) => createPod(index));
const generatePlainPods = (count: number) =>
  generatePods(count, (index) => buildPod(`pod-${index}`, { app: 'bench' }));
const replicaSet = {
  resource: 'replicasets',
  object: {
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata: { name: 'bench', namespace: 'default', uid: 'uid-bench' },
    spec: { selector: { matchLabels: { app: 'bench' } } },
  },
};
const affinityTerm = (topologyKey: string, group: string) => ({
  topologyKey,
  labelSelector: { matchLabels: { group } },
});

export const workloads: readonly Workload[] = [
  { name: 'basic', existingPods: () => [], pendingPods: generatePlainPods, objects: [] },
  // The most common case: pods of a ReplicaSet, spread by the scheduler's default constraints.
  { name: 'replicaset', existingPods: () => [], pendingPods: generatePlainPods, objects: [replicaSet] },
  {
    name: 'affinity',
    existingPods: () => [],
    // Ten groups; all pods of a group must be in the same zone.
    pendingPods: (count) =>
      generatePods(count, (index) => {
        const group = `g${index % 10}`;
        const podAffinity = {
          requiredDuringSchedulingIgnoredDuringExecution: [affinityTerm(zoneLabel, group)],
        };
        return buildPod(`pod-${index}`, { group }, { affinity: { podAffinity } });
      }),
    objects: [],
  },
  {
    name: 'anti-affinity',
    existingPods: () => [],
    // Four groups; a node can have only one pod of each group.
    pendingPods: (count) =>
      generatePods(count, (index) => {
        const group = `g${index % 4}`;
        const podAntiAffinity = {
          requiredDuringSchedulingIgnoredDuringExecution: [affinityTerm(hostnameLabel, group)],
        };
        return buildPod(`pod-${index}`, { group }, { affinity: { podAntiAffinity } });
      }),
    objects: [],
  },
  {
    name: 'spreading',
    existingPods: () => [],
    pendingPods: (count) =>
      generatePods(count, (index) =>
        buildPod(
          `pod-${index}`,
          { app: 'bench' },
          {
            topologySpreadConstraints: [
              {
                maxSkew: 5,
                topologyKey: zoneLabel,
                whenUnsatisfiable: 'DoNotSchedule',
                labelSelector: { matchLabels: { app: 'bench' } },
              },
              {
                maxSkew: 5,
                topologyKey: hostnameLabel,
                whenUnsatisfiable: 'ScheduleAnyway',
                labelSelector: { matchLabels: { app: 'bench' } },
              },
            ],
          },
        ),
      ),
    objects: [],
  },
  {
    name: 'preemption',
    // All nodes are full of pods with low priority, so each new pod has to preempt one.
    existingPods: (nodeCount) =>
      generatePods(nodeCount * 4, (index) => {
        const victim = buildPod(
          `low-${index}`,
          { app: 'low' },
          { nodeName: `hollow-${index % nodeCount}`, priority: -10 },
          '900m',
        );
        return { ...victim, status: { phase: 'Running', startTime: '2026-01-01T00:00:00Z' } };
      }),
    pendingPods: (count) =>
      generatePods(count, (index) => buildPod(`pod-${index}`, { app: 'high' }, { priority: 100 }, '900m')),
    objects: [],
  },
];
