import type { KindInfo, KubeObject } from './contract.js';
import type { Container, PodSpec, PodTemplateSpec, Service } from './generated/types.js';
import { getField, isObject } from './json/json.js';
import { isQualifiedFinalizer, nameDetails } from './validate/common.js';
import { valueAt } from './validate/structure.js';
import { parseQuantity } from './values/quantity.js';

/**
 * Returns Kubernetes' warnings about valid but questionable objects (pkg/api/pod/warnings.go and the
 * strategies). For an update, only new warnings are returned.
 */
export function warningsFor(kind: KindInfo, object: KubeObject, old?: KubeObject): string[] {
  const warnings = allWarnings(kind, object);
  if (warnings.length === 0 || old === undefined) return warnings;
  const before = new Set(allWarnings(kind, old));
  return warnings.filter((text) => !before.has(text));
}

function allWarnings(kind: KindInfo, object: KubeObject): string[] {
  const key = `${kind.group}/${kind.kind}`;
  const path = podPaths[key];
  const template = path === undefined ? undefined : path === '' ? object : valueAt(object, path);
  return [
    ...nameWarnings(key, object.metadata.name),
    ...finalizerWarnings(object.metadata.finalizers),
    ...(key === '/Service' ? serviceWarnings(object as Service) : []),
    ...(key === '/PersistentVolume' && valueAt(object, 'spec.persistentVolumeReclaimPolicy') === 'Recycle'
      ? [
          'spec.persistentVolumeReclaimPolicy: The Recycle reclaim policy is deprecated. Instead, the recommended approach is to use dynamic provisioning.',
        ]
      : []),
    ...(isTemplate(template) ? podWarnings(template, path === '' ? '' : `${path}.`) : []),
  ];
}

/** The path of the pod template in each kind. */
const podPaths: Readonly<Record<string, string>> = {
  '/Pod': '',
  '/PodTemplate': 'template',
  '/ReplicationController': 'spec.template',
  'apps/Deployment': 'spec.template',
  'apps/ReplicaSet': 'spec.template',
  'apps/DaemonSet': 'spec.template',
  'apps/StatefulSet': 'spec.template',
  'batch/Job': 'spec.template',
  'batch/CronJob': 'spec.jobTemplate.spec.template',
};

const podNamers = [
  '/ReplicationController',
  'apps/Deployment',
  'apps/ReplicaSet',
  'batch/Job',
  'batch/CronJob',
];

function nameWarnings(key: string, name: string): string[] {
  if (key !== '/Pod' && !podNamers.includes(key)) return [];
  // Like Kubernetes 1.33, this text counts characters.
  const details = nameDetails('label', name).join(' ').replace('bytes', 'characters');
  if (details === '') return [];
  const use = key === '/Pod' ? "the Pod's hostname" : 'Pod names and hostnames';
  return [
    `metadata.name: this is used in ${use}, which can result in surprising behavior; a DNS label is recommended: [${details}]`,
  ];
}

function serviceWarnings({ spec = {} }: Service): string[] {
  if (spec.type !== 'ExternalName')
    return spec.externalName === undefined
      ? []
      : ['spec.externalName is ignored when spec.type is not "ExternalName"'];
  return spec.externalIPs === undefined
    ? []
    : ['spec.externalIPs is ignored when spec.type is "ExternalName"'];
}

function finalizerWarnings(finalizers: readonly string[] | undefined): string[] {
  return (finalizers ?? [])
    .filter((name) => !isQualifiedFinalizer(name))
    .map(
      (name) =>
        `metadata.finalizers: "${name}": prefer a domain-qualified finalizer name including a path (/) to avoid accidental conflicts with other finalizer writers`,
    );
}

function isTemplate(value: unknown): value is PodTemplateSpec & { readonly spec: PodSpec } {
  return isObject(value) && isObject(value.spec);
}

/** Deprecated labels of nodes, with their replacements. */
const oldLabels: Readonly<Record<string, readonly [since: string, now: string]>> = {
  'beta.kubernetes.io/arch': ['v1.14', 'kubernetes.io/arch'],
  'beta.kubernetes.io/os': ['v1.14', 'kubernetes.io/os'],
  'failure-domain.beta.kubernetes.io/region': ['v1.17', 'topology.kubernetes.io/region'],
  'failure-domain.beta.kubernetes.io/zone': ['v1.17', 'topology.kubernetes.io/zone'],
  'beta.kubernetes.io/instance-type': ['v1.17', 'node.kubernetes.io/instance-type'],
};

