import type { FieldError } from '../contract.js';
import type { Service, ServicePort } from '../generated/types.js';
import { deepEqual } from '../json/json.js';
import { fieldErrors } from '../status-errors.js';
import { isIP, parseCidr } from '../values/ip.js';
import {
  duplicateErrors,
  labelErrors,
  nameErrors,
  oneOf,
  portErrors,
  portOrNameErrors,
  protocolErrors,
} from './common.js';
import { formatErrors } from './formats.js';
import { ipText } from './pod-fields.js';
import {
  externalNameAddressErrors,
  hasSameFamilies,
  serviceFamilyChanges,
  serviceFamilyErrors,
} from './service-addresses.js';

const trafficDistributions = ['PreferClose', 'PreferSameZone', 'PreferSameNode'];

export function serviceErrors(object: Service, old: Service | undefined): FieldError[] {
  const spec = object.spec ?? {};
  const ports = spec.ports ?? [];
  const errors = [
    ...oneOf('spec.type', spec.type, ['ClusterIP', 'ExternalName', 'LoadBalancer', 'NodePort']),
    ...oneOf('spec.sessionAffinity', spec.sessionAffinity, ['ClientIP', 'None']),
    ...ports.flatMap((port, index) => servicePortErrors(port, `spec.ports[${index}]`, ports.length)),
  ];
  errors.push(
    ...labelErrors(spec.selector, 'spec.selector'),
    ...duplicateErrors(
      ports.map((port) => port.name),
      (index) => `spec.ports[${index}].name`,
    ),
    ...repeatedPortErrors(ports),
  );
  if (spec.type === 'ExternalName') {
    // A name may end with a dot, which marks it as complete.
    errors.push(...nameErrors('subdomain', 'spec.externalName', spec.externalName?.replace(/\.$/, '')));
  } else if (ports.length === 0 && spec.clusterIP !== 'None') errors.push(fieldErrors.required('spec.ports'));
  errors.push(...addressErrors(spec, old?.spec), ...affinityErrors(spec), ...typeErrors(spec, old));
  errors.push(...balancerErrors(object, old));
  return errors;
}

type Spec = NonNullable<Service['spec']>;

function addressErrors(spec: Spec, before: Spec | undefined): FieldError[] {
  const { clusterIP = '', externalIPs = [] } = spec;
  const errors = before === undefined ? [] : serviceFamilyChanges(spec, before);
  if (clusterIP === 'None' && (spec.type === 'NodePort' || spec.type === 'LoadBalancer')) {
    const text = `may not be set to 'None' for ${spec.type} services`;
    errors.push(fieldErrors.invalid('spec.clusterIPs[0]', clusterIP, text));
  }
  const isExternal = spec.type === 'ExternalName';
  // Earlier releases stored families without checking them, and kept them in Services that became external.
  const isStored = before !== undefined && isExternal === (before.type === 'ExternalName');
  if (!isStored || !hasSameFamilies(spec, before))
    errors.push(...(isExternal ? externalNameAddressErrors(spec) : serviceFamilyErrors(spec)));
  for (const [at, address] of externalIPs.entries())
    if (isIP(address) === 0) errors.push(fieldErrors.invalid(`spec.externalIPs[${at}]`, address, ipText));
  return errors;
}

/** Earlier releases stored addresses without checking them, so only changed ones are checked. */
function balancerErrors({ spec, status }: Service, old: Service | undefined): FieldError[] {
  const field = 'status.loadBalancer.ingress';
  const ingress = status?.loadBalancer?.ingress ?? [];
  if (ingress.length === 0 || deepEqual(ingress, old?.status?.loadBalancer?.ingress)) return [];
  if (spec?.type !== 'LoadBalancer')
    return [fieldErrors.forbidden(field, "may only be used when `spec.type` is 'LoadBalancer'")];
  return ingress.flatMap(({ ip = '', ipMode, hostname = '' }, at) => {
    const errors: FieldError[] = [];
    const here = `${field}[${at}]`;
    if (ip !== '' && isIP(ip) === 0) errors.push(fieldErrors.invalid(`${here}.ip`, ip, ipText));
    if (ipMode !== undefined && ip === '')
      errors.push(fieldErrors.forbidden(`${here}.ipMode`, 'may not be specified when `ip` is not set'));
    else errors.push(...oneOf(`${here}.ipMode`, ipMode, ['Proxy', 'VIP']));
    if (hostname !== '') errors.push(...nameErrors('subdomain', `${here}.hostname`, hostname));
    if (isIP(hostname) !== 0)
      errors.push(fieldErrors.invalid(`${here}.hostname`, hostname, 'must be a DNS name, not an IP address'));
    return errors;
  });
}

const affinitySecondsMax = 86_400;

