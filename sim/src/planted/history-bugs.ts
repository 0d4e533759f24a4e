import type { PlantedBug } from './bugs.js';

/** Bugs in the incident reports of services/history. `breaks` names a check in incidents/checks.ts. */
export const historyBugs = {
  recoveryAtRepair: {
    effect: 'the time of the repair is reported as the recovery, even if requests still failed',
    breaks: 'recoveryTime',
    edits: [
      {
        file: 'incidents/report/incident.js',
        find: '(servedMs ?? (state',
        replace: '(progress.repair?.timeMs ?? (state',
      },
    ],
  },
  faultsShareStory: {
    effect: 'faults within 30 s are reported as one incident',
    breaks: 'oneIncident',
    edits: [
      {
        file: 'incidents/inference/roots.js',
        find: 'return apartMs < simultaneousMs',
        replace: 'return apartMs < 30000',
      },
    ],
  },
  outageBeginsLate: {
    effect: 'an outage is reported to begin 1 s late',
    breaks: 'writeOutages',
    edits: [
      {
        file: 'incidents/model/api-outages.js',
        find: 'return { ...outage, fromMs, isStartUnknown',
        replace: 'return { ...outage, fromMs: Math.min(outage.toMs, fromMs + 1000), isStartUnknown',
      },
    ],
  },
  pieceDropped: {
    effect: 'the end of each attributed outage belongs to no incident, and is not listed as unexplained',
    breaks: 'attribution',
    edits: [
      {
        file: 'incidents/inference/attribution.js',
        find: '?.fromMs ?? outage.toMs',
        replace: '?.fromMs ?? Math.max(start.fromMs, outage.toMs - 100)',
      },
    ],
  },
  majorityOfAll: {
    effect: 'one missing etcd member is reported as a lost quorum',
    breaks: 'trueSteps',
    edits: [{ file: 'incidents/model/quorum.js', find: 'Math.ceil(members.length / 2)', replace: '1' }],
  },
  failuresAsSuccesses: {
    effect: 'a timeline shows an outage as up',
    breaks: 'noFalseHealth',
    edits: [
      {
        file: 'incidents/availability/states.js',
        find: "return { state: 'down',",
        replace: "return { state: 'up',",
      },
    ],
  },
  periodsForConnections: {
    effect: 'the number of seconds with failures is reported as the number of failed connections',
    breaks: 'failedConnections',
    edits: [{ file: 'incidents/inference/service-impact.js', find: 'sum + failed', replace: 'sum + 1' }],
  },
} as const satisfies Readonly<Record<string, PlantedBug>>;

export type HistoryBug = keyof typeof historyBugs;

export function isHistoryBug(name: string): name is HistoryBug {
  return Object.hasOwn(historyBugs, name);
}
