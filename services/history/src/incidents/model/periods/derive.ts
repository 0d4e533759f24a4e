import {
  asExit,
  type Event,
  is,
  isAbout,
  rangeOf,
  readEvents,
  sortByTime,
  withExactTime,
} from '../events.js';
import type { Evidence } from '../evidence.js';
import { actionsIn } from '../failures.js';
import { signalCausesOf } from '../fallback-causes.js';
import { Multimap } from '../multimap.js';
import { covers, forever } from '../spans.js';
import { detectionMs, expiryMs, sampleGapMs, timingErrorMs } from '../tolerances.js';
import { type ComponentEvidence, type Period, timelineOf, unresponsiveText } from './contract.js';
import { isInterruption, isLatestVersion, signalBehind, withInterruption, withSignal } from './docker.js';
import { withDowntime } from './downtime.js';
import { type Gap, readGaps, responseOf } from './losses.js';
import { cpuShortagesIn, withStalls } from './starvation.js';
import { dateExit, dateSilence, witnessedComponents } from './witnesses.js';

/** Returns the periods in which a component did not serve. Pure. */
function derivePeriods(evidence: ComponentEvidence): Period[] {
  const pauses = evidence.pauses.flatMap((report) => pauseOf(report, evidence));
  const observed = readGaps(evidence).flatMap((gap) => periodsOfGap(gap, evidence));
  const periods = evidence.dockerFaults
    .filter(isInterruption)
    .reduce((known, fault) => withInterruption(known, fault, evidence), sortByTime([...observed, ...pauses]));
  return withStalls(periods, evidence);
}

/** Returns the recorded events, with those of each component's periods instead of their sources. */
export function withComponentPeriods({ records, ...cluster }: Evidence): Event[] {
  const observations = records.flatMap((record, arrival) =>
    record.kind === 'component.observed' ? { ...record, arrival } : [],
  );
  const { events, sightings: observed } = observations.reduce(withDowntime, {
    events: readEvents(records),
    sightings: observations,
  });
  const isOfComponent = (event: Event) => isAbout(event, 'component', 'docker');
  const byComponent = Multimap.of(events.filter(isOfComponent), ({ name }) => [name]);
  const witnesses = Multimap.of(events, witnessedComponents);
  const sightings = Multimap.of(observed, ({ instance }) => [instance]);
  const shared = { ...cluster, shortages: cpuShortagesIn(events), actions: actionsIn(events) };
  const evidenceOf = (name: string, absences: ComponentEvidence['absences']): ComponentEvidence => ({
    ...shared,
    name,
    absences,
    observations: sightings.list(name).toSorted((a, b) => a.timeMs - b.timeMs),
    steps: byComponent.list(name).filter((event) => !is(event, 'docker.fault', 'component.stalled')),
    pauses: byComponent.list(name).filter((event) => is(event, 'component.stalled')),
    dockerFaults: byComponent
      .list(name)
      .filter((event) => is(event, 'docker.fault'))
      .filter(isLatestVersion),
    witnesses: witnesses.list(name),
  });
  const absences = absencesOf(evidenceOf('history-0', []));
  const starved = shared.shortages.map(({ onset }) => onset.name);
  const derived = [...new Set([...byComponent.keys(), ...sightings.keys(), ...starved])].flatMap((name) => {
    const evidence = evidenceOf(name, absences);
    const steps = evidence.steps.map((step) => withSignal(step, evidence));
    return timelineOf(derivePeriods(evidence), steps);
  });
  return timelineOf([], [...events.filter((event) => !isOfComponent(event)), ...derived]);
}

