import type { Affinity, Container, ContainerPort, PodSpec, PodTemplateSpec } from '../generated/types.js';
import { deepEqual } from '../json/json.js';
import { type FieldCursor, wasSeenBefore } from '../validate/cursor.js';
import {
  appArmorPrefix,
  podSeccompKey,
  profileFromAnnotation,
  seccompPrefix,
} from '../validate/pod/annotations.js';
import { allContainers } from '../validate/pod/containers.js';
import { preferredTermsField, requiredTermsField } from '../validate/pod/scheduling.js';
import { ipWarnings } from './network.js';
import { deprecatedLabelWarnings, nodeTermWarnings } from './node-labels.js';
import { overlapWarnings } from './overlaps.js';
import { claimWarnings, deprecatedSourceWarnings, fractionalByteWarnings } from './storage.js';

const obsoleteAnnotations = Object.entries({
  'scheduler.alpha.kubernetes.io/critical-pod': 'v1.16+; use the "priorityClassName" field',
  'security.alpha.kubernetes.io/sysctls': 'v1.11+; use the "sysctls" field',
  'security.alpha.kubernetes.io/unsafe-sysctls': 'v1.11+; use the "sysctls" field',
});
const nullSelectorWarning = 'labelSelector: a null labelSelector results in matching no pod';
const seccompWarning = 'non-functional in v1.27+; use the "seccompProfile" field instead';

/** Yields the API warnings (`Warning` response headers) for a pod or pod template. */
export function* podWarnings(pod: FieldCursor<PodTemplateSpec>): Iterable<string> {
  const [spec, annotations] = [pod.at('spec'), pod.at('metadata').at('annotations')];
  const { nodeSelector, affinity, topologySpreadConstraints, hostAliases, imagePullSecrets } = spec.fields;
  if (nodeSelector || affinity || topologySpreadConstraints) yield* placementWarnings(spec);
  for (const [key, versionAndAdvice] of annotations.value === undefined ? [] : obsoleteAnnotations)
    if (annotations.ifSet(key))
      yield `${annotations.at(key).path}: non-functional in ${versionAndAdvice} instead`;
  for (const volume of spec.itemsAt('volumes')) {
    yield* deprecatedSourceWarnings(volume);
    if (volume.fields.ephemeral)
      yield* claimWarnings(volume.at('ephemeral').at('volumeClaimTemplate').at('spec'));
  }
  for (const volume of spec.fields.volumes ?? []) yield* overlapWarnings(volume);
  if (hostAliases || imagePullSecrets) yield* duplicateWarnings(spec);
  if (spec.fields.overhead) yield* fractionalByteWarnings(spec.at('overhead'));
  if (annotations.ifSet(podSeccompKey) && !spec.fields.securityContext?.seccompProfile)
    yield `${annotations.at(podSeccompKey).path}: ${seccompWarning}`;
  const containers = allContainers(spec);
  for (const container of containers) {
    if (annotations.value !== undefined) yield* profileWarnings(pod, container.fields);
    yield* fractionalByteWarnings(container.at('resources').at('limits'));
    yield* fractionalByteWarnings(container.at('resources').at('requests'));
    yield* duplicateEnvWarnings(container);
  }
  const ports = containers.flatMap((container) => container.itemsAt('ports'));
  if (ports.length > 0) yield* portWarnings(ports);
  const gracePeriod = spec.at('terminationGracePeriodSeconds');
  if (gracePeriod.number < 0)
    yield `${gracePeriod.path}: must be >= 0; negative values are invalid and will be treated as 1`;
  if (affinity) yield* podAffinityWarnings(spec.at('affinity'));
  for (const server of spec.at('dnsConfig').itemsAt('nameservers')) yield* ipWarnings(server);
  for (const alias of spec.itemsAt('hostAliases')) yield* ipWarnings(alias.at('ip'));
}

function* placementWarnings(spec: FieldCursor<PodSpec>): Iterable<string> {
  for (const [key] of spec.at('nodeSelector').entries()) yield* deprecatedLabelWarnings(key, '');
  const affinity = spec.at('affinity').at('nodeAffinity');
  for (const term of affinity.at(requiredTermsField).itemsAt('nodeSelectorTerms'))
    yield* nodeTermWarnings(term);
  for (const term of affinity.itemsAt(preferredTermsField)) yield* nodeTermWarnings(term.at('preference'));
  for (const constraint of spec.itemsAt('topologySpreadConstraints')) {
    yield* deprecatedLabelWarnings(constraint.at('topologyKey'));
    if (!constraint.fields.labelSelector) yield `${constraint.path}.${nullSelectorWarning}`;
  }
}