function affinityErrors({ sessionAffinity, sessionAffinityConfig }: Spec): FieldError[] {
  const field = 'spec.sessionAffinityConfig';
  if (sessionAffinity === 'None' && sessionAffinityConfig !== undefined)
    return [fieldErrors.forbidden(field, 'must not be set when session affinity is None')];
  const seconds = sessionAffinityConfig?.clientIP?.timeoutSeconds;
  if (sessionAffinity !== 'ClientIP' || seconds === undefined) return [];
  if (seconds > 0 && seconds <= affinitySecondsMax) return [];
  const text = `must be greater than 0 and less than ${affinitySecondsMax}`;
  return [fieldErrors.invalid(`${field}.clientIP.timeoutSeconds`, seconds, text)];
}

/** Checks fields that only some types of Services have. */
function typeErrors(spec: Spec, old: Service | undefined): FieldError[] {
  const isBalancer = spec.type === 'LoadBalancer';
  const isExternal = isBalancer || spec.type === 'NodePort' || (spec.externalIPs ?? []).length > 0;
  const errors: FieldError[] = [];
  const onlyBalancer = "may only be used when `type` is 'LoadBalancer'";
  if (!isBalancer) {
    if ((spec.loadBalancerSourceRanges ?? []).length > 0)
      errors.push(fieldErrors.forbidden('spec.LoadBalancerSourceRanges', onlyBalancer));
    if (spec.allocateLoadBalancerNodePorts !== undefined)
      errors.push(fieldErrors.forbidden('spec.allocateLoadBalancerNodePorts', onlyBalancer));
    if (spec.loadBalancerClass !== undefined)
      errors.push(fieldErrors.forbidden('spec.loadBalancerClass', onlyBalancer));
  } else errors.push(...formatErrors('qualifiedName', 'spec.loadBalancerClass', spec.loadBalancerClass));
  for (const [at, range] of (isBalancer ? (spec.loadBalancerSourceRanges ?? []) : []).entries())
    if (parseCidr(range.trim()) === undefined)
      errors.push(fieldErrors.invalid(`spec.LoadBalancerSourceRanges[${at}]`, range, cidrText));
  if (
    isBalancer &&
    old?.spec?.type === 'LoadBalancer' &&
    old.spec.loadBalancerClass !== spec.loadBalancerClass
  )
    errors.push(
      fieldErrors.invalid('spec.loadBalancerClass', spec.loadBalancerClass, 'may not change once set'),
    );
  if (spec.externalTrafficPolicy !== undefined && !isExternal)
    errors.push(
      fieldErrors.invalid(
        'spec.externalTrafficPolicy',
        spec.externalTrafficPolicy,
        'may only be set for externally-accessible services',
      ),
    );
  else errors.push(...oneOf('spec.externalTrafficPolicy', spec.externalTrafficPolicy, ['Cluster', 'Local']));
  errors.push(...oneOf('spec.internalTrafficPolicy', spec.internalTrafficPolicy, ['Cluster', 'Local']));
  errors.push(...oneOf('spec.trafficDistribution', spec.trafficDistribution, trafficDistributions));
  if ((spec.healthCheckNodePort ?? 0) !== 0 && !(isBalancer && spec.externalTrafficPolicy === 'Local')) {
    const text = "may only be set when `type` is 'LoadBalancer' and `externalTrafficPolicy` is 'Local'";
    errors.push(fieldErrors.invalid('spec.healthCheckNodePort', spec.healthCheckNodePort, text));
  }
  const { healthCheckNodePort = 0 } = old?.spec ?? {};
  if (healthCheckNodePort !== 0 && ![undefined, 0, healthCheckNodePort].includes(spec.healthCheckNodePort))
    errors.push(fieldErrors.forbidden('spec.healthCheckNodePort', 'field is immutable'));
  if (spec.type === 'ClusterIP')
    for (const [at, { nodePort = 0 }] of (spec.ports ?? []).entries())
      if (nodePort !== 0)
        errors.push(
          fieldErrors.forbidden(`spec.ports[${at}].nodePort`, "may not be used when `type` is 'ClusterIP'"),
        );
  return errors;
}

const cidrText = 'must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)';

/**
 * Each pair of port and protocol must be unique. Like in Kubernetes, the value
 * shows all fields of its Go type.
 */
function repeatedPortErrors(ports: readonly ServicePort[]): FieldError[] {
  const seen = new Set<string>();
  return ports.flatMap(({ port, protocol = '' }, index) => {
    const key = `${port}/${protocol}`;
    const isRepeated = seen.has(key);
    seen.add(key);
    if (!isRepeated) return [];
    const shown = { Name: '', Protocol: protocol, AppProtocol: null, Port: port, TargetPort: 0, NodePort: 0 };
    return [fieldErrors.duplicate(`spec.ports[${index}]`, shown)];
  });
}

function servicePortErrors(port: ServicePort, field: string, count: number): FieldError[] {
  const { name = '', targetPort } = port;
  return [
    ...(name !== '' || count > 1 ? nameErrors('label', `${field}.name`, name) : []),
    ...portErrors(`${field}.port`, port.port ?? 0),
    ...protocolErrors(`${field}.protocol`, port.protocol),
    ...(targetPort === undefined ? [] : portOrNameErrors(`${field}.targetPort`, targetPort)),
    ...formatErrors('qualifiedName', `${field}.appProtocol`, port.appProtocol),
  ];
}
