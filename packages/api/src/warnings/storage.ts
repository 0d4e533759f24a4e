// The API warnings (`Warning` response headers) for volumes, PVCs and StorageClasses.

import type { KubeObject } from '../contract.js';
import type {
  PersistentVolume,
  PersistentVolumeClaim,
  PersistentVolumeClaimSpec,
  StorageClass,
} from '../generated/types.js';
import type { FieldCursor } from '../validate/cursor.js';
import type { StringMap } from '../validate/metadata.js';
import { isFractional } from '../validate/resources.js';
import { classAnnotation } from '../validate/storage/claim.js';
import type { Warner } from './contract.js';
import { deprecatedLabelWarnings, nodeTermWarnings } from './node-labels.js';

const deprecatedSources = new Map([
  ['cephfs', 'v1.28, non-functional in v1.31+'],
  ['flocker', 'v1.22, non-functional in v1.25+'],
  ['gitRepo', 'v1.11, and disabled by default in v1.33+'],
  ['glusterfs', 'v1.25, non-functional in v1.26+'],
  ['photonPersistentDisk', 'v1.11, non-functional in v1.16+'],
  ['quobyte', 'v1.22, non-functional in v1.25+'],
  ['rbd', 'v1.28, non-functional in v1.31+'],
  ['scaleIO', 'v1.16, non-functional in v1.22+'],
  ['storageos', 'v1.22, non-functional in v1.25+'],
]);

export function deprecatedSourceWarnings(volume: FieldCursor<object>): string[] {
  return Object.keys(volume.fields)
    .filter((name) => deprecatedSources.has(name))
    .map(
      (name) =>
        `${volume.path}.${name.replace('storageos', 'storageOS')}: deprecated in ${deprecatedSources.get(name)}`,
    );
}

export function fractionalByteWarnings(
  amounts: FieldCursor<StringMap>,
  resourceNames = ['memory', 'ephemeral-storage'],
): string[] {
  return resourceNames
    .filter((name) => isFractional(amounts.value?.[name] ?? '0'))
    .map(
      (name) =>
        `${amounts.at(name).path}: fractional byte value "${amounts.at(name).text}" is invalid, must be an integer`,
    );
}

export function claimWarnings(spec: FieldCursor<PersistentVolumeClaimSpec>): string[] {
  return (['requests', 'limits'] as const).flatMap((list) =>
    fractionalByteWarnings(spec.at('resources').at(list), ['storage']),
  );
}

function classAnnotationWarnings({ fields }: FieldCursor<KubeObject>): string[] {
  if (fields.metadata?.annotations?.[classAnnotation] === undefined) return [];
  return [
    `metadata.annotations[${classAnnotation}]: deprecated since v1.8; use "storageClassName" attribute instead`,
  ];
}

export const pvcWarner: Warner<PersistentVolumeClaim> = {
  warnings: (pvc) => [...classAnnotationWarnings(pvc), ...claimWarnings(pvc.at('spec'))],
};

export const volumeWarner: Warner<PersistentVolume> = {
  *warnings(volume) {
    const spec = volume.at('spec');
    yield* classAnnotationWarnings(volume);
    if (spec.fields.persistentVolumeReclaimPolicy === 'Recycle')
      yield 'spec.persistentVolumeReclaimPolicy: The Recycle reclaim policy is deprecated. ' +
        'Instead, the recommended approach is to use dynamic provisioning.';
    for (const term of spec.at('nodeAffinity').at('required').itemsAt('nodeSelectorTerms'))
      yield* nodeTermWarnings(term);
    if (!spec.fields.flocker && !spec.fields.quobyte) yield* deprecatedSourceWarnings(spec);
  },
};

export const storageClassWarner: Warner<StorageClass> = {
  warnings: (storageClass) =>
    storageClass
      .itemsAt('allowedTopologies')
      .flatMap((term) => term.itemsAt('matchLabelExpressions'))
      .flatMap((expression) => deprecatedLabelWarnings(expression.at('key'), '')),
};