const oldSources = Object.entries({
  cephfs: 'v1.28, non-functional in v1.31+',
  flocker: 'v1.22, non-functional in v1.25+',
  gitRepo: 'v1.11, and disabled by default in v1.33+',
  photonPersistentDisk: 'v1.11, non-functional in v1.16+',
});

function affinityWarnings({ affinity }: PodSpec, at: string): string[] {
  if (affinity === undefined) return [];
  const required = 'requiredDuringSchedulingIgnoredDuringExecution';
  const preferred = 'preferredDuringSchedulingIgnoredDuringExecution';
  const terms = (['podAffinity', 'podAntiAffinity'] as const).flatMap((name) => [
    ...(affinity[name]?.[required] ?? []).map((term, index) => ({
      term,
      field: `${name}.${required}[${index}]`,
    })),
    ...(affinity[name]?.[preferred] ?? []).map(({ podAffinityTerm: term }, index) => ({
      term,
      field: `${name}.${preferred}[${index}].podAffinityTerm`,
    })),
  ]);
  return terms
    .filter(({ term }) => term?.labelSelector === undefined)
    .map(({ field }) => `${at}.${field}.labelSelector: a null labelSelector results in matching no pod`);
}

function podWarnings(
  { metadata, spec }: { metadata?: PodTemplateSpec['metadata']; spec: PodSpec },
  prefix: string,
): string[] {
  const found: string[] = [];
  const at = `${prefix}spec`;
  for (const key of Object.keys(spec.nodeSelector ?? {})) {
    const label = getField(oldLabels, key);
    if (label !== undefined)
      found.push(`${at}.nodeSelector[${key}]: deprecated since ${label[0]}; use "${label[1]}" instead`);
  }
  for (const [index, { topologyKey }] of (spec.topologySpreadConstraints ?? []).entries()) {
    const label = oldLabels[topologyKey];
    if (label !== undefined)
      found.push(
        `${at}.topologySpreadConstraints[${index}].topologyKey: ${topologyKey} is deprecated since ${label[0]}; use "${label[1]}" instead`,
      );
  }
  for (const [index, volume] of (spec.volumes ?? []).entries())
    for (const [source, text] of oldSources)
      if (source in volume) found.push(`${at}.volumes[${index}].${source}: deprecated in ${text}`);
  found.push(...affinityWarnings(spec, `${at}.affinity`));
  const hosts = new Set<string>();
  for (const [index, { ip = '' }] of (spec.hostAliases ?? []).entries()) {
    if (hosts.has(ip)) found.push(`${at}.hostAliases[${index}].ip: duplicate ip "${ip}"`);
    hosts.add(ip);
  }
  const pulls = new Set<string>();
  for (const [index, { name = '' }] of (spec.imagePullSecrets ?? []).entries()) {
    if (name === '') found.push(`${at}.imagePullSecrets[${index}].name: invalid empty name ""`);
    else if (pulls.has(name)) found.push(`${at}.imagePullSecrets[${index}].name: duplicate name "${name}"`);
    pulls.add(name);
  }
  if ((spec.terminationGracePeriodSeconds ?? 0) < 0)
    found.push(
      `${at}.terminationGracePeriodSeconds: must be >= 0; negative values are invalid and will be treated as 1`,
    );
  for (const key of Object.keys(metadata?.annotations ?? {}))
    if (/^(container\.)?seccomp\.security\.alpha\.kubernetes\.io\//.test(key))
      found.push(
        `${prefix}metadata.annotations[${key}]: non-functional in v1.27+; use the "seccompProfile" field instead`,
      );
  for (const list of ['initContainers', 'containers'] as const)
    for (const [index, container] of (spec[list] ?? []).entries())
      found.push(...containerWarnings(container, `${at}.${list}[${index}]`));
  return found;
}

function containerWarnings(container: Container, at: string): string[] {
  const found: string[] = [];
  const names = new Set<string>();
  for (const [index, { name }] of (container.env ?? []).entries()) {
    if (names.has(name))
      found.push(
        `${at}.env[${index}]: hides previous definition of "${name}", which may be dropped when using apply`,
      );
    names.add(name);
  }
  for (const list of ['limits', 'requests'] as const)
    for (const name of ['memory', 'ephemeral-storage']) {
      const value = container.resources?.[list]?.[name];
      if (value !== undefined && (parseQuantity(value)?.nanos ?? 0n) % 1_000_000_000n !== 0n)
        found.push(
          `${at}.resources.${list}[${name}]: fractional byte value "${value}" is invalid, must be an integer`,
        );
    }
  return found;
}
