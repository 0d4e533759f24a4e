import { deepEqual, type Service } from '@kubelab/api';

export type ServiceSpec = NonNullable<Service['spec']>;

/** Whether ports without a nodePort get one. */
export function needsNodePorts(spec: ServiceSpec): boolean {
  return (
    spec.type === 'NodePort' || (spec.type === 'LoadBalancer' && spec.allocateLoadBalancerNodePorts !== false)
  );
}

/** Whether the Service has a healthCheckNodePort. */
export function needsHealthCheckPort({ type, externalTrafficPolicy }: ServiceSpec): boolean {
  return type === 'LoadBalancer' && externalTrafficPolicy === 'Local';
}

export function defaultIpModes({ status }: Service): void {
  for (const ingress of status?.loadBalancer?.ingress ?? []) if (ingress.ip) ingress.ipMode ??= 'VIP';
}

/** Prepares an updated Service for validation, in place. */
export function prepareServiceUpdate({ spec }: Service, { spec: before }: Service): void {
  if (spec === undefined || before === undefined) return;
  if (before.type === 'ExternalName' && spec.clusterIP) spec.clusterIPs ??= [spec.clusterIP];
  keepAllocated(spec, before);
  dropInapplicableFields(spec, before);
}

/**
 * Preserves the allocated ClusterIPs and NodePorts if an update omits them. Node ports are matched by the
 * names of the ports.
 */
function keepAllocated(spec: ServiceSpec, before: ServiceSpec): void {
  if (spec.type === 'ExternalName' || before.type === 'ExternalName') return;
  if ((spec.clusterIP ?? '') === '') spec.clusterIP = before.clusterIP;
  // Services that Kubernetes 1.19 and earlier stored have only `clusterIP`.
  if ((spec.clusterIPs ?? []).length === 0)
    spec.clusterIPs = before.clusterIPs ?? (before.clusterIP ? [before.clusterIP] : undefined);
  // Clients of Kubernetes 1.19 and earlier change only `clusterIP`.
  if (spec.clusterIP !== before.clusterIP && deepEqual(spec.clusterIPs, before.clusterIPs))
    spec.clusterIPs = [spec.clusterIP ?? ''];
  if (needsHealthCheckPort(spec) && (spec.healthCheckNodePort ?? 0) === 0 && before.healthCheckNodePort)
    spec.healthCheckNodePort = before.healthCheckNodePort;
  if (!needsNodePorts(spec)) return;
  const taken = new Set(spec.ports?.map(({ nodePort }) => nodePort));
  const byName = new Map(before.ports?.map(({ name, nodePort }) => [name, nodePort]));
  for (const port of spec.ports ?? []) {
    const nodePort = byName.get(port.name);
    if (!port.nodePort && nodePort && !taken.has(nodePort)) port.nodePort = nodePort;
  }
}

interface TypeField {
  readonly fieldNames: readonly (keyof ServiceSpec)[];
  /** Whether a Service of this type has the fields. */
  readonly belongs: (spec: ServiceSpec) => boolean;
}

const isBalancer = ({ type }: ServiceSpec) => type === 'LoadBalancer';
const typeFields: readonly TypeField[] = [
  {
    fieldNames: ['clusterIP', 'clusterIPs', 'ipFamilies', 'ipFamilyPolicy', 'internalTrafficPolicy'],
    belongs: ({ type }) => type !== 'ExternalName',
  },
  { fieldNames: ['allocateLoadBalancerNodePorts', 'loadBalancerClass'], belongs: isBalancer },
  {
    fieldNames: ['healthCheckNodePort'],
    belongs: (spec) => isBalancer(spec) && spec.externalTrafficPolicy === 'Local',
  },
  {
    fieldNames: ['externalTrafficPolicy'],
    belongs: (spec) =>
      isBalancer(spec) ||
      spec.type === 'NodePort' ||
      (spec.type === 'ClusterIP' && spec.externalIPs !== undefined),
  },
];

/**
 * An update, such as a `kubectl patch`, may change a Service's type and nothing else. Fields that the new
 * type lacks are removed, unless the update changed them too.
 */
function dropInapplicableFields(spec: ServiceSpec, before: ServiceSpec): void {
  const inapplicable = typeFields.filter(({ belongs }) => belongs(before) && !belongs(spec));
  for (const name of inapplicable.flatMap(({ fieldNames }) => fieldNames))
    if (deepEqual(spec[name], before[name])) delete spec[name];
  const hasNodePorts = ({ type }: ServiceSpec) => type === 'NodePort' || type === 'LoadBalancer';
  if (!hasNodePorts(before) || hasNodePorts(spec)) return;
  const oldNodePorts = new Set((before.ports ?? []).map(({ nodePort }) => nodePort));
  const { ports = [] } = spec;
  if (ports.every(({ nodePort }) => nodePort === undefined || oldNodePorts.has(nodePort)))
    for (const port of ports) delete port.nodePort;
}
