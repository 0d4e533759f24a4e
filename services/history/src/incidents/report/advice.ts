// Writes the open problems, suggested commands and explanatory notes of an incident report.

import { formatTimeSpan } from '@kubelab/history/incident-text';
import type { StepKind } from '@kubelab/telemetry';
import type { Assessment } from '../inference/assessment.js';
import type { IncidentGraph } from '../inference/graph.js';
import type { ClusterModel } from '../model/cluster-model.js';
import type { Condition, ConditionType } from '../model/conditions.js';
import { type Event, is, sortByTime } from '../model/events.js';
import { Multimap } from '../model/multimap.js';
import { isComponentKind, machineNameOf, nameOf } from '../model/names.js';
import { covers, forever, overlap } from '../model/spans.js';
import { detectionMs, lateReportMs, longestTimeoutMs } from '../model/tolerances.js';
import { listText, servicesText } from './phrases.js';

const sentencesMax = 5;

const podTexts: Readonly<Partial<Record<StepKind, (name: string) => string>>> = {
  'pod.evicted': (name) => `pod ${name} has no replacement yet`,
  'pod.unschedulable': (name) => `the new pod ${name} fits on no node`,
  'pod.created': (name) => `the new pod ${name} is not ready`,
  'pod.bound': (name) => `the new pod ${name} is not ready`,
};

const conditionTexts: Readonly<Record<ConditionType, (name: string, openedBy: Event) => string>> = {
  faultActive: (name) => `fault ${name} is active`,
  paused: (name) => `${name} is paused`,
  down: (name) => `${name} is down`,
  unresponsive: (name) => `${name} is not responding`,
  nodeNotReady: (name) => `${name} is NotReady`,
  deposed: (name) => `${name} has no leader`,
  noInstance: (name) => `no ${name} is running`,
  disconnected: (name, { instance }) => `${instance} cannot reach any ${nameOf(name)}`,
  leaderUnknown: (name, { kind }) =>
    kind === 'raft.elected' ? `the new leader ${name} has not committed anything` : `${name} has no leader`,
  noLeader: () => 'etcd has no leader',
  noQuorum: () => 'etcd has no quorum',
  leaseVacant: (name) => `nobody holds the Lease ${name}`,
  nodeUndetected: (name) => `${name} still counts as Ready`,
  nodeCutOff: (name) => `${name} still counts as Ready`,
  evictionPending: (name) => `${name} is lost, and its pods are not being evicted`,
  podUnavailable: (name, { kind }) => podTexts[kind]?.(name) ?? `pod ${name} is not ready`,
  appFailing: (name, { wording }) => wording?.title ?? `${name} does not work`,
};

export const conditionText = ({ type, name, openedBy }: Condition): string =>
  conditionTexts[type](name, openedBy);

