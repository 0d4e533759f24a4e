import type { ServiceAvailability } from '@kubelab/history/availability';
import { forever, type Span } from '../model/spans.js';

/** The number of a Service's ready endpoints at the start of a period, and the lowest number within it. */
export interface ReadyEndpointCounts {
  readonly initial: number;
  readonly lowest: number;
}

/**
 * Returns the points of a time series that were in effect at some time in the period. Each point is in effect
 * until the next.
 */
export function pointsIn<Point extends { readonly timeMs: number }>(
  points: readonly Point[],
  { fromMs, toMs }: Span,
): Point[] {
  return points.filter(
    ({ timeMs }, index) => timeMs < toMs && (points[index + 1]?.timeMs ?? forever) > fromMs,
  );
}

/** Returns undefined if the Service's endpoints in that period are unknown. */
export function readyEndpointCountsIn(
  { endpoints }: ServiceAvailability,
  period: Span,
): ReadyEndpointCounts | undefined {
  const counts = pointsIn(endpoints, period).flatMap(({ ready, isDeleted }) => (isDeleted ? [] : ready));
  const [initial] = counts;
  return initial === undefined ? undefined : { initial, lowest: Math.min(...counts) };
}
