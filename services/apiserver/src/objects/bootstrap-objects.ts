import {
  deepEqual,
  type KindInfo,
  type KubeObject,
  type ServiceCIDR,
  serviceAccountKind,
} from '@kubelab/api';
import {
  flowSchemaKind,
  priorityClassKind,
  priorityLevelKind,
  runtimeClassKind,
  serviceCidrKind,
  storageClassKind,
} from '../admission/kinds.js';
import { systemNamespaces } from '../admission/plugins/namespace-lifecycle.js';

/**
 * Objects that a new cluster contains. They are created if they are missing. Later changes by users are kept.
 */
export type DesiredObjects = readonly (readonly [KindInfo, KubeObject])[];

function priorityClass(name: string, value: number, description: string): readonly [KindInfo, KubeObject] {
  const metadata = { name };
  return [
    priorityClassKind,
    { apiVersion: 'scheduling.k8s.io/v1', kind: 'PriorityClass', metadata, value, description },
  ];
}

/** Admission needs these PriorityClasses, so they are created before the server becomes ready. */
export const systemPriorityClasses: DesiredObjects = [
  priorityClass('system-cluster-critical', 2_000_000_000, 'For what the cluster needs, on any of its nodes.'),
  priorityClass('system-node-critical', 2_000_001_000, 'For what each node needs, and cannot be moved.'),
];

/**
 * Objects that kube-apiserver does not create: kubelab's RuntimeClass, and the default ServiceAccounts, so
 * that the first pods need not wait for the service account controller.
 */
export const objectsForPods: DesiredObjects = [
  [
    runtimeClassKind,
    {
      apiVersion: 'node.k8s.io/v1',
      kind: 'RuntimeClass',
      metadata: { name: 'namespace' },
      handler: 'namespace',
    },
  ],
  ...systemNamespaces.map((namespace): readonly [KindInfo, KubeObject] => [
    serviceAccountKind,
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'default', namespace } },
  ]),
];

/** Describes `--service-cluster-ip-range` to clients. Allocation uses the flag, not this object. */
export function defaultServiceCidr(cidrs: readonly string[]): DesiredObjects {
  const metadata = { name: 'kubernetes' };
  return [
    [serviceCidrKind, { apiVersion: 'networking.k8s.io/v1', kind: 'ServiceCIDR', metadata, spec: { cidrs } }],
  ];
}

/** Returns a status with the condition Ready, unless the object has one or describes other ranges. */
export function serviceCidrReadyStatus(
  serviceCidr: ServiceCIDR,
  { cidrs, now }: { cidrs: readonly string[]; now: string },
): object | undefined {
  const conditions = serviceCidr.status?.conditions ?? [];
  if (conditions.some(({ type }) => type === 'Ready') || !deepEqual(serviceCidr.spec?.cidrs, cidrs))
    return undefined;
  const message = 'Kubernetes default Service CIDR is ready';
  const ready = { type: 'Ready', status: 'True', message, lastTransitionTime: now };
  return { conditions: [ready] };
}

/**
 * Created only once, in a new cluster, so that users can delete it or make another class the default. Helm
 * charts with PVCs need a default class, and kind, k3s and minikube also provide one.
 */
export const defaultStorageClass: DesiredObjects = [
  [
    storageClassKind,
    {
      apiVersion: 'storage.k8s.io/v1',
      kind: 'StorageClass',
      metadata: {
        name: 'standard',
        annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' },
      },
      provisioner: 'kubelab.dev/local',
      volumeBindingMode: 'WaitForFirstConsumer',
    },
  ],
];

const flowControlGroup = 'flowcontrol.apiserver.k8s.io';
const annotations = { 'apf.kubernetes.io/autoupdate-spec': 'true' };

function priorityLevel(name: string, spec: object): readonly [KindInfo, KubeObject] {
  const kind = 'PriorityLevelConfiguration';
  return [
    priorityLevelKind,
    { apiVersion: `${flowControlGroup}/v1`, kind, metadata: { name, annotations }, spec },
  ];
}

interface QueueSettings {
  readonly queues: number;
  readonly handSize: number;
}

/** A level with a share of the concurrency. Other levels may borrow up to `lendablePercent` of that share. */
function limitedLevel(name: string, shares: number, lendablePercent: number, queues?: QueueSettings) {
  const limitResponse =
    queues === undefined
      ? { type: 'Reject' }
      : { type: 'Queue', queuing: { ...queues, queueLengthLimit: 50 } };
  const settings = { nominalConcurrencyShares: shares, lendablePercent, limitResponse };
  return priorityLevel(name, { type: 'Limited', limited: settings });
}

const userSubject = (name: string) => ({ kind: 'User', user: { name } });
const groupSubject = (name: string) => ({ kind: 'Group', group: { name } });
const systemAccounts = { kind: 'ServiceAccount', serviceAccount: { namespace: 'kube-system', name: '*' } };
const allUsers = [groupSubject('system:unauthenticated'), groupSubject('system:authenticated')];
const wildcard = ['*'];
const allRequests = {
  resourceRules: [
    { verbs: wildcard, apiGroups: wildcard, resources: wildcard, clusterScope: true, namespaces: wildcard },
  ],
  nonResourceRules: [{ verbs: wildcard, nonResourceURLs: wildcard }],
};
const leaseRules = {
  resourceRules: [
    {
      verbs: ['get', 'create', 'update'],
      apiGroups: ['coordination.k8s.io'],
      resources: ['leases'],
      namespaces: wildcard,
    },
  ],
};
const nodeHeartbeats = {
  resourceRules: [
    {
      verbs: wildcard,
      apiGroups: [''],
      resources: ['nodes', 'nodes/status'],
      clusterScope: true,
      namespaces: wildcard,
    },
    { verbs: wildcard, apiGroups: ['coordination.k8s.io'], resources: ['leases'], namespaces: wildcard },
  ],
};
const endpointRules = {
  resourceRules: [
    { verbs: ['get', 'create', 'update'], apiGroups: [''], resources: ['endpoints'], namespaces: wildcard },
  ],
};

