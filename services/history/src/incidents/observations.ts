import type { StepCause, StepRecord } from '@kubelab/telemetry';
import { isEnd, nameOf } from './absences.js';
import { covers } from './spans.js';

/** A command or a fault that is older than this is not taken as the reason for an exit or a silence. */
const commandMs = 3_000;
/** Two reports of one event are at most this far apart. */
const sameEventMs = 2_500;

export function guess(kind: StepCause['kind'], subject: string, withinMs?: number): StepCause {
  return { kind, subject, withinMs, inferred: true, otherwise: true };
}

/** Returns the commands and faults that may have killed or paused a process. */
export function signalsTo(name: string): StepCause[] {
  return [
    guess('command.given', `component/${name}`, commandMs),
    guess('fault.injected', `process/${name}`, commandMs),
  ];
}

export function byTime(records: readonly StepRecord[]): StepRecord[] {
  return records.toSorted((a, b) => a.timeMs - b.timeMs);
}

/**
 * Several observers report the failure of a component, some of them late or with a vague time. Returns the
 * records with one account of each failure, the best one. The order stays. Pure.
 */
export function reconciled(records: readonly StepRecord[]): StepRecord[] {
  const lives = new Map<string, StepRecord[]>();
  for (const record of byTime(records)) {
    for (const name of componentsIn(record)) {
      if (!lives.has(name)) lives.set(name, []);
      lives.get(name)?.push(record);
    }
  }
  const edits = new Map<StepRecord, readonly StepRecord[]>();
  for (const life of lives.values())
    for (const [at, record] of life.entries()) {
      if (edits.has(record)) continue;
      if (record.kind === 'component.stalled') edits.set(record, asSilence(dated(record, life)));
      else if (record.kind === 'component.silent') reconcileSilence(life, record, edits);
      else if (record.kind === 'component.ended' && record.inferred === true)
        edits.set(record, isKnownToBeDown(life.slice(0, at), record) ? [] : [dated(record, life)]);
    }
  return records.flatMap((record) => edits.get(record) ?? record);
}

function componentsIn(record: StepRecord): readonly string[] {
  const { kind, subject, targets = [], causes = [] } = record;
  if (kind.startsWith('component.')) return [nameOf(subject)];
  if (kind === 'command.given') return targets;
  return sawEnd(record) ? causes.slice(0, 1).map((cause) => nameOf(cause.subject)) : [];
}

/** Whether the step's component saw the connection of another one close. */
function sawEnd({ kind, causes: [cause] = [] }: StepRecord): boolean {
  return !/^(component|command)\./.test(kind) && cause?.kind === 'failure' && cause.inferred !== true;
}

function isKnownToBeDown(before: readonly StepRecord[], { earliestMs = 0 }: StepRecord): boolean {
  const last = before.findLast((record) => isEnd(record) || record.kind === 'component.started');
  // A process that started during the range is the present one, which did not listen yet.
  if (last?.kind === 'component.started') return earliestMs > 0 && last.timeMs > earliestMs;
  return last !== undefined && (last.kind === 'component.ended' || last.timeMs < earliestMs);
}

/** Gives a vague step the time of the command or the exit that falls into its range. */
function dated(record: StepRecord, life: readonly StepRecord[]): StepRecord {
  const { timeMs, earliestMs = timeMs, latestMs = timeMs } = record;
  const explains = ({ kind, subject }: StepRecord) =>
    isEnd(record)
      ? kind === 'component.exited' || (kind === 'command.given' && subject !== 'command/pause')
      : subject === 'command/pause';
  const range = { fromMs: earliestMs - 500, toMs: latestMs };
  const exact = life.find(
    (other) => (explains(other) || (isEnd(record) && sawEnd(other))) && covers(range, other.timeMs),
  );
  if (exact === undefined) return record;
  const text = isEnd(record) ? 'ends' : 'does not run, because it is paused';
  return { ...record, text, timeMs: exact.timeMs, earliestMs: undefined, latestMs: undefined };
}

function asSilence(stall: StepRecord): StepRecord[] {
  const { instance, subject, untilMs = stall.timeMs } = stall;
  const causes = [guess('command.mended', subject, sameEventMs), guess('component.silent', subject)];
  return [
    { ...stall, kind: 'component.silent', causes: signalsTo(instance), inferred: true },
    { kind: 'component.answering', instance, subject, text: 'runs again', timeMs: untilMs, causes },
  ];
}

/** Corrects a silence that history-0 has observed, with what became known afterwards. */
function reconcileSilence(
  life: readonly StepRecord[],
  silence: StepRecord,
  edits: Map<StepRecord, readonly StepRecord[]>,
): void {
  const next = life
    .slice(life.indexOf(silence) + 1)
    .find((step) => step.kind !== 'component.stalled' && step.kind !== 'component.silent' && !sawEnd(step));
  const isReported = life.some(
    ({ kind, earliestMs = 0, untilMs = 0 }) =>
      kind === 'component.stalled' &&
      covers({ fromMs: earliestMs, toMs: untilMs }, silence.timeMs + sameEventMs),
  );
  // A new process of history-0 reports a component again that its predecessor had missed.
  const previous = life.slice(0, life.indexOf(silence)).findLast(({ kind }) => kind.startsWith('component.'));
  if (previous !== undefined && (previous.kind === 'component.silent' || isEnd(previous))) {
    edits.set(silence, []);
    return;
  }
  if (isReported) {
    edits.set(silence, []);
    if (next?.kind === 'component.answering') edits.set(next, []);
    return;
  }
  const exact = dated(silence, life);
  if (exact !== silence || (next?.kind !== 'component.ended' && next?.kind !== 'component.started')) {
    edits.set(silence, [exact]);
    return;
  }
  const text = 'never answers again: its process has ended, but nobody saw its connections close';
  edits.set(silence, [{ ...silence, kind: 'component.ended', text, machine: next.machine }]);
  if (next.kind === 'component.ended') edits.set(next, []);
}
