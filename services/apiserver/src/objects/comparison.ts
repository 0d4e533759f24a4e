// Compares an updated object with the stored object, to detect no-op writes and generation changes.

import {
  deepEqual,
  deploymentKind,
  endpointSliceKind,
  isObject,
  type KindInfo,
  type KubeObject,
} from '@kubelab/api';
import { traceAnnotation } from './trace-annotation.js';

/**
 * Replaces unchanged parts of `next` with those of `old`, so that later comparisons can skip them by
 * identity.
 */
export function reuseUnchangedFields(next: KubeObject, old: KubeObject): void {
  for (const [name, value] of Object.entries(next))
    if (name !== 'metadata' && isObject(value) && deepEqual(value, old[name]))
      Reflect.set(next, name, old[name]);
}

/** Ignores the times in managedFields: writing the same values again is not a change. */
export function isUnchanged(next: KubeObject, old: KubeObject): boolean {
  const withoutTimes = ({ metadata, ...rest }: KubeObject) => ({
    ...rest,
    metadata: {
      ...metadata,
      managedFields: (metadata.managedFields ?? []).map((entry) => ({ ...entry, time: undefined })),
    },
  });
  return deepEqual(withoutTimes(next), withoutTimes(old));
}

/** Whether a write increases the object's generation. */
export function isNewGeneration(
  kind: KindInfo,
  subresource: string,
  { next, old }: { readonly next: KubeObject; readonly old: KubeObject },
): boolean {
  if (!kind.hasGeneration || subresource === 'binding' || kind.group === 'scheduling.k8s.io') return false;
  const desiredStateOf = ({ metadata, status, ...rest }: KubeObject) => {
    if (kind.custom !== undefined && !kind.hasStatus) return [rest, status];
    // A Deployment's annotations count too, because its controller copies them to the ReplicaSet.
    if (kind === deploymentKind && subresource === '')
      return [rest, { ...metadata.annotations, [traceAnnotation]: undefined }];
    return kind === endpointSliceKind ? [rest, { ...metadata.labels }] : rest;
  };
  return !deepEqual(desiredStateOf(next), desiredStateOf(old));
}

/**
 * Kinds whose generation Kubernetes derives from an exact comparison of Go values, mapped to the field that
 * is compared.
 */
const exactlyComparedFields = new Map([
  ['NetworkPolicy', 'spec'],
  ['MutatingWebhookConfiguration', 'webhooks'],
  ['ValidatingWebhookConfiguration', 'webhooks'],
]);

/**
 * Whether a sent object has an empty list or map that counts as a change. Such values are not stored, so
 * each write of `ingress: []` gives a NetworkPolicy a new generation.
 */
export function hasSignificantEmptyField(kind: KindInfo, sent: KubeObject): boolean {
  const field = kind.custom === undefined ? exactlyComparedFields.get(kind.kind) : undefined;
  return field !== undefined && hasEmptyCollection(field, sent[field]);
}

function hasEmptyCollection(name: string, value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return false;
  const members = Object.entries(value);
  if (members.length > 0)
    return members.some(([memberName, member]) => hasEmptyCollection(memberName, member));
  // A default replaces an empty `policyTypes`.
  return Array.isArray(value) ? name !== 'policyTypes' : name === 'matchLabels';
}