interface FlowSchemaOptions {
  readonly name: string;
  readonly level: string;
  readonly precedence: number;
  readonly distinguisher?: 'ByUser' | 'ByNamespace';
  readonly subjects: readonly object[];
  readonly rules: object;
}

function flowSchema({
  name,
  level: levelName,
  precedence,
  distinguisher,
  subjects,
  rules,
}: FlowSchemaOptions): readonly [KindInfo, KubeObject] {
  return [
    flowSchemaKind,
    {
      apiVersion: `${flowControlGroup}/v1`,
      kind: 'FlowSchema',
      metadata: { name, annotations },
      spec: {
        priorityLevelConfiguration: { name: levelName },
        matchingPrecedence: precedence,
        ...(distinguisher === undefined ? {} : { distinguisherMethod: { type: distinguisher } }),
        rules: [{ subjects, ...rules }],
      },
    },
  ];
}

const manyQueues: QueueSettings = { queues: 128, handSize: 6 };
const controllerManager = userSubject('system:kube-controller-manager');
const scheduler = userSubject('system:kube-scheduler');
const healthRules = {
  nonResourceRules: [{ verbs: ['get'], nonResourceURLs: ['/healthz', '/readyz', '/livez'] }],
};

/** Kubernetes' mandatory and suggested objects of API priority and fairness, and one for hollow nodes. */
export const flowControlObjects: DesiredObjects = [
  priorityLevel('exempt', { type: 'Exempt', exempt: { nominalConcurrencyShares: 0, lendablePercent: 0 } }),
  limitedLevel('catch-all', 5, 0),
  limitedLevel('system', 30, 33, { queues: 64, handSize: 6 }),
  limitedLevel('node-high', 40, 25, { queues: 64, handSize: 6 }),
  limitedLevel('leader-election', 10, 0, { queues: 16, handSize: 4 }),
  limitedLevel('workload-high', 40, 50, manyQueues),
  limitedLevel('workload-low', 100, 90, manyQueues),
  limitedLevel('global-default', 20, 50, manyQueues),
  flowSchema({
    name: 'exempt',
    level: 'exempt',
    precedence: 1,
    subjects: [groupSubject('system:masters')],
    rules: allRequests,
  }),
  flowSchema({ name: 'probes', level: 'exempt', precedence: 2, subjects: allUsers, rules: healthRules }),
  flowSchema({
    name: 'system-leader-election',
    level: 'leader-election',
    precedence: 100,
    distinguisher: 'ByUser',
    subjects: [controllerManager, scheduler, systemAccounts],
    rules: leaseRules,
  }),
  flowSchema({
    name: 'endpoint-controller',
    level: 'workload-high',
    precedence: 150,
    distinguisher: 'ByUser',
    subjects: [controllerManager],
    rules: endpointRules,
  }),
  flowSchema({
    name: 'workload-leader-election',
    level: 'leader-election',
    precedence: 200,
    distinguisher: 'ByUser',
    subjects: [systemAccounts],
    rules: leaseRules,
  }),
  flowSchema({
    name: 'system-node-high',
    level: 'node-high',
    precedence: 400,
    distinguisher: 'ByUser',
    subjects: [groupSubject('system:nodes')],
    rules: nodeHeartbeats,
  }),
  // One hollow kubelet serves many nodes, and has its own group.
  flowSchema({
    name: 'kubelab-hollow-nodes',
    level: 'node-high',
    precedence: 450,
    distinguisher: 'ByUser',
    subjects: [groupSubject('kubelab:hollow-nodes')],
    rules: allRequests,
  }),
  flowSchema({
    name: 'system-nodes',
    level: 'system',
    precedence: 500,
    distinguisher: 'ByUser',
    subjects: [groupSubject('system:nodes')],
    rules: allRequests,
  }),
  flowSchema({
    name: 'kube-controller-manager',
    level: 'workload-high',
    precedence: 800,
    distinguisher: 'ByNamespace',
    subjects: [controllerManager],
    rules: allRequests,
  }),
  flowSchema({
    name: 'kube-scheduler',
    level: 'workload-high',
    precedence: 800,
    distinguisher: 'ByNamespace',
    subjects: [scheduler],
    rules: allRequests,
  }),
  flowSchema({
    name: 'kube-system-service-accounts',
    level: 'workload-high',
    precedence: 900,
    distinguisher: 'ByNamespace',
    subjects: [systemAccounts],
    rules: allRequests,
  }),
  flowSchema({
    name: 'service-accounts',
    level: 'workload-low',
    precedence: 9_000,
    distinguisher: 'ByUser',
    subjects: [groupSubject('system:serviceaccounts')],
    rules: allRequests,
  }),
  flowSchema({
    name: 'global-default',
    level: 'global-default',
    precedence: 9_900,
    distinguisher: 'ByUser',
    subjects: allUsers,
    rules: allRequests,
  }),
  flowSchema({
    name: 'catch-all',
    level: 'catch-all',
    precedence: 10_000,
    distinguisher: 'ByUser',
    subjects: allUsers,
    rules: allRequests,
  }),
];
