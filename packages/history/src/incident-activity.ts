// Turns incidents into the short lines of the dashboard's activity feed. Every time and duration is the
// incident report's.

import { pluralize } from '@kubelab/world/helpers';
import type { OutageInterval } from './availability.js';
import { outageText } from './incident-text.js';
import type { IncidentStep, IncidentSummary } from './incidents.js';
import { isHarmlessOverload } from './overload-episodes.js';

/** `name` and `text` form a sentence: `etcd-raft-1` `is back after 1.3 s`. */
export interface Activity {
  readonly atMs: number;
  readonly name: string;
  readonly text: string;
  readonly tone: 'good' | 'warn' | 'bad' | 'accent';
  /** Set if the line is the start or end of a component's downtime, or an election. */
  readonly change?: 'down' | 'back' | 'elected';
  readonly incident: Pick<IncidentSummary, 'id' | 'title'>;
  /** The scheduler that placed the replacement pods. */
  readonly scheduler?: string | undefined;
}

/** An incident without its steps yields only its outages. */
export type ActivitySource = IncidentSummary & { readonly steps?: readonly IncidentStep[] | undefined };

/** The proxies notice an outage at slightly different times, which is not worth a mention. */
const degradedMsMin = 500;

type Line = Omit<Activity, 'incident'>;

/** Returns what happened in the incidents, latest first. */
export function activityOf(incidents: readonly ActivitySource[]): Activity[] {
  const activity = incidents.flatMap((incident) => {
    const steps = incident.steps ?? [];
    const failureLines = isHarmlessOverload(incident) ? [] : failureLinesOf(incident, steps);
    return [...failureLines, ...steps.flatMap(stepLineOf), ...bindingLineOf(steps)].map(
      (line): Activity => ({ ...line, incident }),
    );
  });
  return [...activity, ...serviceActivityOf(incidents)].sort((a, b) => a.atMs - b.atMs).reverse();
}

/** Returns the Services, as `NAMESPACE/NAME`, to which no request succeeds at present. */
export function downServicesOf(incidents: readonly IncidentSummary[]): string[] {
  return incidents
    .filter(({ state, isStale }) => state !== 'unknown' && !isStale)
    .flatMap(({ effect }) => effect.services)
    .filter(({ down }) => down.some(({ toMs }) => toMs === undefined))
    .map(({ service }) => service);
}

/** An incident in which no component was down, such as a partition or a crash loop, is named by its title. */
function failureLinesOf(incident: IncidentSummary, steps: readonly IncidentStep[]): Line[] {
  const { id, title, state, startMs, repairedMs, downtimes } = incident;
  if (downtimes.length === 0) {
    const start: Line = { atMs: startMs, name: `Incident ${id}:`, text: title, tone: 'warn' };
    if (state !== 'resolved' || repairedMs === undefined) return [start];
    return [start, { atMs: repairedMs, name: `Incident ${id}`, text: 'is resolved', tone: 'good' }];
  }
  return downtimes.flatMap((downtime): Line[] => {
    const { component: name, fromMs, toMs } = downtime;
    const hasExited = steps.some(
      ({ kind, subject, timeMs }) =>
        /^component\.(ended|exited|stopping|failed)$/.test(kind) &&
        subject === `component/${name}` &&
        timeMs <= (toMs ?? timeMs),
    );
    const start: Line = hasExited
      ? { atMs: fromMs, name, text: 'is down', tone: 'bad', change: 'down' }
      : { atMs: fromMs, name, text: 'is not responding', tone: 'warn', change: 'down' };
    if (toMs === undefined) return [start];
    const text = `is back after ${outageText([downtime])}`;
    return [start, { atMs: toMs, name, text, tone: 'good', change: 'back' }];
  });
}

function stepLineOf({ kind, timeMs: atMs, instance, subject }: IncidentStep): Line[] {
  const name = subject.slice(subject.indexOf('/') + 1);
  switch (kind) {
    case 'raft.elected':
      return [
        {
          atMs,
          name: instance,
          text: `is the new leader in term ${name}`,
          tone: 'accent',
          change: 'elected',
        },
      ];
    case 'raft.majorityLost':
      return [{ atMs, name: 'etcd', text: 'has lost its quorum', tone: 'bad' }];
    case 'raft.majorityBack':
      return [{ atMs, name: 'etcd', text: 'has a quorum again', tone: 'good' }];
    case 'lease.acquired':
      return [{ atMs, name: instance, text: 'is now the active instance', tone: 'accent' }];
    case 'node.notReady':
      return [{ atMs, name, text: 'is NotReady', tone: 'bad' }];
    case 'node.ready':
      return [{ atMs, name, text: 'is Ready', tone: 'good' }];
    default:
      return [];
  }
}

function bindingLineOf(steps: readonly IncidentStep[]): Line[] {
  const bindings = steps.filter(({ kind }) => kind === 'pod.bound');
  const [first] = bindings;
  if (first === undefined) return [];
  const text = `places ${pluralize(bindings.length, 'replacement pod')}`;
  return [{ atMs: first.timeMs, name: first.instance, text, tone: 'accent', scheduler: first.instance }];
}

interface OutagePart extends OutageInterval {
  readonly service: string;
  readonly isDown: boolean;
  /** Its end may be premature: failed connections are counted late, and none has succeeded since. */
  readonly isUnconfirmed: boolean;
  readonly incident: IncidentSummary;
}

/** Adjacent parts form one outage, even if they belong to different incidents. */
function serviceActivityOf(incidents: readonly IncidentSummary[]): Activity[] {
  const parts = incidents.flatMap((incident) =>
    incident.effect.services.flatMap(({ service, down, degraded, isRecoveryObserved }) =>
      [...down, ...degraded].map((part, _, all) => ({
        ...part,
        service,
        isDown: down.includes(part),
        isUnconfirmed:
          incident.state === 'ongoing' &&
          !isRecoveryObserved &&
          all.every(({ fromMs }) => fromMs <= part.fromMs),
        incident,
      })),
    ),
  );
  const outages: OutagePart[][] = [];
  for (const part of parts.sort((a, b) => a.fromMs - b.fromMs)) {
    const continued = outages.find(
      (outage) => outage[0]?.service === part.service && outage.at(-1)?.toMs === part.fromMs,
    );
    if (continued === undefined) outages.push([part]);
    else continued.push(part);
  }
  return outages.flatMap(outageActivityOf);
}

function outageActivityOf(parts: readonly OutagePart[]): Activity[] {
  const [down, degraded] = [parts.filter(({ isDown }) => isDown), parts.filter(({ isDown }) => !isDown)];
  const [first, last] = [down[0] ?? degraded[0], parts.at(-1)];
  if (first === undefined || last === undefined) return [];
  const name = `Service ${first.service.replace(/^default\//, '')}`;
  const [text, tone] = first.isDown ? (['is down', 'bad'] as const) : (['is degraded', 'warn'] as const);
  const start = { atMs: first.fromMs, name, text, tone, incident: first.incident };
  if (last.toMs === undefined || last.isUnconfirmed) return [start];
  const degradedMs = degraded.reduce((sum, { fromMs, toMs = fromMs }) => sum + toMs - fromMs, 0);
  const isOnlyDown = first.isDown && degradedMs < degradedMsMin;
  const downText = down.length === 0 ? '' : `${outageText(down)} down, `;
  const length = isOnlyDown ? outageText(down) : `${downText}${outageText(degraded)} degraded`;
  return [
    start,
    { atMs: last.toMs, name, text: `is back after ${length}`, tone: 'good', incident: last.incident },
  ];
}
