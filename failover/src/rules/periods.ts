import type { Period } from '../contract.js';

export function includesTime(periods: readonly Period[], timeMs: number): boolean {
  return periods.some(({ fromMs, toMs }) => timeMs >= fromMs && timeMs < toMs);
}

/** The parts of a period in which a condition holds. It can change only at `timesMs`. */
export function partsWhere(
  { fromMs, toMs }: Period,
  timesMs: readonly number[],
  holdsAt: (timeMs: number) => boolean,
): Period[] {
  const periods: Period[] = [];
  let sinceMs: number | undefined;
  for (const timeMs of [fromMs, ...timesMs.filter((ms) => ms > fromMs && ms < toMs)].sort((a, b) => a - b)) {
    if (holdsAt(timeMs)) {
      sinceMs ??= timeMs;
    } else if (sinceMs !== undefined) {
      periods.push({ fromMs: sinceMs, toMs: timeMs });
      sinceMs = undefined;
    }
  }
  return sinceMs === undefined ? periods : [...periods, { fromMs: sinceMs, toMs }];
}

export function totalDurationMs(periods: readonly Period[]): number {
  return periods.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0);
}
