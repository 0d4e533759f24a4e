// Writes the explanatory notes of an incident report.

import { formatTimeSpan } from '@kubelab/history/incident-text';
import type { Assessment } from '../inference/assessment.js';
import { missingKindOf } from '../inference/delays.js';
import type { IncidentGraph } from '../inference/graph.js';
import type { ClusterModel } from '../model/cluster-model.js';
import { type Event, is, mayBeDatedLate } from '../model/events.js';
import { Multimap } from '../model/multimap.js';
import { isComponentKind, nameOf } from '../model/names.js';
import { covers, forever, overlap } from '../model/spans.js';
import { lateReportMs, longestTimeoutMs, reactionMs, simultaneousMs } from '../model/tolerances.js';
import { listText, servicesText } from './phrases.js';

const sentencesMax = 5;

/**
 * Returns notes about factors that affected the recovery time, such as a lost quorum, a split vote or a CPU
 * shortage.
 */
export function notesOf(
  assessment: Assessment,
  model: ClusterModel,
  recoveredAtMs: number | undefined,
): string[] {
  const { graph, delays } = assessment;
  const { startMs, lastMs } = graph;
  const notes = graph
    .events('service.switched')
    .map(
      ({ name, pods = [], timeMs }) =>
        `${servicesText([name])} switched to ${listText(pods.map(nameOf))} after ${formatTimeSpan(timeMs - startMs)}.`,
    );
  const { writes, byServer } = assessment.api;
  const stalledServer = byServer.find(({ toMs }) => toMs > (recoveredAtMs ?? forever) + reactionMs)?.server;
  if (writes.length === 0 && stalledServer !== undefined)
    notes.push(`The components recovered by leaving ${stalledServer}, whose stall continued.`);
  const quorumLoss = graph.conditionsOf('noQuorum')[0];
  if (quorumLoss !== undefined && !graph.has('cluster.ended')) {
    const bound = graph.losses().some(mayBeDatedLate) ? 'at least ' : '';
    notes.push(
      quorumLoss.closedBy === undefined
        ? 'etcd cannot regain its quorum until a member comes back.'
        : `etcd had no quorum for ${bound}${formatTimeSpan(quorumLoss.toMs - quorumLoss.fromMs)}.`,
    );
  }
  notes.push(...reconnectionNotes(assessment), ...uncertaintyNotes(graph));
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
  notes.push(
    ...splitVoteNotes(graph),
    ...lateRecoveryNotes(graph, recoveredAtMs),
    ...earlierFailureNotes(graph, model),
  );
  const period = { fromMs: startMs, toMs: recoveredAtMs ?? Math.min(lastMs, startMs + longestTimeoutMs) };
  if (!graph.has('machine.overloaded') && model.cpuShortages.some((shortage) => overlap(shortage, period))) {
    notes.push(
      `The machine was ${delays.length > 0 ? 'also ' : ''}short of CPU time, which slows every step.`,
    );
  }
  return notes.slice(0, sentencesMax);
}

/** Explains why API writes resumed later than etcd's, with which the main chain ends. */
function reconnectionNotes({ graph, api, servedMs, outcomes }: Assessment): string[] {
  const commit = outcomes.find((event) => is(event, 'raft.committed'));
  if (commit === undefined || servedMs === undefined || servedMs - commit.timeMs < simultaneousMs) return [];
  if (!api.writes.some((stall) => covers(stall, commit.timeMs) && stall.toMs === servedMs)) return [];
  return [
    `etcd accepted writes after ${formatTimeSpan(commit.timeMs - graph.startMs)}, and the apiservers needed another ${formatTimeSpan(servedMs - commit.timeMs)} to complete one.`,
  ];
}

/** Says which ends of the incident history-0 did not observe. */
function uncertaintyNotes({ root, links }: IncidentGraph): string[] {
  const isStartUncertain =
    is(root, 'component.ended', 'component.silent', 'machine.ended', 'machine.silent') &&
    mayBeDatedLate(root);
  const isEndUncertain = [...links.keys()].some(
    (event) => is(event, 'component.ready', 'condition.cleared') && event.inferred,
  );
  return [
    isStartUncertain && 'history-0 did not observe the failure, which may have begun earlier.',
    isEndUncertain &&
      'A check of the running cluster found a repair that was not recorded, and may have been earlier.',
  ].filter((text) => text !== false);
}

/** Names the failures of other incidents without which a quorum or a last instance would have remained. */
function earlierFailureNotes(graph: IncidentGraph, { failures }: ClusterModel): string[] {
  const names = graph
    .conditionsOf('noQuorum', 'noInstance')
    .flatMap((loss) =>
      failures.filter(
        (failure) => isComponentKind(failure.component, missingKindOf(loss)) && covers(failure, loss.fromMs),
      ),
    )
    .flatMap(({ component }) => (graph.components().includes(component) ? [] : component));
  return names.length === 0
    ? []
    : [`${listText([...new Set(names)])} had already failed in another incident.`];
}

/** Returns a note if the last failed component became ready long after clients were served again. */
function lateRecoveryNotes(graph: IncidentGraph, recoveredAtMs = forever): string[] {
  const returns = graph.conditionsOf('down').filter(({ closedBy }) => closedBy?.kind === 'component.ready');
  const last = returns.sort((a, b) => a.toMs - b.toMs).at(-1);
  if (last === undefined || last.toMs <= recoveredAtMs + lateReportMs) return [];
  return [`${last.name} was ready again after ${formatTimeSpan(last.toMs - graph.startMs)}.`];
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
      'cluster.paused',
      'component.failed',
      'component.restarted',
      'machine.overloaded',
    )
  )
    return undefined;
  let repair: Event | undefined;
  let event = graph.conditionsOf('noQuorum', 'noInstance').at(-1)?.closedBy ?? progress.recovery;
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