/** Returns advice for fixing the incident's unresolved problems (open conditions). */
export function remediesOf(
  { graph, isStale, progress: { open } }: Assessment,
  { evidence }: ClusterModel,
): string[] {
  const namesOf = (conditionType: ConditionType) =>
    open.filter(({ type }) => type === conditionType).map(({ name }) => name);
  const isStarting = ({ name, openedBy }: Condition) =>
    [...graph.links.keys()].some(
      (event) => is(event, 'component.started') && event.name === name && event.timeMs > openedBy.timeMs,
    );
  // If a component reported why it cannot run, show its suggested fix instead of advising a restart.
  const diagnosedFailures = graph.conditions.filter(
    ({ type, openedBy, closedBy }) => type === 'down' && !closedBy && openedBy.wording?.remedy !== undefined,
  );
  // Never advise starting history-0: this code runs in it.
  const downComponents = open
    .filter(
      (condition) =>
        condition.type === 'down' && !isStarting(condition) && !isComponentKind(condition.name, 'history'),
    )
    .map(({ name }) => name)
    .filter((name) => !diagnosedFailures.some((condition) => condition.name === name));
  const remedies = open.flatMap(({ type, name, openedBy }) => {
    if (type === 'down') return [];
    if (openedBy.wording?.remedy !== undefined) return openedBy.wording.remedy;
    if (type === 'paused') return `To resume ${name}, run: kubelab resume ${name}`;
    if (type === 'faultActive') return `To heal the fault, run: kubelab chaos heal ${name}`;
    if (type === 'unresponsive' && !namesOf('paused').includes(name) && !graph.has('fault.injected')) {
      return 'To see what is paused or disconnected, run: kubelab status';
    }
    const isOverdue = is(openedBy, 'pod.bound') && evidence.nowMs - openedBy.timeMs > detectionMs;
    if (!isOverdue && !is(openedBy, 'pod.unschedulable')) return [];
    return [
      `To see what the new pod is waiting for, run: kubelab why ${name}`,
      ...(isOverdue ? namesOf('nodeNotReady') : []).map(
        (node) =>
          `If it is waiting for a volume and ${node} is off for good, run: kubectl taint node ${node} node.kubernetes.io/out-of-service=nodeshutdown:NoExecute`,
      ),
    ];
  });
  if (!isStale && downComponents.length > 0 && namesOf('faultActive').length === 0)
    remedies.unshift(...suggestStartCommands(graph, downComponents, evidence.isCompose));
  // Each command ends its own line, so that it can be copied.
  remedies.unshift(
    ...diagnosedFailures.flatMap(({ openedBy }) => openedBy.wording?.remedy?.split('. ') ?? []),
  );
  if (isStale) remedies.unshift('history-0 needs disk space. To see the current state, run: kubelab status');
  return [...new Set(remedies)].slice(0, sentencesMax);
}

function suggestStartCommands(
  graph: IncidentGraph,
  downComponents: readonly string[],
  isCompose: boolean,
): string[] {
  const targetNames = [
    ...new Set(downComponents.map((name) => (graph.has('machine.ended') && machineNameOf(name)) || name)),
  ];
  const isWholeNode =
    graph.has('machine.ended', 'cluster.ended') ||
    graph.events('command.given').some(({ includesPods }) => includesPods);
  const commands = targetNames
    .filter((name) => !(isWholeNode && isComponentKind(name, 'kube-proxy')) || targetNames.length === 1)
    .map(
      (name) =>
        `kubelab start ${name}${isWholeNode && isComponentKind(name, 'kubelet') ? ' --whole-node' : ''}`,
    );
  const usesDocker = isCompose && !graph.has('command.given');
  const commandLine = usesDocker ? `docker compose start ${targetNames.join(' ')}` : commands.join('; ');
  const advice = `To bring ${listText(targetNames)} back, run: ${commandLine}`;
  // Docker cannot start a container whose machine has been recreated.
  const mayFail = usesDocker && downComponents.some((name) => machineNameOf(name) !== undefined);
  return mayFail ? [advice, 'If that does not help, run: kubelab status'] : [advice];
}

/**
 * Returns notes about factors that affected the recovery time, such as a lost quorum, a split vote or a CPU
 * shortage.
 */
