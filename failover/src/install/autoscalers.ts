import type { KubeObject } from '@kubelab/api';
import { propertiesOf, valueAt } from '@kubelab/world/helpers';
import type { FailoverTest } from '../contract.js';
import { findAutoscaler, idOf } from '../fixes/objects.js';

export function autoscalersOf(objects: readonly KubeObject[]): KubeObject[] {
  return objects.filter(({ kind }) => kind === 'HorizontalPodAutoscaler');
}

/**
 * Starts an autoscaled workload at `minReplicas`, the size of an idle application, unless it sets `replicas`.
 * A test with a client always holds it there, because the test's own load could otherwise add the replica
 * that makes a row pass. Other objects are returned unchanged.
 */
export function atMinimumScale(
  object: KubeObject,
  { objects, namespace, client }: Pick<FailoverTest, 'objects' | 'namespace' | 'client'>,
): KubeObject {
  const withCount = (field: string, count: unknown): KubeObject => ({
    ...object,
    spec: { ...propertiesOf(object.spec), [field]: count },
  });
  if (object.kind === 'HorizontalPodAutoscaler')
    return client ? withCount('maxReplicas', valueAt(object, 'spec', 'minReplicas') || 1) : object;
  const replicas = valueAt(object, 'spec', 'replicas');
  if (replicas !== undefined && client === undefined) return object;
  // An autoscaler ignores a workload that is scaled to zero.
  if (!object.apiVersion.startsWith('apps/') || replicas === 0) return object;
  const manifests = { objects, namespace };
  const autoscaler = findAutoscaler(manifests, idOf(manifests, object));
  return autoscaler === undefined ? object : withCount('replicas', autoscaler.min);
}
