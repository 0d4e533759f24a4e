import type { PriorityLevelConfiguration } from '@kubelab/api';

/**
 * The concurrency limits of a priority level, in seats, for API Priority and Fairness (KEP-1040,
 * "Dispatching").
 */
export interface LevelLimits {
  /** The level's share of all seats. */
  readonly nominal: number;
  /** Seats that other levels cannot borrow. */
  readonly lower: number;
  /** The maximum number of seats, including borrowed seats. */
  readonly upper: number;
}

/** Divides the server's seats by the levels' shares. */
export function computeLimits(
  levels: readonly PriorityLevelConfiguration[],
  totalSeats: number,
): Map<string, LevelLimits> {
  const sharesOf = ({ spec }: PriorityLevelConfiguration) =>
    (spec?.type === 'Exempt' ? spec.exempt : spec?.limited)?.nominalConcurrencyShares ?? 0;
  const totalShares = levels.reduce((total, level) => total + sharesOf(level), 0);
  return new Map(
    levels.map((level) => {
      const { exempt, limited } = level.spec ?? {};
      const nominal = totalShares === 0 ? 0 : Math.ceil((totalSeats * sharesOf(level)) / totalShares);
      const lendableSeats = Math.round((nominal * ((limited ?? exempt)?.lendablePercent ?? 0)) / 100);
      const borrowingPercent = limited?.borrowingLimitPercent;
      const upper =
        borrowingPercent === undefined
          ? totalSeats
          : nominal + Math.round((nominal * borrowingPercent) / 100);
      return [level.metadata.name, { nominal, lower: nominal - lendableSeats, upper }];
    }),
  );
}

export interface Demand extends LevelLimits {
  /** The most seats that running and waiting requests wanted at a time in the last period. */
  readonly peak: number;
  /** The peak demand, decaying slowly after a busy period. */
  readonly smoothed: number;
}

/**
 * Lends the seats that some levels do not need to those that need more. Each level gets the same proportion
 * of its target, within its limits, so that all seats are in use.
 */
export function rebalanceSeats(
  demands: ReadonlyMap<string, Demand>,
  totalSeats: number,
): Map<string, number> {
  const bounds = [...demands].map(([name, { nominal, lower, upper, peak, smoothed }]) => {
    const minimum = Math.max(lower, Math.min(nominal, peak));
    return { name, minimum, upper: Math.max(minimum, upper), target: Math.max(1, minimum, smoothed) };
  });
  const seatsAt = (proportion: number) =>
    bounds.map(({ minimum, upper, target }) => Math.min(upper, Math.max(minimum, proportion * target)));
  const sum = (values: readonly number[]) => values.reduce((total, value) => total + value, 0);
  // Binary search for the largest proportion whose allocations fit into `totalSeats`.
  let [low, high] = [0, Math.max(1, totalSeats)];
  for (let step = 0; step < 40; step += 1) {
    const middle = (low + high) / 2;
    if (sum(seatsAt(middle)) > totalSeats) high = middle;
    else low = middle;
  }
  const allocations = seatsAt(low);
  return new Map(bounds.map(({ name }, index) => [name, Math.max(1, Math.round(allocations[index] ?? 0))]));
}
