/**
 * Accessors for the objects in a user's manifests. The apiserver has not defaulted or validated these objects
 * yet, so fields may be missing.
 */

import type * as api from '@kubelab/api';
import type { Container, KubeObject, PodTemplateSpec } from '@kubelab/api';
import { propertiesOf, valueAt } from '@kubelab/world/helpers';
import type { FailoverTest, Versions } from '../contract.js';
import { builtInKind } from '../file/manifests.js';

interface Kinds {
  ConfigMap: api.ConfigMap;
  Ingress: api.Ingress;
  IngressClass: api.IngressClass;
  LimitRange: api.LimitRange;
  NetworkPolicy: api.NetworkPolicy;
  ResourceQuota: api.ResourceQuota;
  Secret: api.Secret;
  Service: api.Service;
}

export function ofKind<K extends keyof Kinds>(objects: readonly KubeObject[], kind: K): Kinds[K][] {
  return objects.filter((object): object is Kinds[K] => builtInKind(object)?.kind === kind);
}

export function isWorkload(object: KubeObject): boolean {
  return ['Deployment', 'StatefulSet', 'DaemonSet'].includes(builtInKind(object)?.kind ?? '');
}

/** Returns an empty template for an object that has no pods. */
export function podTemplateOf(object: KubeObject): PodTemplateSpec {
  if (builtInKind(object) === undefined) return {};
  const owner = valueAt(object, 'spec', 'jobTemplate') ?? object;
  return propertiesOf(object.kind === 'Pod' ? object : valueAt(owner, 'spec', 'template'));
}

export function containersOf({ spec }: PodTemplateSpec): Container[] {
  return [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])];
}

export function withDefaultNamespace<T extends KubeObject>(object: T, fallback: string): T {
  return { ...object, metadata: { ...object.metadata, namespace: object.metadata.namespace || fallback } };
}

export function titleOf({ kind, metadata }: KubeObject): string {
  return `${kind} ${metadata.name}`;
}

/** Includes the objects that only an upgrade or a rollback uses. An object may appear several times. */
export function allObjectsOf({
  objects,
  versions,
}: Pick<FailoverTest, 'objects' | 'versions'>): KubeObject[] {
  return [...objects, ...Object.values(versions ?? {}).flat()];
}

export function mapVersions(
  versions: Versions | undefined,
  change: (objects: readonly KubeObject[]) => readonly KubeObject[],
): Versions | undefined {
  return (
    versions && {
      previous: change(versions.previous),
      upgrade: change(versions.upgrade),
      rollback: change(versions.rollback),
    }
  );
}

/** `KIND/NAMESPACE/NAME`. */
export function objectKey({ kind, metadata }: KubeObject, namespace: string): string {
  return `${kind}/${metadata.namespace || namespace}/${metadata.name}`;
}

/** Finds another version of an object. */
export function findCounterpart(
  objects: readonly KubeObject[],
  object: KubeObject,
  namespace = '',
): KubeObject | undefined {
  return objects.find((item) => objectKey(item, namespace) === objectKey(object, namespace));
}
