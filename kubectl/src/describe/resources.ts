// The output of `kubectl describe` for ResourceQuotas and PersistentVolumeClaims.

import { type PersistentVolumeClaim, type Pod, podKind, type ResourceQuota } from '@kubelab/api';
import type { Session } from '../session.js';
import { type Lines, labelLines, listLines, nameLines, optionalLine, section, table } from './layout.js';
import { listRelated } from './related.js';
import { accessModesText, phaseLine } from './storage.js';

const scopeDescriptions: Readonly<Record<string, string>> = {
  Terminating:
    'have an active deadline. These pods have a limited lifespan on a node before being actively terminated by the system.',
  NotTerminating:
    'do not have an active deadline. These pods usually include long running pods whose container command is not expected to terminate.',
  BestEffort: 'do not have resource requirements set. These pods have a best effort quality of service.',
  NotBestEffort:
    'have at least one resource requirement set. These pods have a burstable or guaranteed quality of service.',
};

export function scopeLines(spec: ResourceQuota['spec'], indent = ''): Lines {
  const scopes = spec?.scopes?.toSorted() ?? [];
  return [
    optionalLine('Scopes', scopes.join(', ')),
    scopes.map(
      (scope) => scopeDescriptions[scope] && `${indent}* Matches all pods that ${scopeDescriptions[scope]}`,
    ),
  ];
}

export function describeQuota({ metadata, spec, status }: ResourceQuota): Lines {
  const usedByResource = new Map(Object.entries(status?.used ?? {}));
  const rows = Object.entries(status?.hard ?? {}).map(([name, hard]) => [
    name,
    usedByResource.get(name) ?? '0',
    hard,
  ]);
  return [nameLines(metadata), scopeLines(spec, ' '), table(['Resource', 'Used', 'Hard'], rows.sort())];
}

export async function describePvc(
  { metadata, spec = {}, status = {} }: PersistentVolumeClaim,
  session: Session,
): Promise<Lines> {
  const pods = await listRelated<Pod>(session, podKind, { namespace: metadata.namespace });
  const consumingPods = pods.filter((pod) =>
    pod.spec?.volumes?.some((volume) => volume.persistentVolumeClaim?.claimName === metadata.name),
  );
  return [
    nameLines(metadata),
    `StorageClass:\t${spec.storageClassName ?? ''}`,
    phaseLine(metadata, status.phase, session),
    `Volume:\t${spec.volumeName ?? ''}`,
    labelLines(metadata),
    `Finalizers:\t[${metadata.finalizers?.join(' ') ?? ''}]`,
    `Capacity:\t${status.capacity?.storage ?? ''}`,
    `Access Modes:\t${accessModesText(status.accessModes)}`,
    optionalLine('VolumeMode', spec.volumeMode),
    section('DataSource', [
      optionalLine('APIGroup', spec.dataSource?.apiGroup ?? ''),
      optionalLine('Kind', spec.dataSource?.kind),
      optionalLine('Name', spec.dataSource?.name),
    ]),
    listLines(
      'Used By',
      consumingPods.map((pod) => pod.metadata.name),
    ),
  ];
}
