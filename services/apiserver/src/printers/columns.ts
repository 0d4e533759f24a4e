import type {
  ClusterRoleBinding,
  ConfigMap,
  Deployment,
  EndpointSlice,
  Endpoints,
  Event,
  Lease,
  Namespace,
  Node,
  Pod,
  ReplicaSet,
  Secret,
  Service,
  ServiceAccount,
} from '@kubelab/api';
import {
  age,
  ageColumn,
  type Column,
  column,
  containers,
  integer,
  nameColumn,
  none,
  selectorText,
  wide,
} from './column.js';
import { extensionColumns } from './extension-columns.js';
import { readinessGatesText, readyText, restartsText, statusText } from './pod-status.js';
import { storageColumns } from './storage-columns.js';
import { workloadColumns } from './workload-columns.js';

const pod = [
  nameColumn,
  column<Pod>('Ready', readyText),
  column<Pod>('Status', statusText),
  column<Pod>('Restarts', restartsText),
  ageColumn,
  column<Pod>('IP', (object) => object.status?.podIPs?.[0]?.ip ?? object.status?.podIP ?? none, wide),
  column<Pod>('Node', (object) => object.spec?.nodeName ?? none, wide),
  column<Pod>('Nominated Node', (object) => object.status?.nominatedNodeName ?? none, wide),
  column<Pod>('Readiness Gates', readinessGatesText, wide),
];

function nodeAddress(object: Node, type: string): string {
  return object.status?.addresses?.find((address) => address.type === type)?.address ?? none;
}

function nodeStatus(object: Node): string {
  const ready = object.status?.conditions?.find((condition) => condition.type === 'Ready');
  const state = ready === undefined ? 'Unknown' : ready.status === 'True' ? 'Ready' : 'NotReady';
  return object.spec?.unschedulable === true ? `${state},SchedulingDisabled` : state;
}

function nodeRoles(object: Node): string {
  const prefix = 'node-role.kubernetes.io/';
  const roles = Object.keys(object.metadata.labels ?? {})
    .filter((label) => label.startsWith(prefix))
    .map((label) => label.slice(prefix.length));
  const all = new Set([...roles, object.metadata.labels?.['kubernetes.io/role']].filter(Boolean));
  return [...all].sort().join(',') || none;
}

const node = [
  nameColumn,
  column<Node>('Status', nodeStatus),
  column<Node>('Roles', nodeRoles),
  ageColumn,
  column<Node>('Version', (object) => object.status?.nodeInfo?.kubeletVersion ?? ''),
  column<Node>('Internal-IP', (object) => nodeAddress(object, 'InternalIP'), wide),
  column<Node>('External-IP', (object) => nodeAddress(object, 'ExternalIP'), wide),
  column<Node>('OS-Image', (object) => object.status?.nodeInfo?.osImage || '<unknown>', wide),
  column<Node>('Kernel-Version', (object) => object.status?.nodeInfo?.kernelVersion || '<unknown>', wide),
  column<Node>(
    'Container-Runtime',
    (object) => object.status?.nodeInfo?.containerRuntimeVersion || '<unknown>',
    wide,
  ),
];

const deployment = [
  nameColumn,
  column<Deployment>('Ready', ({ spec, status }) => `${status?.readyReplicas ?? 0}/${spec?.replicas ?? 0}`),
  column<Deployment>('Up-to-date', ({ status }) => status?.updatedReplicas ?? 0),
  column<Deployment>('Available', ({ status }) => status?.availableReplicas ?? 0),
  ageColumn,
  column<Deployment>('Containers', ({ spec }) => containers(spec?.template.spec, 'name'), wide),
  column<Deployment>('Images', ({ spec }) => containers(spec?.template.spec, 'image'), wide),
  column<Deployment>('Selector', ({ spec }) => selectorText(spec?.selector), wide),
];

const replicaSet = [
  nameColumn,
  column<ReplicaSet>('Desired', ({ spec }) => spec?.replicas ?? 0, integer),
  column<ReplicaSet>('Current', ({ status }) => status?.replicas ?? 0, integer),
  column<ReplicaSet>('Ready', ({ status }) => status?.readyReplicas ?? 0, integer),
  ageColumn,
  column<ReplicaSet>('Containers', ({ spec }) => containers(spec?.template?.spec, 'name'), wide),
  column<ReplicaSet>('Images', ({ spec }) => containers(spec?.template?.spec, 'image'), wide),
  column<ReplicaSet>('Selector', ({ spec }) => selectorText(spec?.selector), wide),
];

function externalIp({ spec, status }: Service): string {
  if (spec?.type === 'ExternalName') return spec.externalName ?? none;
  const ingress = (status?.loadBalancer?.ingress ?? []).map(
    (address) => address.ip ?? address.hostname ?? '',
  );
  const all = [...new Set(ingress.sort()), ...(spec?.externalIPs ?? [])];
  if (all.length > 0) return all.join(',');
  return spec?.type === 'LoadBalancer' ? '<pending>' : none;
}

function servicePorts({ spec }: Service): string {
  const ports = (spec?.ports ?? []).map(
    ({ port, nodePort, protocol }) =>
      `${port}${nodePort === undefined ? '' : `:${nodePort}`}/${protocol ?? 'TCP'}`,
  );
  return ports.length === 0 ? none : ports.join(',');
}

