import type { Ingress, KubeObject, PersistentVolumeClaim } from '@kubelab/api';
import { CachedObjectReader } from '../../storage/cached-object-reader.js';
import type { AdmissionPlugin, PluginDependencies } from '../contract.js';
import { ingressClassKind, ingressKind, persistentVolumeClaimKind, storageClassKind } from '../kinds.js';

const betaClassAnnotation = 'volume.beta.kubernetes.io/storage-class';
const ingressAnnotation = 'kubernetes.io/ingress.class';

/**
 * Returns the name of the newest class that is annotated as the default. Ties in creationTimestamp are broken
 * alphabetically by name.
 */
function defaultClassName(
  classes: readonly KubeObject[],
  annotations: readonly string[],
): string | undefined {
  const createdAtMs = ({ metadata }: KubeObject) => Date.parse(metadata.creationTimestamp ?? '');
  return classes
    .filter(({ metadata }) => annotations.some((annotation) => metadata.annotations?.[annotation] === 'true'))
    .sort((a, b) => createdAtMs(b) - createdAtMs(a) || (a.metadata.name < b.metadata.name ? -1 : 1))[0]
    ?.metadata.name;
}

/** Admission plugin that sets the default StorageClass on PVCs that specify none. */
export function defaultStorageClass({ storage }: PluginDependencies): AdmissionPlugin {
  const lookup = new CachedObjectReader(storage);
  const defaultAnnotations = [
    'storageclass.kubernetes.io/is-default-class',
    'storageclass.beta.kubernetes.io/is-default-class',
  ];
  return {
    name: 'DefaultStorageClass',
    kinds: [persistentVolumeClaimKind],
    operations: ['CREATE'],
    admit: async ({ object, subresource }) => {
      if (subresource !== '') return;
      const { metadata, spec } = object as PersistentVolumeClaim;
      if (spec === undefined || spec.storageClassName !== undefined) return;
      if (metadata.annotations?.[betaClassAnnotation] !== undefined) return;
      const className = defaultClassName(await lookup.list(storageClassKind), defaultAnnotations);
      if (className !== undefined) spec.storageClassName = className;
    },
  };
}

/** Admission plugin that sets the default IngressClass on Ingresses that specify none. */
export function defaultIngressClass({ storage }: PluginDependencies): AdmissionPlugin {
  const lookup = new CachedObjectReader(storage);
  return {
    name: 'DefaultIngressClass',
    kinds: [ingressKind],
    operations: ['CREATE'],
    admit: async ({ object, subresource }) => {
      if (subresource !== '') return;
      const { metadata, spec } = object as Ingress;
      if (spec === undefined || spec.ingressClassName !== undefined) return;
      if (metadata.annotations?.[ingressAnnotation] !== undefined) return;
      const className = defaultClassName(await lookup.list(ingressClassKind), [
        'ingressclass.kubernetes.io/is-default-class',
      ]);
      if (className !== undefined) spec.ingressClassName = className;
    },
  };
}