export function notesOf(
  assessment: Assessment,
  { cpuShortages }: ClusterModel,
  recoveredAtMs: number | undefined,
): string[] {
  const { graph, services } = assessment;
  const { startMs, lastMs } = graph;
  const notes = services
    .flatMap(({ switchover }) => switchover ?? [])
    .map(
      ({ name, pods = [], timeMs }) =>
        `${servicesText([name])} switched to ${listText(pods.map(nameOf))} after ${formatTimeSpan(timeMs - startMs)}.`,
    );
  const quorumLoss = graph.conditions.find(({ type }) => type === 'noQuorum');
  if (quorumLoss !== undefined && !graph.has('cluster.ended')) {
    notes.push(
      quorumLoss.closedBy === undefined
        ? 'etcd cannot regain its quorum until a member comes back.'
        : `etcd had no quorum for ${formatTimeSpan(quorumLoss.closedBy.timeMs - quorumLoss.openedBy.timeMs)}.`,
    );
  }
  const repair = findManualRepair(assessment);
  if (
    repair !== undefined &&
    repair.timeMs - startMs > lateReportMs &&
    repair.timeMs <= (recoveredAtMs ?? 0)
  ) {
    const targetNames = listText(repair.targets.length > 0 ? repair.targets : [repair.instance]);
    notes.push(
      `The recovery had to wait ${formatTimeSpan(repair.timeMs - startMs)} for ${targetNames} to be brought back.`,
    );
  }
  notes.push(...splitVoteNotes(graph), ...lateRecoveryNotes(graph, recoveredAtMs));
  const period = { fromMs: startMs, toMs: recoveredAtMs ?? Math.min(lastMs, startMs + longestTimeoutMs) };
  if (!graph.has('machine.overloaded') && cpuShortages.some((shortage) => overlap(shortage, period))) {
    notes.push('The machine was short of CPU time, which slows every step.');
  }
  return notes.slice(0, sentencesMax);
}

/** Returns a note if the last failed component became ready long after clients were served again. */
function lateRecoveryNotes({ conditions, startMs }: IncidentGraph, recoveredAtMs = forever): string[] {
  const readyEvents = conditions.flatMap(({ type, closedBy }) =>
    type === 'down' && closedBy !== undefined && is(closedBy, 'component.ready') ? closedBy : [],
  );
  return sortByTime(readyEvents)
    .slice(-1)
    .filter(({ timeMs }) => timeMs > recoveredAtMs + lateReportMs)
    .map(({ name, timeMs }) => `${name} was ready again after ${formatTimeSpan(timeMs - startMs)}.`);
}

/**
 * Returns a note for each Raft term that had several candidates and no winner, once a later term has a
 * leader.
 */
function splitVoteNotes(graph: IncidentGraph): string[] {
  const termOf = ({ name }: Event) => Number.parseInt(name, 10);
  const wonTerms = graph.events('raft.elected').map(termOf);
  return [...Multimap.of(graph.events('raft.campaign'), (event) => [termOf(event)])]
    .filter(
      ([term, campaigns]) =>
        campaigns.length > 1 && !wonTerms.includes(term) && wonTerms.some((later) => later > term),
    )
    .map(
      ([term, campaigns]) =>
        `Split vote in term ${term}: ${listText(campaigns.map(({ instance }) => instance))} voted for themselves.`,
    );
}

/** Returns the start or resumption that the recovery depended on, unless kubelab did it automatically. */
function findManualRepair({ graph, progress, api }: Assessment): Event | undefined {
  if (
    graph.has(
      'fault.injected',
      'cluster.ended',
      'component.failed',
      'component.restarted',
      'machine.overloaded',
    )
  )
    return undefined;
  const blockingCondition = graph.conditions.findLast(
    ({ type }) => type === 'noQuorum' || type === 'noInstance',
  );
  let repair: Event | undefined;
  let event = blockingCondition?.closedBy ?? progress.recovery;
  // The member that restores the quorum may belong to another incident.
  const member = event?.kind === 'raft.majorityBack' ? event.causes[1] : undefined;
  if (event !== undefined && member !== undefined && graph.root.subject !== 'command/restore') {
    const quorumRestored = { ...event, targets: [nameOf(member.subject)] };
    return api.writes.some((stall) => covers(stall, quorumRestored.timeMs)) ? quorumRestored : undefined;
  }
  for (; event !== undefined; event = graph.links.get(event)?.[0]?.cause) {
    if (is(event, 'command.mended')) return event.name === 'restore' ? undefined : event;
    if (is(event, 'command.given')) return undefined;
    if (is(event, 'component.started', 'component.answering')) repair ??= event;
  }
  return repair;
}
