import {
  type Deployment,
  type KindInfo,
  type KubeObject,
  type ObjectMeta,
  type Pod,
  podKind,
  type ReplicaSet,
  replicaSetKind,
} from '@kubelab/api';
import type { Session } from '../session.js';
import {
  controllerLine,
  type Lines,
  labelLines,
  nameLines,
  none,
  section,
  selectorText,
  table,
  timeText,
} from './layout.js';
import { templateLines } from './pod.js';
import { related } from './related.js';

const revisionOf = ({ annotations }: ObjectMeta) => annotations?.['deployment.kubernetes.io/revision'];

async function owned<T extends KubeObject>(
  session: Session,
  kind: KindInfo,
  { namespace, uid }: ObjectMeta,
): Promise<T[]> {
  const all = await related<T>(session, kind, { namespace });
  return all.filter(({ metadata }) => metadata.ownerReferences?.some((owner) => owner.uid === uid));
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
  const rolling = spec?.strategy?.rollingUpdate;
  const sets = await owned<ReplicaSet>(session, replicaSetKind, metadata);
  const isNew = (set: ReplicaSet) => revisionOf(set.metadata) === revisionOf(metadata);
  const setsText = (chosen: readonly ReplicaSet[]) =>
    chosen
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
    rolling &&
      `RollingUpdateStrategy:\t${rolling.maxUnavailable} max unavailable, ${rolling.maxSurge} max surge`,
    templateLines(spec?.template),
    conditionLines(status.conditions),
    sets.length > 0 && [
      `OldReplicaSets:\t${setsText(sets.filter((set) => !isNew(set)))}`,
      `NewReplicaSet:\t${setsText(sets.filter(isNew))}`,
    ],
  ];
}

export async function describeReplicaSet(
  { metadata, spec, status }: ReplicaSet,
  session: Session,
): Promise<Lines> {
  const pods = await owned<Pod>(session, podKind, metadata);
  const count = (phase: string) => pods.filter((pod) => pod.status?.phase === phase).length;
  return [
    nameLines(metadata),
    `Selector:\t${selectorText(spec?.selector)}`,
    labelLines(metadata),
    controllerLine(metadata),
    `Replicas:\t${status?.replicas ?? 0} current / ${spec?.replicas} desired`,
    `Pods Status:\t${count('Running')} Running / ${count('Pending')} Waiting / ${count('Succeeded')} Succeeded / ${count('Failed')} Failed`,
    templateLines(spec?.template),
    conditionLines(status?.conditions),
  ];
}
