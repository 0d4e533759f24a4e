// The output of `kubectl describe` for Deployments, ReplicaSets, ReplicationControllers, DaemonSets,
// StatefulSets and PodDisruptionBudgets.

import {
  type DaemonSet,
  type Deployment,
  type KindInfo,
  type KubeObject,
  type ObjectMeta,
  type Pod,
  type PodDisruptionBudget,
  podKind,
  type ReplicaSet,
  type ReplicationController,
  replicaSetKind,
  type StatefulSet,
} from '@kubelab/api';
import type { Session } from '../session.js';
import {
  controllerLine,
  formatPairs,
  type Lines,
  labelLines,
  listLines,
  nameLines,
  none,
  optionalLine,
  section,
  selectorText,
  table,
  timeText,
} from './layout.js';
import { templateLines } from './pod.js';
import { listRelated } from './related.js';

const revisionOf = ({ annotations }: ObjectMeta) => annotations?.['deployment.kubernetes.io/revision'];

async function listOwned<T extends KubeObject>(
  session: Session,
  kind: KindInfo,
  { namespace, uid }: ObjectMeta,
): Promise<T[]> {
  const objects = await listRelated<T>(session, kind, { namespace });
  return objects.filter(({ metadata }) => metadata.ownerReferences?.some((owner) => owner.uid === uid));
}

function conditionLines(
  conditions: readonly { type?: string; status?: string; reason?: string }[] = [],
): Lines {
  return section(
    'Conditions',
    table(
      ['Type', 'Status', 'Reason'],
      conditions.map(({ type, status, reason }) => [`${type} `, status, reason]),
    ),
  );
}

export async function describeDeployment(
  { metadata, spec, status = {} }: Deployment,
  session: Session,
): Promise<Lines> {
  const {
    updatedReplicas: updated,
    replicas: total,
    availableReplicas: available,
    unavailableReplicas: unavailable,
  } = status;
  const counts = Object.entries({ desired: spec?.replicas, updated, total, available, unavailable });
  const rollingUpdate = spec?.strategy?.rollingUpdate;
  const replicaSets = await listOwned<ReplicaSet>(session, replicaSetKind, metadata);
  const isNew = (set: ReplicaSet) => revisionOf(set.metadata) === revisionOf(metadata);
  const formatReplicaSets = (listedSets: readonly ReplicaSet[]) =>
    listedSets
      .map(
        (set) => `${set.metadata.name} (${set.status?.replicas ?? 0}/${set.spec?.replicas} replicas created)`,
      )
      .join(', ') || none;
  return [
    nameLines(metadata),
    `CreationTimestamp:\t${timeText(metadata.creationTimestamp)}`,
    labelLines(metadata),
    `Selector:\t${selectorText(spec?.selector)}`,
    `Replicas:\t${counts.map(([name, count = 0]) => `${count} ${name}`).join(' | ')}`,
    `StrategyType:\t${spec?.strategy?.type}`,
    `MinReadySeconds:\t${spec?.minReadySeconds ?? 0}`,
    rollingUpdate &&
      `RollingUpdateStrategy:\t${rollingUpdate.maxUnavailable} max unavailable, ${rollingUpdate.maxSurge} max surge`,
    templateLines(spec?.template),
    conditionLines(status.conditions),
    replicaSets.length > 0 && [
      `OldReplicaSets:\t${formatReplicaSets(replicaSets.filter((set) => !isNew(set)))}`,
      `NewReplicaSet:\t${formatReplicaSets(replicaSets.filter(isNew))}`,
    ],
  ];
}

export async function describeReplicaSet(
  { metadata, spec, status }: ReplicaSet,
  session: Session,
): Promise<Lines> {
  return [
    nameLines(metadata),
    `Selector:\t${selectorText(spec?.selector)}`,
    labelLines(metadata),
    controllerLine(metadata),
    `Replicas:\t${status?.replicas ?? 0} current / ${spec?.replicas} desired`,
    await podsLine(session, metadata),
    templateLines(spec?.template),
    conditionLines(status?.conditions),
  ];
}

