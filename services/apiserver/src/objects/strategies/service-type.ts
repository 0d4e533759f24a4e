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
export function prepareServiceUpdate({ spec }: Service, { spec: oldSpec }: Service): void {
  if (spec === undefined || oldSpec === undefined) return;
  if (oldSpec.type === 'ExternalName' && spec.clusterIP) spec.clusterIPs ??= [spec.clusterIP];
  keepAllocations(spec, oldSpec);
  dropInapplicableFields(spec, oldSpec);
}

/**
 * Preserves the allocated ClusterIPs and NodePorts if an update omits them. Node ports are matched by the
 * names of the ports.
 */
function keepAllocations(spec: ServiceSpec, oldSpec: ServiceSpec): void {
  if (spec.type === 'ExternalName' || oldSpec.type === 'ExternalName') return;
  if ((spec.clusterIP ?? '') === '') spec.clusterIP = oldSpec.clusterIP;
  // Services that Kubernetes 1.19 and earlier stored have only `clusterIP`.
  if ((spec.clusterIPs ?? []).length === 0)
    spec.clusterIPs = oldSpec.clusterIPs ?? (oldSpec.clusterIP ? [oldSpec.clusterIP] : undefined);
  // Clients of Kubernetes 1.19 and earlier change only `clusterIP`.
  if (spec.clusterIP !== oldSpec.clusterIP && deepEqual(spec.clusterIPs, oldSpec.clusterIPs))
    spec.clusterIPs = [spec.clusterIP ?? ''];
  if (needsHealthCheckPort(spec) && (spec.healthCheckNodePort ?? 0) === 0 && oldSpec.healthCheckNodePort)
    spec.healthCheckNodePort = oldSpec.healthCheckNodePort;
  if (!needsNodePorts(spec)) return;
  const requestedNodePorts = new Set(spec.ports?.map(({ nodePort }) => nodePort));
  const oldNodePortByName = new Map(oldSpec.ports?.map(({ name, nodePort }) => [name, nodePort]));
  for (const port of spec.ports ?? []) {
    const nodePort = oldNodePortByName.get(port.name);
    if (!port.nodePort && nodePort && !requestedNodePorts.has(nodePort)) port.nodePort = nodePort;
  }
}

interface TypeSpecificFields {
  readonly fieldNames: readonly (keyof ServiceSpec)[];
  /** Whether a Service of this type has the fields. */
  readonly appliesTo: (spec: ServiceSpec) => boolean;
}

const isLoadBalancer = ({ type }: ServiceSpec) => type === 'LoadBalancer';
const typeSpecificFields: readonly TypeSpecificFields[] = [
  {
    fieldNames: ['clusterIP', 'clusterIPs', 'ipFamilies', 'ipFamilyPolicy', 'internalTrafficPolicy'],
    appliesTo: ({ type }) => type !== 'ExternalName',
  },
  { fieldNames: ['allocateLoadBalancerNodePorts', 'loadBalancerClass'], appliesTo: isLoadBalancer },
  {
    fieldNames: ['healthCheckNodePort'],
    appliesTo: (spec) => isLoadBalancer(spec) && spec.externalTrafficPolicy === 'Local',
  },
  {
    fieldNames: ['externalTrafficPolicy'],
    appliesTo: (spec) =>
      isLoadBalancer(spec) ||
      spec.type === 'NodePort' ||
      (spec.type === 'ClusterIP' && spec.externalIPs !== undefined),
  },
];

/**
 * An update, such as a `kubectl patch`, may change a Service's type and nothing else. Fields that the new
 * type lacks are removed, unless the update changed them too.
 */
function dropInapplicableFields(spec: ServiceSpec, oldSpec: ServiceSpec): void {
  const inapplicable = typeSpecificFields.filter(({ appliesTo }) => appliesTo(oldSpec) && !appliesTo(spec));
  for (const name of inapplicable.flatMap(({ fieldNames }) => fieldNames))
    if (deepEqual(spec[name], oldSpec[name])) delete spec[name];
  const hasNodePorts = ({ type }: ServiceSpec) => type === 'NodePort' || type === 'LoadBalancer';
  if (!hasNodePorts(oldSpec) || hasNodePorts(spec)) return;
  const oldNodePorts = new Set((oldSpec.ports ?? []).map(({ nodePort }) => nodePort));
  const { ports = [] } = spec;
  if (ports.every(({ nodePort }) => nodePort === undefined || oldNodePorts.has(nodePort)))
    for (const port of ports) delete port.nodePort;
}
