// Writes the list of an incident's problems that are still open.

import type { StepKind } from '@kubelab/telemetry';
import { type Assessment, isUnconfirmed } from '../inference/assessment.js';
import type { ClusterModel } from '../model/cluster-model.js';
import type { Condition, ConditionType } from '../model/conditions.js';
import type { Event } from '../model/events.js';
import { Multimap } from '../model/multimap.js';
import { isComponentKind, nameOf } from '../model/names.js';
import { type PresentState, presentStateOf } from '../model/present.js';
import { forever } from '../model/spans.js';
import { listText, servicesText } from './phrases.js';

const podTexts: Readonly<Partial<Record<StepKind, (name: string) => string>>> = {
  'pod.evicted': (name) => `pod ${name} has no replacement yet`,
  'pod.unschedulable': (name) => `the new pod ${name} fits on no node`,
  'pod.created': (name) => `the new pod ${name} is not ready`,
  'pod.bound': (name) => `the new pod ${name} is not ready`,
};

const conditionTexts: Readonly<Record<ConditionType, (name: string, onset: Event) => string>> = {
  faultActive: (name) => `fault ${name} is active`,
  paused: (name) => `${name} is paused`,
  down: (name) => `${name} is down`,
  unresponsive: (name) => `${name} is not responding`,
  nodeNotReady: (name) => `${name} is NotReady`,
  deposed: (name) => `${name} has no leader`,
  withoutEtcd: (name) => `${name} cannot write to etcd`,
  noInstance: (name) => `no ${name} is running`,
  disconnected: (name, { instance }) => `${instance} cannot reach any ${nameOf(name)}`,
  leaderUnknown: (name, { kind }) =>
    kind === 'raft.elected' ? `the new leader ${name} has not committed anything` : `${name} has no leader`,
  noLeader: () => 'etcd has no leader',
  noQuorum: () => 'etcd has no quorum',
  leaseVacant: (name) => `nobody holds the Lease ${name}`,
  stalled: (name, { wording }) => wording?.title ?? `${name} is stalled`,
  nodeUndetected: (name) => `${name} still counts as Ready`,
  nodeCutOff: (name) => `${name} still counts as Ready`,
  evictionPending: (name) => `${name} is lost, and its pods are not being evicted`,
  podUnavailable: (name, { kind }) => podTexts[kind]?.(name) ?? `pod ${name} is not ready`,
  appFailing: (name, { wording }) => wording?.title ?? `${name} does not work`,
};

export const conditionText = ({ type, name, onset }: Condition): string => conditionTexts[type](name, onset);

const stateTexts: Readonly<Record<PresentState, string>> = {
  down: 'is down',
  stopped: 'is down',
  starting: 'is starting',
  disconnected: 'is unreachable',
  frozen: 'is not responding',
  unresponsive: 'is not responding',
};

export function openProblemsOf(
  { progress: { open }, services, state, totalFailures, throttling }: Assessment,
  model: ClusterModel,
): string[] {
  const clientsByServer = Multimap.of(open, ({ type, name }) =>
    type === 'disconnected' ? [nameOf(name)] : [],
  );
  const isRunning = (name: string) => !['down', 'stopped'].includes(presentStateOf(name, model) ?? 'down');
  const describe = (condition: Condition): string => {
    const { type, name } = condition;
    if (type === 'down' || type === 'unresponsive')
      return `${name} ${stateTexts[presentStateOf(name, model) ?? type]}`;
    if (type === 'disconnected') {
      const clients = clientsByServer.list(nameOf(name)).map(({ onset }) => onset.instance);
      return `${listText(clients)} cannot reach any ${nameOf(name)}`;
    }
    if (
      type === 'noInstance' &&
      model.evidence.components.some((other) => isComponentKind(other, name) && isRunning(other))
    )
      return `no ${name} is available`;
    if (type === 'appFailing' && state !== 'ongoing' && isUnconfirmed(name, services))
      return `the recovery of ${servicesText([nameOf(name)])} is not confirmed`;
    return conditionText(condition);
  };
  const leaseWaits = totalFailures
    .filter(({ componentKind, toMs }) => toMs === forever && !open.some(({ name }) => name === componentKind))
    .map(({ componentKind }) => `no ${componentKind} has taken the Lease yet`);
  const limits =
    throttling?.toMs === forever ? throttling.components.map((name) => `${name} is throttled`) : [];
  return [...new Set([...open.map(describe), ...leaseWaits, ...limits])];
}
