/*
 * Cuts measured outages into pieces, and gives each piece to one owner or to none. The pieces of an outage
 * cover it exactly, so attributed plus unexplained time equals measured time.
 *
 *   outage   |--------------------------------------|
 *   rank 0              |==== B: no quorum ====|
 *   rank 1   |= A: leader killed =|
 *   pieces   |--- A ----|------------ B -------------|
 */

import type { Span } from '../model/spans.js';

/** A period in which an incident can make a target fail. */
export interface Risk<Owner> extends Span {
  /** Undefined if an outage in this period is expected, as during a rollout that recreates all pods. */
  readonly owner: Owner | undefined;
  /** When its cause happened. Among risks of one rank, the nearest cause wins. Default: `fromMs`. */
  readonly onsetMs?: number;
  /** How late the cause may be dated. The risk also applies to an outage that began this much earlier. */
  readonly leadMs?: number;
}

/** The risks of one target, grouped by rank. The first group is the most certain explanation. */
export type RiskTable<Owner> = readonly (readonly Risk<Owner>[])[];

export interface Piece<Owner> extends Span {
  /** Undefined if the piece is unexplained. */
  readonly owner: Owner | undefined;
}

/** `earliestMs` is the last success before the outage, if the outage may have begun at any time since. */
type Outage = Span & { readonly earliestMs?: number };

interface Timing {
  readonly nowMs: number;
  /** Failures outlast their cause. For this long after its end, a risk is not replaced by a lower rank. */
  readonly holdMs: number;
  /** An outage without a risk of its own continues one that ended at most this long before. */
  readonly gapMs: number;
}

type RankedRisk<Owner> = Risk<Owner> & { readonly rank: number; readonly onsetMs: number };

/**
 * Each piece goes to the highest rank among the risks at its time, and without a risk to the owner of the
 * preceding piece. `outages` are sorted, and do not overlap.
 */
export function attributeOutages<Owner>(
  outages: readonly Outage[],
  table: RiskTable<Owner>,
  { nowMs, holdMs, gapMs }: Timing,
): Piece<Owner>[] {
  const pieces: Piece<Owner>[] = [];
  for (const outage of outages) {
    const risks = risksDuring(outage, table);
    const cutsMs = risks
      .flatMap(({ fromMs, toMs }) => [fromMs, toMs, toMs + holdMs])
      .filter((timeMs) => outage.fromMs < timeMs && timeMs < Math.min(outage.toMs, nowMs));
    const previous = pieces.at(-1);
    const inherited = previous && outage.fromMs - previous.toMs <= gapMs ? previous.owner : undefined;
    const starts: Omit<Piece<Owner>, 'toMs'>[] = [];
    let current: RankedRisk<Owner> | undefined;
    for (const atMs of new Set([outage.fromMs, ...cutsMs.sort((a, b) => a - b)])) {
      const best = findStrongest(risks, atMs, current);
      const isHeld = current !== undefined && atMs < current.toMs + holdMs;
      if (best !== undefined && !(isHeld && best.rank > (current?.rank ?? 0))) current = best;
      const owner = current === undefined ? inherited : current.owner;
      if (starts.length === 0 || starts.at(-1)?.owner !== owner) starts.push({ owner, fromMs: atMs });
    }
    pieces.push(
      ...starts.map((start, index) => ({ ...start, toMs: starts[index + 1]?.fromMs ?? outage.toMs })),
    );
  }
  return pieces;
}

/** A risk that began before the outage, or within its lead, begins with the outage. */
function risksDuring<Owner>(outage: Outage, table: RiskTable<Owner>): RankedRisk<Owner>[] {
  const { fromMs, toMs, earliestMs = fromMs } = outage;
  return table.flatMap((risks, rank) =>
    risks
      .filter((risk) => risk.fromMs <= toMs && earliestMs <= risk.toMs)
      .map((risk) => ({
        ...risk,
        rank,
        onsetMs: risk.onsetMs ?? risk.fromMs,
        fromMs: risk.fromMs - (risk.leadMs ?? 0) <= fromMs ? fromMs : risk.fromMs,
      })),
  );
}

/** Among equal ranks, the current owner keeps the outage. */
function findStrongest<Owner>(
  risks: readonly RankedRisk<Owner>[],
  atMs: number,
  current: RankedRisk<Owner> | undefined,
): RankedRisk<Owner> | undefined {
  const isCurrent = ({ owner }: Risk<Owner>) => Number(current !== undefined && owner === current.owner);
  return risks
    .filter(({ fromMs, toMs }) => fromMs === atMs || (fromMs < atMs && atMs < toMs))
    .sort(
      (a, b) =>
        a.rank - b.rank ||
        isCurrent(b) - isCurrent(a) ||
        Math.abs(a.onsetMs - atMs) - Math.abs(b.onsetMs - atMs),
    )[0];
}

export function spansOwnedBy<Owner>(pieces: readonly Piece<Owner>[], wanted: Owner | undefined): Span[] {
  return pieces.flatMap(({ owner, ...span }) => (owner === wanted ? span : []));
}