function podAffinityWarnings(affinity: FieldCursor<Affinity>): string[] {
  return [affinity.at('podAffinity'), affinity.at('podAntiAffinity')]
    .flatMap((rules) => [
      ...rules.itemsAt(requiredTermsField),
      ...rules.itemsAt(preferredTermsField).map((term) => term.at('podAffinityTerm')),
    ])
    .filter(({ fields }) => fields.labelSelector === undefined)
    .map(({ path }) => `${path}.${nullSelectorWarning}`);
}

function* duplicateWarnings(spec: FieldCursor<PodSpec>): Iterable<string> {
  const [seenIps, seenNames] = [new Set(), new Set()];
  for (const ip of spec.itemsAt('hostAliases').map((alias) => alias.at('ip')))
    if (wasSeenBefore(seenIps, ip.text)) yield `${ip.path}: duplicate ip "${ip.text}"`;
  const secretNames = spec.itemsAt('imagePullSecrets').map((secret) => secret.at('name'));
  for (const name of secretNames)
    if (wasSeenBefore(seenNames, name.text)) yield `${name.path}: duplicate name "${name.text}"`;
  for (const name of secretNames) if (name.text === '') yield `${name.path}: invalid empty name ""`;
}

function* profileWarnings(
  pod: FieldCursor<PodTemplateSpec>,
  { name, securityContext }: Partial<Container>,
): Iterable<string> {
  const annotations = pod.at('metadata').at('annotations');
  const [seccompAnnotation, appArmorAnnotation] = [
    annotations.ifSet(seccompPrefix + name),
    annotations.ifSet(appArmorPrefix + name),
  ];
  if (seccompAnnotation && !securityContext?.seccompProfile)
    yield `${seccompAnnotation.path}: ${seccompWarning}`;
  // The apiserver copies a new pod's AppArmor annotation to the container's appArmorProfile, so that field is
  // checked only in templates. A Pod has an empty field path, and a template does not.
  const profile =
    (pod.path === '' ? undefined : securityContext?.appArmorProfile) ??
    pod.fields.spec?.securityContext?.appArmorProfile;
  if (appArmorAnnotation && !deepEqual(profile, profileFromAnnotation(appArmorAnnotation.text)))
    yield `${appArmorAnnotation.path}: deprecated since v1.30; use the "appArmorProfile" field instead`;
}

function* duplicateEnvWarnings(container: FieldCursor<Container>): Iterable<string> {
  const seenNames = new Set();
  for (const variable of container.itemsAt('env')) {
    const { name, value = '' } = variable.fields;
    if (!wasSeenBefore(seenNames, name)) continue;
    const extendsItself = value.includes(`$(${name})`) && value !== `$(${name})`;
    if (!extendsItself)
      yield `${variable.path}: hides previous definition of "${name}", which may be dropped when using apply`;
  }
}

/** A port is compared with at most this many earlier ports that have the same number and protocol. */
const comparedPortsMax = 16;

function* portWarnings(ports: readonly FieldCursor<ContainerPort>[]): Iterable<string> {
  const portsByNumber = new Map<string, FieldCursor<ContainerPort>[]>();
  const portByName = new Map<string, FieldCursor<ContainerPort>>();
  for (const port of ports) {
    const { name = '', containerPort, protocol, hostIP, hostPort } = port.fields;
    if (hostIP && !hostPort)
      yield `${port.path}: hostIP set without hostPort: {Name:${name} HostPort:0 ContainerPort:${containerPort} Protocol:${protocol} HostIP:${hostIP}}`;
    const earlierPorts = portsByNumber.get(`${containerPort}/${protocol}`) ?? [];
    for (const otherPort of earlierPorts) {
      const conflict = conflictOf(port.fields, otherPort.fields);
      if (conflict !== undefined) yield `${port.path}: ${conflict} port definition with ${otherPort.path}`;
    }
    if (earlierPorts.length < comparedPortsMax)
      portsByNumber.set(`${containerPort}/${protocol}`, [...earlierPorts, port]);
    const firstPortPath = portByName.get(name)?.path;
    if (firstPortPath !== undefined)
      yield `${port.path}: duplicate port name "${name}" with ${firstPortPath}, services and probes that select ports by name will use ${firstPortPath}`;
    else if (name !== '') portByName.set(name, port);
  }
}

function conflictOf(port: Partial<ContainerPort>, otherPort: Partial<ContainerPort>): string | undefined {
  if (port.hostIP === otherPort.hostIP && port.hostPort === otherPort.hostPort) return 'duplicate';
  if (!port.hostPort || !otherPort.hostPort) return 'overlapping';
  return port.hostPort === otherPort.hostPort && !port.hostIP !== !otherPort.hostIP
    ? 'dangerously ambiguous'
    : undefined;
}
