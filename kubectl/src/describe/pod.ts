// The output of `kubectl describe` for pods and pod templates.

import {
  formatAge,
  type Pod,
  type PodSpec,
  type PodStatus,
  type PodTemplateSpec,
  type Toleration,
  type Volume,
  type VolumeProjection,
} from '@kubelab/api';
import type { Session } from '../session.js';
import { containerLines, seccompLines } from './containers.js';
import {
  controllerLine,
  flattenLines,
  formatPairs,
  type Lines,
  labelLines,
  listLines,
  nameLines,
  none,
  optionalLine,
  section,
  selectorText,
  timeText,
} from './layout.js';
import { sourceLines } from './volume-sources.js';

const emptySpec: PodSpec = { containers: [] };

export function describePod({ metadata, spec = emptySpec, status = {} }: Pod, { context }: Session): Lines {
  const { deletionTimestamp, deletionGracePeriodSeconds } = metadata;
  const conditionRows = (status.conditions ?? []).map(
    (condition) => `${condition.type} \t${condition.status} `,
  );
  const readinessGateRows = (spec.readinessGates ?? []).map(
    ({ conditionType }) =>
      `${conditionType} \t${status.conditions?.find(({ type }) => type === conditionType)?.status ?? none} `,
  );
  return [
    nameLines(metadata),
    optionalLine('Priority', spec.priority),
    optionalLine('Priority Class Name', spec.priorityClassName),
    optionalLine('Runtime Class Name', spec.runtimeClassName),
    optionalLine('Service Account', spec.serviceAccountName),
    `Node:\t${spec.nodeName ? `${spec.nodeName}/${status.hostIP ?? ''}` : none}`,
    optionalLine('Start Time', timeText(status.startTime)),
    labelLines(metadata),
    deletionTimestamp
      ? [
          `Status:\tTerminating (lasts ${formatAge(context.clock.nowMs() - Date.parse(deletionTimestamp))})`,
          `Termination Grace Period:\t${deletionGracePeriodSeconds ?? 0}s`,
        ]
      : `Status:\t${status.phase}`,
    optionalLine('Reason', status.reason),
    optionalLine('Message', status.message),
    seccompLines(spec.securityContext?.seccompProfile),
    `IP:\t${status.podIP ?? ''}`,
    section(
      'IPs',
      (status.podIPs ?? []).map(({ ip }) => `IP:\t${ip}`),
      none,
    ),
    controllerLine(metadata),
    optionalLine('NominatedNodeName', status.nominatedNodeName),
    containerSections(spec, status, metadata),
    readinessGateRows.length > 0 && section('Readiness Gates', ['Type\tStatus', readinessGateRows]),
    conditionRows.length > 0 && section('Conditions', ['Type\tStatus', conditionRows]),
    volumeSection(spec),
    optionalLine('QoS Class', status.qosClass),
    placementLines(spec),
    spreadLines(spec),
  ];
}

export function templateLines({ metadata, spec = emptySpec }: PodTemplateSpec = {}): Lines {
  // kubectl indents the names in a template by one space, and their details by two.
  const containerAndVolumeLines = flattenLines([containerSections(spec, {}), volumeSection(spec)]).map(
    (line) => line.replace(/^ (?= \S)|^ {2}/, ''),
  );
  return section('Pod Template', [
    listLines('Labels', formatPairs(metadata?.labels)),
    metadata?.annotations && listLines('Annotations', formatPairs(metadata.annotations, ': ')),
    optionalLine('Service Account', spec.serviceAccountName),
    containerAndVolumeLines,
    spreadLines(spec),
    optionalLine('Priority Class Name', spec.priorityClassName),
    placementLines(spec),
  ]);
}

function containerSections(spec: PodSpec, status: PodStatus, pod?: Pod['metadata']): Lines {
  const groups = [
    ['Init Containers', spec.initContainers, status.initContainerStatuses],
    ['Containers', spec.containers, status.containerStatuses],
    ['Ephemeral Containers', spec.ephemeralContainers, status.ephemeralContainerStatuses],
  ] as const;
  return groups.map(([title, containers = [], statuses = []]) =>
    section(
      title,
      containers.map((container) =>
        containerLines(
          container,
          statuses.find(({ name }) => name === container.name),
          pod,
        ),
      ),
    ),
  );
}

function placementLines({ nodeSelector, tolerations = [] }: PodSpec): Lines {
  return [
    listLines('Node-Selectors', formatPairs(nodeSelector)),
    listLines('Tolerations', tolerations.map(tolerationText).sort()),
  ];
}

function spreadLines({ topologySpreadConstraints = [] }: PodSpec): Lines {
  const constraintTexts = topologySpreadConstraints.map(
    ({ topologyKey, whenUnsatisfiable, maxSkew, labelSelector }) =>
      `${topologyKey}:${whenUnsatisfiable} when max skew ${maxSkew} is exceeded${labelSelector ? ` for selector ${selectorText(labelSelector)}` : ''}`,
  );
  return constraintTexts.length === 0 ? [] : listLines('Topology Spread Constraints', constraintTexts);
}

function tolerationText({ key = '', value, effect, operator, tolerationSeconds }: Toleration): string {
  const taint = `${key}${value ? `=${value}` : ''}${effect ? `:${effect}` : ''}`;
  return flattenLines([
    taint,
    operator === 'Exists' && 'op=Exists',
    tolerationSeconds !== undefined && `for ${tolerationSeconds}s`,
  ]).join(' ');
}

function volumeSection({ volumes = [] }: PodSpec): Lines {
  return section(
    'Volumes',
    volumes.map(({ name, ...source }) => section(name, volumeLines(source))),
    none,
  );
}

function volumeLines(source: Omit<Volume, 'name'>): Lines {
  const { configMap, secret, emptyDir, persistentVolumeClaim: claim, projected } = source;
  if (configMap)
    return [
      'Type:\tConfigMap (a volume populated by a ConfigMap)',
      `Name:\t${configMap.name}`,
      `Optional:\t${configMap.optional ?? false}`,
    ];
  if (secret)
    return [
      'Type:\tSecret (a volume populated by a Secret)',
      `SecretName:\t${secret.secretName}`,
      `Optional:\t${secret.optional ?? false}`,
    ];
  if (emptyDir)
    return [
      "Type:\tEmptyDir (a temporary directory that shares a pod's lifetime)",
      `Medium:\t${emptyDir.medium ?? ''}`,
      `SizeLimit:\t${emptyDir.sizeLimit ?? '<unset>'}`,
    ];
  if (claim)
    return [
      'Type:\tPersistentVolumeClaim (a reference to a PersistentVolumeClaim in the same namespace)',
      `ClaimName:\t${claim.claimName}`,
      `ReadOnly:\t${claim.readOnly ?? false}`,
    ];
  if (projected)
    return [
      'Type:\tProjected (a volume that contains injected data from multiple sources)',
      projected.sources?.map(projectionLines),
    ];
  return sourceLines(source);
}

function projectionLines({ serviceAccountToken, configMap, secret, downwardAPI }: VolumeProjection): Lines {
  const objectReference = configMap ?? secret;
  return [
    optionalLine('TokenExpirationSeconds', serviceAccountToken?.expirationSeconds),
    optionalLine('ConfigMapName', configMap?.name),
    optionalLine('SecretName', secret?.name),
    objectReference && `Optional:\t${objectReference.optional ?? false}`,
    downwardAPI && 'DownwardAPI:\ttrue',
  ];
}
