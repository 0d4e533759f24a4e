import { type Ingress, type KubeObject, type PersistentVolumeClaim, statusErrors } from '@kubelab/api';
import { Lookup } from '../../storage/lookup.js';
import type { AdmissionPlugin, PluginParts } from '../contract.js';
import { ingressClassKind, ingressKind, persistentVolumeClaimKind, storageClassKind } from '../kinds.js';
import { shownName } from '../shown-name.js';

const betaClassAnnotation = 'volume.beta.kubernetes.io/storage-class';
const ingressAnnotation = 'kubernetes.io/ingress.class';

function marked(object: KubeObject, annotations: readonly string[]): boolean {
  return annotations.some((annotation) => object.metadata.annotations?.[annotation] === 'true');
}

/** Claims without a class get the default class. If there are several, the newest one is used. */
export function defaultStorageClass({ storage }: PluginParts): AdmissionPlugin {
  const lookup = new Lookup(storage);
  const markers = [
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
      const classes = (await lookup.all(storageClassKind)).filter((storageClass) =>
        marked(storageClass, markers),
      );
      const time = (storageClass: KubeObject) => Date.parse(storageClass.metadata.creationTimestamp ?? '');
      const [newest] = [...classes].sort(
        (a, b) => time(b) - time(a) || (a.metadata.name < b.metadata.name ? -1 : 1),
      );
      if (newest !== undefined) spec.storageClassName = newest.metadata.name;
    },
  };
}

/** Ingresses without a class get the default class. Several default classes are an error. */
export function defaultIngressClass({ storage }: PluginParts): AdmissionPlugin {
  const lookup = new Lookup(storage);
  return {
    name: 'DefaultIngressClass',
    kinds: [ingressKind],
    operations: ['CREATE'],
    admit: async ({ kind, object, subresource }) => {
      if (subresource !== '') return;
      const { metadata, spec } = object as Ingress;
      if (spec === undefined || spec.ingressClassName !== undefined) return;
      if (metadata.annotations?.[ingressAnnotation] !== undefined) return;
      const classes = (await lookup.all(ingressClassKind)).filter((ingressClass) =>
        marked(ingressClass, ['ingressclass.kubernetes.io/is-default-class']),
      );
      const [only] = classes;
      if (classes.length > 1)
        throw statusErrors.forbidden(
          kind,
          shownName(metadata),
          `${classes.length} default IngressClasses were found, only 1 allowed`,
        );
      if (only !== undefined) spec.ingressClassName = only.metadata.name;
    },
  };
}
