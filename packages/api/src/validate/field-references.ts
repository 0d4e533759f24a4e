import type { FieldError } from '../contract.js';
import type { ObjectFieldSelector, ResourceFieldSelector } from '../generated/types.js';
import { fieldErrors } from '../status-errors.js';
import { qualifiedNameErrors } from './common.js';

/* The downward API: fields of a pod and resources of a container that it can read about itself. */

const identity = ['metadata.name', 'metadata.namespace', 'metadata.uid'];
const pathsOf = {
  variable: [
    ...identity,
    'spec.nodeName',
    'spec.serviceAccountName',
    'status.hostIP',
    'status.hostIPs',
    'status.podIP',
    'status.podIPs',
  ],
  file: ['metadata.annotations', 'metadata.labels', ...identity],
};
/** Kubernetes knows these paths, but not every one is allowed everywhere. */
const knownPaths = new Set([
  ...pathsOf.variable,
  ...pathsOf.file,
  'spec.restartPolicy',
  'spec.schedulerName',
  'status.phase',
]);
const resources = [
  'limits.cpu',
  'limits.ephemeral-storage',
  'limits.memory',
  'requests.cpu',
  'requests.ephemeral-storage',
  'requests.memory',
];

export function fieldRefErrors(
  reference: Partial<ObjectFieldSelector> | undefined,
  field: string,
  use: keyof typeof pathsOf,
): FieldError[] {
  const { fieldPath: path = '' } = reference ?? {};
  // `spec.host` is an old name of `spec.nodeName`.
  if (path === '' || pathsOf[use].includes(path === 'spec.host' ? 'spec.nodeName' : path)) return [];
  const [, map, key] = /^metadata\.(labels|annotations)\['(.*)'\]$/.exec(path) ?? [];
  if (key !== undefined) return qualifiedNameErrors(map === 'labels' ? key : key.toLowerCase(), field);
  if (knownPaths.has(path)) return [fieldErrors.notSupported(`${field}.fieldPath`, path, pathsOf[use])];
  const text = `error converting fieldPath: field label not supported: ${path}`;
  return [fieldErrors.invalid(`${field}.fieldPath`, path, text)];
}

export function resourceRefErrors(
  reference: Partial<ResourceFieldSelector> | undefined,
  field: string,
): FieldError[] {
  const { resource = '' } = reference ?? {};
  if (resource === '' || resources.includes(resource) || /^(limits|requests)\.hugepages-/.test(resource))
    return [];
  return [fieldErrors.notSupported(`${field}.resource`, resource, resources)];
}