const service = [
  nameColumn,
  column<Service>('Type', ({ spec }) => spec?.type ?? 'ClusterIP'),
  column<Service>('Cluster-IP', ({ spec }) => spec?.clusterIP ?? none),
  column<Service>('External-IP', externalIp),
  column<Service>('Port(s)', servicePorts),
  ageColumn,
  column<Service>('Selector', ({ spec }) => selectorText({ matchLabels: spec?.selector ?? {} }), wide),
];

/** `a,b,c + 2 more...` */
function firstThree(all: readonly string[]): string {
  const shown = all.slice(0, 3).join(',');
  return all.length > 3 ? `${shown} + ${all.length - 3} more...` : shown;
}

function endpointsText({ subsets = [] }: Endpoints): string {
  const all = subsets.flatMap(({ addresses = [], ports = [] }) =>
    ports.length === 0
      ? addresses.map(({ ip }) => ip)
      : ports.flatMap(({ port }) =>
          addresses.map(({ ip }) => `${ip.includes(':') ? `[${ip}]` : ip}:${port}`),
        ),
  );
  return subsets.length === 0 ? none : firstThree(all);
}

function sliceEndpoints({ endpoints = [] }: EndpointSlice): string {
  return firstThree(endpoints.flatMap(({ addresses }) => addresses)) || '<unset>';
}

function slicePorts({ ports = [] }: EndpointSlice): string {
  return firstThree(ports.map(({ port, name }) => String(port ?? name ?? '*'))) || '<unset>';
}

const event = [
  column<Event>('Last Seen', (object, nowMs) =>
    age(
      object.series?.lastObservedTime ?? object.lastTimestamp ?? object.firstTimestamp ?? object.eventTime,
      nowMs,
    ),
  ),
  column<Event>('Type', ({ type }) => type ?? ''),
  column<Event>('Reason', ({ reason }) => reason ?? ''),
  column<Event>(
    'Object',
    ({ involvedObject: { kind = '', name } }) =>
      `${kind.toLowerCase()}${name === undefined ? '' : `/${name}`}`,
  ),
  column<Event>('Subobject', ({ involvedObject }) => involvedObject.fieldPath ?? '', wide),
  column<Event>(
    'Source',
    (object) =>
      [
        object.source?.component ?? object.reportingComponent ?? '',
        object.source?.host ?? object.reportingInstance,
      ]
        .filter(Boolean)
        .join(', '),
    wide,
  ),
  column<Event>('Message', ({ message }) => message?.trim() ?? ''),
  column<Event>('First Seen', (object, nowMs) => age(object.firstTimestamp ?? object.eventTime, nowMs), wide),
  column<Event>('Count', ({ count, series }) => series?.count ?? count ?? 1, wide),
  { ...nameColumn, priority: 1 },
];

function subjectNames(kind: string) {
  return ({ subjects }: ClusterRoleBinding) => {
    const fitting = (subjects ?? []).filter((subject) => subject.kind === kind);
    return fitting
      .map((subject) =>
        kind === 'ServiceAccount' ? `${subject.namespace ?? ''}/${subject.name}` : subject.name,
      )
      .join(', ');
  };
}

const roleBinding = [
  nameColumn,
  column<ClusterRoleBinding>('Role', ({ roleRef }) => `${roleRef.kind}/${roleRef.name}`),
  ageColumn,
  column<ClusterRoleBinding>('Users', subjectNames('User'), wide),
  column<ClusterRoleBinding>('Groups', subjectNames('Group'), wide),
  column<ClusterRoleBinding>('ServiceAccounts', subjectNames('ServiceAccount'), wide),
];

const count = (value: object | undefined) => Object.keys(value ?? {}).length;

/** The columns that kubectl prints, by kind. */
export const columnsByKind: Readonly<Record<string, readonly Column[]>> = {
  '/Pod': pod,
  '/Node': node,
  'apps/Deployment': deployment,
  'apps/ReplicaSet': replicaSet,
  '/Service': service,
  '/Endpoints': [nameColumn, column<Endpoints>('Endpoints', endpointsText), ageColumn],
  'discovery.k8s.io/EndpointSlice': [
    nameColumn,
    column<EndpointSlice>('AddressType', ({ addressType }) => addressType),
    column<EndpointSlice>('Ports', slicePorts),
    column<EndpointSlice>('Endpoints', sliceEndpoints),
    ageColumn,
  ],
  '/Event': event,
  '/Namespace': [nameColumn, column<Namespace>('Status', ({ status }) => status?.phase ?? ''), ageColumn],
  '/ConfigMap': [
    nameColumn,
    column<ConfigMap>('Data', (object) => count(object.data) + count(object.binaryData)),
    ageColumn,
  ],
  '/Secret': [
    nameColumn,
    column<Secret>('Type', ({ type }) => type ?? ''),
    column<Secret>('Data', (object) => count(object.data)),
    ageColumn,
  ],
  '/ServiceAccount': [
    nameColumn,
    column<ServiceAccount>('Secrets', ({ secrets }) => (secrets ?? []).length),
    ageColumn,
  ],
  'coordination.k8s.io/Lease': [
    nameColumn,
    column<Lease>('Holder', ({ spec }) => spec?.holderIdentity ?? ''),
    ageColumn,
  ],
  'rbac.authorization.k8s.io/RoleBinding': roleBinding,
  'rbac.authorization.k8s.io/ClusterRoleBinding': roleBinding,
  ...workloadColumns,
  ...storageColumns,
  ...extensionColumns,
};
