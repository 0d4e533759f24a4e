import type { StepRecord } from '@kubelab/telemetry';
import { instanceNamed } from '@kubelab/topology';
import type { Span } from './spans.js';

/** A silence may be dated this much too early, so a step within this time does not end it. */
const datingMs = 2_500;

/** A period in which a component did not serve. */
export interface Absence extends Span {
  readonly name: string;
  readonly first: StepRecord;
  /** Absent while it lasts, and if only the member's part in Raft shows that it is back. */
  readonly last?: StepRecord | undefined;
}

export const nameOf = (subject: string): string => subject.slice(subject.indexOf('/') + 1);
export const kindOf = (name: string): string | undefined => instanceNamed(name)?.description.kind;
export const isEnd = ({ kind }: StepRecord): boolean =>
  kind === 'component.ended' || kind === 'component.exited';

/**
 * Returns the absences of all components, by their beginnings. `records` are sorted by time. A member of the
 * store votes as soon as it has started; other components serve once they are ready.
 */
export function absencesIn(records: readonly StepRecord[]): Absence[] {
  const absences: Absence[] = [];
  const open = new Map<string, { readonly first: StepRecord; hasEnded: boolean }>();
  for (const record of records) {
    const { kind, timeMs } = record;
    const name = kind === 'api.served' || kind.startsWith('raft.') ? record.instance : nameOf(record.subject);
    const known = open.get(name);
    if (isEnd(record) || kind === 'component.silent') {
      open.set(name, { first: known?.first ?? record, hasEnded: isEnd(record) || known?.hasEnded === true });
      continue;
    }
    if (known === undefined) continue;
    const isBack =
      kind === 'component.ready' ||
      (kind === 'component.started' && kindOf(name) === 'etcd-raft') ||
      (known.hasEnded
        ? kind === 'api.served' && record.subject.endsWith('/writes')
        : kind === 'component.answering');
    if (!isBack && (known.hasEnded || !showsRejoining(record, known.first))) continue;
    const last = isBack ? record : undefined;
    absences.push({ name, first: known.first, last, fromMs: known.first.timeMs, toMs: timeMs });
    open.delete(name);
  }
  for (const [name, { first }] of open)
    absences.push({ name, first, fromMs: first.timeMs, toMs: Number.POSITIVE_INFINITY });
  return absences.sort((a, b) => a.fromMs - b.fromMs);
}

/** After a partition, a member may work with the others for seconds before history-0 connects to it again. */
function showsRejoining({ kind, timeMs }: StepRecord, silence: StepRecord): boolean {
  const isInTouch = kind === 'raft.followed' || kind === 'raft.elected';
  return isInTouch && timeMs > (silence.untilMs ?? silence.timeMs + datingMs);
}
