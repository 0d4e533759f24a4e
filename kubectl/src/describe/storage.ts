// The output of `kubectl describe` for PersistentVolumes, StorageClasses, VolumeAttributesClasses and
// CSINodes.

import {
  type CSINode,
  formatAge,
  isObject,
  type ObjectMeta,
  type PersistentVolume,
  type StorageClass,
  type VolumeAttributesClass,
} from '@kubelab/api';
import type { Session } from '../session.js';
import {
  formatPairs,
  indentLines,
  type Lines,
  labelLines,
  listLines,
  nameLines,
  none,
  optionalLine,
  pairsText,
  section,
  timeText,
} from './layout.js';
import { sourceLines } from './volume-sources.js';

const modeAbbreviations = {
  ReadWriteOnce: 'RWO',
  ReadOnlyMany: 'ROX',
  ReadWriteMany: 'RWX',
  ReadWriteOncePod: 'RWOP',
};

export const accessModesText = (modes: readonly string[] = []): string =>
  Object.entries(modeAbbreviations)
    .flatMap(([mode, abbreviation]) => (modes.includes(mode) ? abbreviation : []))
    .join(',');

export function phaseLine(
  { deletionTimestamp }: ObjectMeta,
  phase: string | undefined,
  { context }: Session,
): string {
  if (deletionTimestamp === undefined) return `Status:\t${phase}`;
  return `Status:\tTerminating (lasts ${formatAge(context.clock.nowMs() - Date.parse(deletionTimestamp))})`;
}

function selectorTermLines(
  terms: readonly (readonly { key: string; operator?: string; values?: string[] }[] | undefined)[],
): string[] {
  const termTexts = terms.map((term = []) =>
    term.map(
      ({ key, operator = 'in', values = [] }) =>
        `${key} ${operator.toLowerCase()}${values.length > 0 ? ` [${values.join(', ')}]` : ''}`,
    ),
  );
  return indentLines(termTexts.map((term, index) => listLines(`Term ${index}`, term)));
}

export function describeVolume({ metadata, spec = {}, status }: PersistentVolume, session: Session): Lines {
  const { accessModes, capacity, claimRef, nodeAffinity, ...otherFields } = spec;
  const terms = nodeAffinity?.required?.nodeSelectorTerms.map(({ matchExpressions }) => matchExpressions);
  const source = Object.fromEntries(Object.entries(otherFields).filter(([, value]) => isObject(value)));
  return [
    nameLines(metadata),
    labelLines(metadata),
    `Finalizers:\t[${metadata.finalizers?.join(' ') ?? ''}]`,
    `StorageClass:\t${spec.storageClassName ?? ''}`,
    phaseLine(metadata, status?.phase, session),
    `Claim:\t${claimRef ? `${claimRef.namespace}/${claimRef.name}` : ''}`,
    `Reclaim Policy:\t${spec.persistentVolumeReclaimPolicy}`,
    `Access Modes:\t${accessModesText(accessModes)}`,
    optionalLine('VolumeMode', spec.volumeMode),
    `Capacity:\t${capacity?.storage}`,
    terms
      ? ['Node Affinity:\t', indentLines(['Required Terms:\t', selectorTermLines(terms)])]
      : `Node Affinity:\t${none}`,
    `Message:\t${status?.message ?? ''}`,
    section('Source', indentLines(sourceLines(source))),
  ];
}

export function describeStorageClass(storageClass: StorageClass): Lines {
  const { metadata, allowVolumeExpansion: allowsExpansion, allowedTopologies } = storageClass;
  const isDefault = formatPairs(metadata.annotations).some((pair) =>
    /^storageclass\..*\/is-default-class=true$/.test(pair),
  );
  return [
    nameLines(metadata),
    `IsDefaultClass:\t${isDefault ? 'Yes' : 'No'}`,
    `Annotations:\t${pairsText(metadata.annotations)}`,
    `Provisioner:\t${storageClass.provisioner}`,
    `Parameters:\t${pairsText(storageClass.parameters)}`,
    `AllowVolumeExpansion:\t${{ true: 'True', false: 'False' }[String(allowsExpansion)] ?? '<unset>'}`,
    section('MountOptions', storageClass.mountOptions ?? [], none),
    optionalLine('ReclaimPolicy', storageClass.reclaimPolicy),
    optionalLine('VolumeBindingMode', storageClass.volumeBindingMode),
    allowedTopologies && [
      'AllowedTopologies:\t',
      selectorTermLines(allowedTopologies.map((term) => term.matchLabelExpressions)),
    ],
  ];
}

export function describeAttributesClass({ metadata, driverName, parameters }: VolumeAttributesClass): Lines {
  return [
    nameLines(metadata),
    `Annotations:\t${pairsText(metadata.annotations)}`,
    `DriverName:\t${driverName}`,
    `Parameters:\t${pairsText(parameters)}`,
  ];
}

export function describeCsiNode({ metadata, spec }: CSINode): Lines {
  const drivers = (spec.drivers ?? []).map(({ name, nodeID, allocatable, topologyKeys }) =>
    section(name, [
      `Node ID:\t${nodeID}`,
      section('Allocatables', [optionalLine('Count', allocatable?.count)]),
      topologyKeys && `Topology Keys:\t[${topologyKeys.join(' ')}]`,
    ]),
  );
  return [
    nameLines(metadata),
    labelLines(metadata),
    `CreationTimestamp:\t${timeText(metadata.creationTimestamp)}`,
    'Spec:',
    indentLines(section('Drivers', drivers)),
  ];
}
