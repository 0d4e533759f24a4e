import type { PersistentVolume } from '@kubelab/api';
import type { Handle, Plugin } from '../framework/contract.js';
import { unresolvable } from '../framework/status.js';
import { isBound, podPvcChangedHint, resolvePvcsOrError } from './volume-claims.js';

const name = 'VolumeZone';
const zoneConflict = unresolvable(name, 'node(s) had no available volume zone');
const zoneLabels = [
  'topology.kubernetes.io/zone',
  'topology.kubernetes.io/region',
  'failure-domain.beta.kubernetes.io/zone',
  'failure-domain.beta.kubernetes.io/region',
];

const toStableLabel = (key: string) => key.replace('failure-domain.beta.', 'topology.');

function zonesOf({ metadata }: PersistentVolume): { key: string; values: ReadonlySet<string> }[] {
  return zoneLabels.flatMap((key) => {
    const value = metadata.labels?.[key];
    // `a__b` means that the volume is in several zones.
    return value === undefined ? [] : [{ key, values: new Set(value.split('__')) }];
  });
}

/**
 * Volumes with zone labels can be used only from nodes in the same zone. Nodes without
 * zone labels can use all volumes.
 */
export function volumeZone({ listers }: Pick<Handle, 'listers'>): Plugin {
  return {
    name,
    preFilter: ({ pod, claimKeys }) => {
      if (claimKeys.length === 0) return undefined;
      const pvcs = resolvePvcsOrError(pod, listers);
      if (typeof pvcs === 'string') return { refused: unresolvable(name, pvcs) };
      const volumeNames = pvcs.filter(isBound).map(({ spec }) => spec?.volumeName ?? '');
      const missingVolume = volumeNames.find((volume) => listers.volumes.get(volume) === undefined);
      if (missingVolume !== undefined)
        return { refused: unresolvable(name, `persistentvolume "${missingVolume}" not found`) };
      const zones = volumeNames
        .map((volume) => listers.volumes.get(volume))
        .flatMap((volume) => (volume === undefined ? [] : zonesOf(volume)));
      if (zones.length === 0) return undefined;
      return {
        filter: {
          filter: ({ node: { metadata } }) => {
            const { labels } = metadata;
            if (labels === undefined || zoneLabels.every((key) => labels[key] === undefined))
              return undefined;
            return zones.every(({ key, values }) =>
              values.has(labels[key] ?? labels[toStableLabel(key)] ?? ''),
            )
              ? undefined
              : zoneConflict;
          },
        },
      };
    },
    queueingHints: [
      podPvcChangedHint,
      {
        eventKinds: ['Node/Add', 'Node/UpdateLabel', 'PersistentVolume/Change', 'StorageClass/Change'],
      },
    ],
  };
}
