import type { Route } from './routes.js';

const pointSpacing = 6;

/**
 * A line in the topology diagram along which messages are animated. The line is sampled at equal distances,
 * so that the position after a number of pixels can be looked up without a search.
 */
export interface Track {
  readonly length: number;
  readonly points: Route;
}

export function buildTrack(route: Route): Track {
  const [firstPoint] = route;
  if (firstPoint === undefined) throw new Error('a route has two points at least');
  const points = [firstPoint];
  let length = 0;
  let untilNextPoint = pointSpacing;
  route.slice(1).forEach((to, index) => {
    const from = route[index] ?? to;
    const segmentLength = Math.hypot(to.x - from.x, to.y - from.y);
    for (; untilNextPoint <= segmentLength; untilNextPoint += pointSpacing) {
      const fraction = untilNextPoint / segmentLength;
      points.push({ x: from.x + (to.x - from.x) * fraction, y: from.y + (to.y - from.y) * fraction });
    }
    untilNextPoint -= segmentLength;
    length += segmentLength;
  });
  return { length, points: [...points, route.at(-1) ?? firstPoint] };
}

/**
 * Writes the position after `distance` into `result`, shifted by `sideOffset` to the right of the direction
 * of travel. It does not allocate memory, because it is called thousands of times per frame. A reversed
 * position is measured from the end of the track.
 */
export function computePointOnTrack(
  { points, length }: Track,
  position: { readonly distance: number; readonly isReversed: boolean; readonly sideOffset: number },
  result: { x: number; y: number },
): void {
  const distance = Math.max(
    0,
    Math.min(length, position.isReversed ? length - position.distance : position.distance),
  );
  const index = Math.min(points.length - 2, Math.floor(distance / pointSpacing));
  const [from, to] = [points[index], points[index + 1]];
  if (from === undefined || to === undefined) return;
  const [dx, dy] = [to.x - from.x, to.y - from.y];
  const segmentLength = Math.hypot(dx, dy) || 1;
  const remainder = Math.min(segmentLength, distance - index * pointSpacing);
  const sideOffset = position.isReversed ? -position.sideOffset : position.sideOffset;
  result.x = from.x + (dx * remainder - dy * sideOffset) / segmentLength;
  result.y = from.y + (dy * remainder + dx * sideOffset) / segmentLength;
}
