/**
 * The default StorageClass applies to all PVCs of a cluster. In an existing cluster, a test therefore has no
 * default class of its own, and names that class in its PVCs instead.
 */
import type { KubeObject } from '@kubelab/api';
import { isRecord, propertiesOf, valueAt } from '@kubelab/world/helpers';
import { builtInKind } from '../file/manifests.js';

export const defaultAnnotation = 'storageclass.kubernetes.io/is-default-class';
const defaultAnnotations = [defaultAnnotation, 'storageclass.beta.kubernetes.io/is-default-class'];
/** The old form of `spec.storageClassName`. */
export const classAnnotation = 'volume.beta.kubernetes.io/storage-class';

export function isDefaultClass({ metadata }: KubeObject): boolean {
  return defaultAnnotations.some((name) => metadata.annotations?.[name] === 'true');
}

export function withoutDefaultMark<T extends KubeObject>(storageClass: T): T {
  if (!isDefaultClass(storageClass)) return storageClass;
  const { metadata } = storageClass;
  const others = Object.entries(metadata.annotations ?? {}).filter(
    ([name]) => !defaultAnnotations.includes(name),
  );
  return { ...storageClass, metadata: { ...metadata, annotations: Object.fromEntries(others) } };
}

/**
 * Sets the class of a PVC, or of a workload's claim templates, if they name none. Custom resources are
 * returned unchanged, because their schemas are unknown.
 */
export function withClassName(object: KubeObject, className: string): KubeObject {
  const withClass = (claim: unknown): Record<string, unknown> => {
    const spec = propertiesOf(valueAt(claim, 'spec'));
    const ownName = valueAt(claim, 'metadata', 'annotations', classAnnotation) ?? spec.storageClassName;
    return {
      ...propertiesOf(claim),
      spec: typeof ownName === 'string' ? spec : { ...spec, storageClassName: className },
    };
  };
  const visit = (value: unknown, key: string): unknown => {
    if (Array.isArray(value)) return value.map((item) => visit(item, key));
    if (!isRecord(value)) return value;
    if (key === 'volumeClaimTemplates' || key === 'volumeClaimTemplate') return withClass(value);
    return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, visit(item, name)]));
  };
  const kind = builtInKind(object)?.kind;
  if (kind === undefined || kind === 'CustomResourceDefinition' || object.spec === undefined) return object;
  return {
    ...object,
    spec: kind === 'PersistentVolumeClaim' ? withClass(object).spec : visit(object.spec, 'spec'),
  };
}
