import { deepClone, type FieldError, fieldErrors, isObject, type KubeObject, timestamp } from '@kubelab/api';
import type { DeleteOptions } from '../request/delete-options.js';
import type { RequestScope } from '../request/scope.js';

/**
 * Returns the object with its deletionTimestamp, and with the finalizer that the propagation policy requires.
 */
export function markDeleted(
  scope: RequestScope,
  old: KubeObject,
  propagation: DeleteOptions['propagationPolicy'],
  graceSeconds: number,
): KubeObject {
  const next = deepClone(old);
  const { metadata } = next;
  const atMs = scope.world.clock.nowMs() + graceSeconds * 1000;
  const before = metadata.deletionGracePeriodSeconds;
  // A second deletion may shorten the remaining grace period, but not extend it.
  if (metadata.deletionTimestamp === undefined || (before !== undefined && graceSeconds < before)) {
    metadata.deletionTimestamp = timestamp(atMs);
    metadata.deletionGracePeriodSeconds = graceSeconds;
    if (metadata.generation !== undefined && old.metadata.deletionTimestamp === undefined)
      metadata.generation += 1;
  }
  if (propagation === undefined) return next;
  // A deletion with another policy replaces the finalizer of the earlier one.
  const policy = { Orphan: 'orphan', Foreground: 'foregroundDeletion', Background: undefined }[propagation];
  const finalizers = (metadata.finalizers ?? []).filter(
    (name) => name === policy || !isPolicyFinalizer(name),
  );
  if (policy !== undefined && !finalizers.includes(policy)) finalizers.push(policy);
  if (finalizers.length > 0) metadata.finalizers = finalizers;
  else delete metadata.finalizers;
  return next;
}

/**
 * Whether a deleted object can be removed from the store. Pods remain until their kubelet sets the grace
 * period to 0, and namespaces until their content is deleted.
 */
export function isGone(object: KubeObject): boolean {
  const { deletionTimestamp, deletionGracePeriodSeconds, finalizers } = object.metadata;
  if (deletionTimestamp === undefined || (finalizers ?? []).length > 0) return false;
  const spec = isObject(object.spec) ? object.spec : {};
  const held =
    object.kind === 'Namespace' &&
    object.apiVersion === 'v1' &&
    Array.isArray(spec.finalizers) &&
    spec.finalizers.length > 0;
  return !held && (deletionGracePeriodSeconds ?? 0) === 0;
}

/** No finalizers can be added to an object that is being deleted. */
export function finalizerErrors(next: KubeObject, old: KubeObject): FieldError[] {
  if (old.metadata.deletionTimestamp === undefined) return [];
  const before = new Set(old.metadata.finalizers ?? []);
  const added = (next.metadata.finalizers ?? []).filter((finalizer) => !before.has(finalizer));
  if (added.length === 0) return [];
  const list = added.map((finalizer) => JSON.stringify(finalizer)).join(', ');
  const rule = 'no new finalizers can be added if the object is being deleted';
  const text = `${rule}, found new finalizers []string{${list}}`;
  return [fieldErrors.forbidden('metadata.finalizers', text)];
}

export function isPolicyFinalizer(name: string): boolean {
  return name === 'orphan' || name === 'foregroundDeletion';
}