/** Takes history-0's evidence about itself. During an absence, it notices losses late, and may cause them. */
function absencesOf(history: ComponentEvidence): ComponentEvidence['absences'] {
  const { name, pauses, steps, shortages } = history;
  const isolations = readGaps(history).flatMap(({ silence }) => silence ?? []);
  return [...pauses, ...isolations].flatMap(({ earliestMs: fromMs, timeMs, untilMs, end }: Period) => {
    const restart = steps.find((step) => is(step, 'component.started') && step.timeMs > timeMs);
    const toMs = untilMs ?? Math.min(end?.timeMs ?? forever, restart?.timeMs ?? forever);
    // Short of CPU time, history-0 needs much longer to work through the backlog of its connections.
    const isBusy = shortages.some(
      (span) => span.onset.name === name && Math.abs(span.fromMs - toMs) < detectionMs,
    );
    return toMs - fromMs > timingErrorMs
      ? { fromMs, toMs, catchUpMs: isBusy ? expiryMs : timingErrorMs }
      : [];
  });
}

/** A process knows the start of its pause only to a timer tick. An unanswered ping can narrow that range. */
function pauseOf(report: Event, { observations, witnesses }: ComponentEvidence): Period | [] {
  if (report.kind !== 'component.stalled') return [];
  const pings = observations.flatMap(({ result, loss }) => (result === 'unanswered' && loss) || []);
  const { latestMs } = pings.find((ping) => covers(rangeOf(report), ping.latestMs)) ?? report;
  const text = 'resumes: it was paused, or blocked by its machine';
  const pause: Period = {
    ...report,
    kind: 'component.silent',
    timeMs: Math.min(report.timeMs, latestMs),
    latestMs,
    causes: signalCausesOf(report.name),
    inferred: true,
    // The onset keeps its text from during the pause. What the process knows belongs to its resumption.
    wording: { text: unresponsiveText },
    end: responseOf({ ...report, timeMs: report.untilMs ?? report.timeMs, text }, timingErrorMs),
  };
  return dateSilence(pause, witnesses);
}

/** Returns what a gap adds to the reports of the component and its supervisor. */
function periodsOfGap({ silence: seen, exit }: Gap, evidence: ComponentEvidence): Period[] {
  const { steps, pauses, witnesses } = evidence;
  const isExplained = ({ timeMs }: Event) =>
    timeMs > (exit?.timeMs ?? forever) ||
    steps.findLast((step) => step.timeMs <= timeMs)?.kind === 'component.exited' ||
    pauses.some(({ earliestMs: fromMs, untilMs: toMs = 0 }) =>
      covers({ fromMs, toMs }, timeMs + sampleGapMs),
    );
  const silence = seen && !isExplained(seen) ? dateSilence(seen, witnesses) : undefined;
  const timeline = timelineOf([(silence && seen) ?? [], exit ?? []].flat(), [...steps, ...pauses]);
  if (seen && silence && wasDead(silence, timeline[timeline.indexOf(seen) + 1], witnesses))
    return [withSignal(asExit(withExactTime(silence, silence.timeMs), exit?.machine), evidence)];
  if (exit === undefined) return silence ? [silence] : [];
  const earlierEvents = timeline.slice(0, timeline.indexOf(exit));
  const exits = isKnownExit(exit, earlierEvents)
    ? []
    : [withSignal(dateExit(exit, earlierEvents, witnesses), evidence)];
  // On a busy machine, a killed process first appears silent. A later response is the next process's.
  return silence && !signalBehind(silence, evidence) ? [{ ...silence, end: undefined }, ...exits] : exits;
}

/** A silent process was dead if an exit or a start follows, unless its container or a command says more. */
function wasDead(silence: Event, next: Event | undefined, witnesses: readonly Event[]): boolean {
  if (next === undefined || !is(next, 'component.ended', 'component.started')) return false;
  const period = { fromMs: silence.timeMs, toMs: next.timeMs };
  const isCommand = (witness: Event) => is(witness, 'command.given') && covers(period, witness.timeMs);
  return silence.containerState === undefined && !witnesses.some(isCommand);
}

/** Whether history-0 has seen a start since an estimated exit, or the supervisor has reported the exit. */
function isKnownExit({ inferred, earliestMs }: Event, earlierEvents: readonly Event[]): boolean {
  const last = earlierEvents.findLast((event) => is(event, 'component.exited', 'component.started'));
  if (last === undefined || !inferred) return false;
  return is(last, last.timeMs > earliestMs ? 'component.started' : 'component.exited');
}
