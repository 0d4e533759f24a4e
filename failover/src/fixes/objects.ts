/** Looks up an application's objects, and the objects that belong to a workload. */
import type { KubeObject } from '@kubelab/api';
import { valueAt } from '@kubelab/world/helpers';
import type { FailoverTest } from '../contract.js';
import type { ObjectId } from '../evidence/contract.js';
import { isSameObject } from '../evidence/records.js';

export type Manifests = Pick<FailoverTest, 'objects' | 'namespace' | 'origins'>;

interface Autoscaler {
  readonly id: ObjectId;
  readonly minField: string;
  readonly min: number;
  readonly max: number;
}

/** KEDA's ScaledObject comes first, because it manages a HorizontalPodAutoscaler of its own. */
const autoscalerKinds = [
  { kind: 'ScaledObject', minField: 'minReplicaCount', maxField: 'maxReplicaCount' },
  { kind: 'HorizontalPodAutoscaler', minField: 'minReplicas', maxField: 'maxReplicas' },
];

export function idOf({ namespace }: Manifests, { kind, metadata }: KubeObject): ObjectId {
  return { kind, namespace: metadata.namespace || namespace, name: metadata.name };
}

export function findManifest(manifests: Manifests, target: ObjectId): KubeObject | undefined {
  return manifests.objects.findLast((object) => isSameObject(idOf(manifests, object), target));
}

export function withLiveObjects(manifests: Manifests, liveObjects: readonly KubeObject[]): Manifests {
  const others = liveObjects.filter((object) => !findManifest(manifests, idOf(manifests, object)));
  return { namespace: manifests.namespace, objects: [...manifests.objects, ...others] };
}

export function findAutoscaler(manifests: Manifests, workload: ObjectId): Autoscaler | undefined {
  for (const { kind, minField, maxField } of autoscalerKinds) {
    const object = manifests.objects.findLast(
      (item) =>
        item.kind === kind &&
        idOf(manifests, item).namespace === workload.namespace &&
        (valueAt(item, 'spec', 'scaleTargetRef', 'kind') ?? 'Deployment') === workload.kind &&
        valueAt(item, 'spec', 'scaleTargetRef', 'name') === workload.name,
    );
    if (object === undefined) continue;
    // A workload that scales to zero has one replica while it serves.
    const min = Number(valueAt(object, 'spec', minField)) || 1;
    const max = Number(valueAt(object, 'spec', maxField) ?? Number.POSITIVE_INFINITY);
    return { id: idOf(manifests, object), minField, min, max };
  }
  return undefined;
}
