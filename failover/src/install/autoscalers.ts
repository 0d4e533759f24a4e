import type { KubeObject } from '@kubelab/api';
import { propertiesOf, valueAt } from '@kubelab/world/helpers';
import type { FailoverTest } from '../contract.js';

export function autoscalersOf(objects: readonly KubeObject[]): KubeObject[] {
  return objects.filter(({ kind }) => kind === 'HorizontalPodAutoscaler');
}

/**
 * Starts an autoscaled workload at `minReplicas`, the size of an idle application, unless it sets `replicas`.
 * With `probeTiers`, it is always held there, because the probe's own load could otherwise add the replica
 * that makes a row pass. Other objects are returned unchanged.
 */
export function atMinimumScale(
  object: KubeObject,
  { objects, namespace, probesTiers }: Pick<FailoverTest, 'objects' | 'namespace' | 'probesTiers'>,
): KubeObject {
  const withMinimum = (field: string, { spec }: KubeObject): KubeObject => ({
    ...object,
    spec: { ...propertiesOf(object.spec), [field]: valueAt(spec, 'minReplicas') || 1 },
  });
  if (object.kind === 'HorizontalPodAutoscaler')
    return probesTiers ? withMinimum('maxReplicas', object) : object;
  const replicas = valueAt(object, 'spec', 'replicas');
  if (replicas !== undefined && !probesTiers) return object;
  // An autoscaler ignores a workload that is scaled to zero.
  if (!object.apiVersion.startsWith('apps/') || replicas === 0) return object;
  const autoscaler = autoscalersOf(objects).find(
    ({ metadata, spec }) =>
      (metadata.namespace || namespace) === (object.metadata.namespace || namespace) &&
      valueAt(spec, 'scaleTargetRef', 'kind') === object.kind &&
      valueAt(spec, 'scaleTargetRef', 'name') === object.metadata.name,
  );
  return autoscaler === undefined ? object : withMinimum('replicas', autoscaler);
}
