import { isObject } from '@kubelab/api/json';
import type { SeenVersion } from './seen-version.js';

/** The body and type of a PATCH request. */
export interface Patch {
  readonly type:
    | 'application/merge-patch+json'
    | 'application/strategic-merge-patch+json'
    | 'application/json-patch+json';
  readonly body: unknown;
}

/** Returns the patch's body with the version added, so that the apiserver applies it to no other. */
export function withPreconditions({ body }: Patch, { uid, resourceVersion }: SeenVersion): unknown {
  if (Array.isArray(body))
    return [
      { op: 'replace', path: '/metadata/uid', value: uid },
      { op: 'replace', path: '/metadata/resourceVersion', value: resourceVersion },
      ...body,
    ];
  const fields = isObject(body) ? body : {};
  return {
    ...fields,
    metadata: { ...(isObject(fields.metadata) ? fields.metadata : {}), uid, resourceVersion },
  };
}

/** Restarts the pods by adding a timestamp annotation to the pod template, like `kubectl rollout restart`. */
export function restartPatch(nowMs: number): Patch {
  const annotations = { 'kubectl.kubernetes.io/restartedAt': new Date(nowMs).toISOString() };
  return {
    type: 'application/strategic-merge-patch+json',
    body: { spec: { template: { metadata: { annotations } } } },
  };
}

export function scalePatch(replicas: number): Patch {
  return { type: 'application/merge-patch+json', body: { spec: { replicas } } };
}

/** Deployments have the field `paused`, Jobs `suspend`. */
export function pausePatch(kind: 'Deployment' | 'Job', paused: boolean): Patch {
  const spec = kind === 'Job' ? { suspend: paused } : { paused: paused ? true : null };
  return { type: 'application/merge-patch+json', body: { spec } };
}

export function cordonPatch(unschedulable: boolean): Patch {
  return {
    type: 'application/merge-patch+json',
    body: { spec: { unschedulable: unschedulable ? true : null } },
  };
}

/**
 * Rolls back to a revision, like `kubectl rollout undo`. For a Deployment, the patch contains the template of
 * the revision's ReplicaSet without its hash label. For other workloads it is the patch in the
 * ControllerRevision. Returns undefined for any other object.
 */
export function undoPatch(revision: unknown): Patch | undefined {
  if (!isObject(revision)) return undefined;
  if (revision.kind === 'ControllerRevision' || isObject(revision.data))
    return { type: 'application/strategic-merge-patch+json', body: revision.data };
  const spec = isObject(revision.spec) ? revision.spec : {};
  if (!isObject(spec.template)) return undefined;
  const metadata = isObject(spec.template.metadata) ? spec.template.metadata : {};
  const labels = isObject(metadata.labels) ? metadata.labels : {};
  const { 'pod-template-hash': _hash, ...otherLabels } = labels;
  const template = { ...spec.template, metadata: { ...metadata, labels: otherLabels } };
  return {
    type: 'application/json-patch+json',
    body: [{ op: 'replace', path: '/spec/template', value: template }],
  };
}