export function describeReplicationController(
  { metadata, spec, status }: ReplicationController,
  session: Session,
): Promise<Lines> {
  const replicaSetFields = { metadata, spec: { ...spec, selector: { matchLabels: spec?.selector } }, status };
  return describeReplicaSet({ apiVersion: 'apps/v1', kind: 'ReplicaSet', ...replicaSetFields }, session);
}

async function podsLine(session: Session, owner: ObjectMeta): Promise<string> {
  const pods = await listOwned<Pod>(session, podKind, owner);
  const countInPhase = (phase: string) => pods.filter((pod) => pod.status?.phase === phase).length;
  return `Pods Status:\t${countInPhase('Running')} Running / ${countInPhase('Pending')} Waiting / ${countInPhase('Succeeded')} Succeeded / ${countInPhase('Failed')} Failed`;
}

export async function describeDaemonSet(
  { metadata, spec, status }: DaemonSet,
  session: Session,
): Promise<Lines> {
  return [
    nameLines(metadata),
    `Selector:\t${selectorText(spec?.selector)}`,
    `Node-Selector:\t${formatPairs(spec?.template.spec?.nodeSelector).join(',') || none}`,
    labelLines(metadata),
    `Desired Number of Nodes Scheduled: ${status?.desiredNumberScheduled ?? 0}`,
    `Current Number of Nodes Scheduled: ${status?.currentNumberScheduled ?? 0}`,
    `Number of Nodes Scheduled with Up-to-date Pods: ${status?.updatedNumberScheduled ?? 0}`,
    `Number of Nodes Scheduled with Available Pods: ${status?.numberAvailable ?? 0}`,
    `Number of Nodes Misscheduled: ${status?.numberMisscheduled ?? 0}`,
    await podsLine(session, metadata),
    templateLines(spec?.template),
  ];
}

export async function describeStatefulSet(
  { metadata, spec, status }: StatefulSet,
  session: Session,
): Promise<Lines> {
  const claimLines = (spec?.volumeClaimTemplates ?? []).map((claim) => [
    `Name:\t${claim.metadata?.name}`,
    `StorageClass:\t${claim.spec?.storageClassName ?? ''}`,
    listLines('Labels', formatPairs(claim.metadata?.labels)),
    listLines('Annotations', formatPairs(claim.metadata?.annotations)),
    `Capacity:\t${claim.spec?.resources?.requests?.storage ?? '<default>'}`,
    `Access Modes:\t[${claim.spec?.accessModes?.join(' ') ?? ''}]`,
  ]);
  return [
    nameLines(metadata),
    `CreationTimestamp:\t${timeText(metadata.creationTimestamp)}`,
    `Selector:\t${selectorText(spec?.selector)}`,
    labelLines(metadata),
    `Replicas:\t${spec?.replicas} desired | ${status?.replicas ?? 0} total`,
    `Update Strategy:\t${spec?.updateStrategy?.type}`,
    optionalLine('  Partition', spec?.updateStrategy?.rollingUpdate?.partition),
    await podsLine(session, metadata),
    templateLines(spec?.template),
    section('Volume Claims', claimLines, none),
  ];
}

export function describeDisruptionBudget({ metadata, spec, status }: PodDisruptionBudget): Lines {
  const counts = {
    'Allowed disruptions': status?.disruptionsAllowed,
    Current: status?.currentHealthy,
    Desired: status?.desiredHealthy,
    Total: status?.expectedPods,
  };
  return [
    nameLines(metadata),
    optionalLine('Min available', spec?.minAvailable),
    optionalLine('Max unavailable', spec?.maxUnavailable),
    `Selector:\t${spec?.selector ? selectorText(spec.selector) : '<unset>'}`,
    section(
      'Status',
      Object.entries(counts).map(([title, count = 0]) => `  ${title}:\t${count}`),
    ),
  ];
}
