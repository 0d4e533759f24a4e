import { generateName, type KindInfo, type KubeObject, timestamp } from '@kubelab/api';
import type { World } from '@kubelab/world';

/** Restores the metadata that clients cannot change. */
export function keepIdentity(kind: KindInfo, next: KubeObject, old: KubeObject): void {
  const { metadata } = next;
  const {
    uid,
    creationTimestamp,
    generation,
    deletionTimestamp,
    deletionGracePeriodSeconds,
    resourceVersion,
    name,
    namespace,
  } = old.metadata;
  Object.assign(metadata, { name, uid, creationTimestamp, resourceVersion });
  if (kind.namespaced) metadata.namespace = namespace ?? '';
  const optional = { generation, deletionTimestamp, deletionGracePeriodSeconds };
  for (const [key, value] of Object.entries(optional)) {
    if (value === undefined) Reflect.deleteProperty(metadata, key);
    else Reflect.set(metadata, key, value);
  }
}

/** Removes the metadata of a new object that only the server may set. */
export function clearIdentity(kind: KindInfo, namespace: string, { metadata }: KubeObject): void {
  if (kind.namespaced) metadata.namespace = namespace;
  else delete metadata.namespace;
  delete metadata.uid;
  delete metadata.creationTimestamp;
  delete metadata.resourceVersion;
  delete metadata.deletionTimestamp;
  delete metadata.deletionGracePeriodSeconds;
}

/** Completes the metadata of a new object. As in Kubernetes, mutating admission runs before this. */
export function assignIdentity(
  { random, clock }: Pick<World, 'random' | 'clock'>,
  kind: KindInfo,
  { metadata }: KubeObject,
): void {
  if (metadata.name === '' && metadata.generateName !== undefined)
    metadata.name = generateName(metadata.generateName, random);
  metadata.uid = random.uuid();
  metadata.creationTimestamp = timestamp(clock.nowMs());
  if (kind.hasGeneration) metadata.generation = 1;
}
