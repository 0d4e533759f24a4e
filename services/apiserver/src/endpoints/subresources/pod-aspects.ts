import { applyDefaults, type Container, deepClone, type Pod, type PodSpec, podKind } from '@kubelab/api';
import type { Aspect } from '../../objects/aspects.js';

/**
 * `kubectl debug` adds ephemeral containers to a running pod (KEP-277). They can be
 * added, but not changed or removed.
 */
export const ephemeralAspect: Aspect = {
  subresource: 'ephemeralcontainers',
  merge: (_kind, old, sent) => {
    const [before, wanted] = [(old as Pod).spec, (sent as Pod).spec];
    if (before === undefined) return old;
    const next = deepClone(old) as Pod;
    next.spec = { ...before, ephemeralContainers: wanted?.ephemeralContainers ?? [] };
    next.metadata.managedFields = sent.metadata.managedFields ?? [];
    applyDefaults(podKind, next);
    Reflect.set(next, 'status', old.status);

    return next;
  },
};

/**
 * In-place resize (KEP-1287): changes cpu and memory of existing containers. All other
 * changes in the request are ignored.
 */
export const resizeAspect: Aspect = {
  subresource: 'resize',
  merge: (_kind, old, sent) => {
    const before = (old as Pod).spec;
    const wanted = (sent as Pod).spec;
    if (before === undefined || wanted === undefined) return old;
    const next = deepClone(old) as Pod;
    const spec: PodSpec = { ...before, containers: resized(before.containers, wanted.containers) };
    if (before.initContainers !== undefined)
      spec.initContainers = resized(before.initContainers, wanted.initContainers ?? []);
    next.spec = spec;
    next.metadata.managedFields = sent.metadata.managedFields ?? [];

    return next;
  },
};

function resized(before: readonly Container[], wanted: readonly Container[]): Container[] {
  return before.map((container) => {
    const same = wanted.find(({ name }) => name === container.name);
    if (same === undefined) return container;
    const resources = { ...same.resources };
    if (resources.limits !== undefined) resources.requests = { ...resources.limits, ...resources.requests };
    const policy = same.resizePolicy === undefined ? {} : { resizePolicy: same.resizePolicy };
    return { ...container, ...policy, resources };
  });
}
