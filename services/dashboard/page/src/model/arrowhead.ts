import type { Route } from './routes.js';

const arrowheadLength = 8;
const halfWidth = 4.5;

/** Returns the SVG path of an arrowhead at the end of a line, or '' if the line has no direction. */
export function arrowheadOf(line: Route): string {
  const tip = line.at(-1);
  const previousPoint = line.findLast(({ x, y }) => x !== tip?.x || y !== tip.y);
  if (tip === undefined || previousPoint === undefined) return '';
  const angle = Math.atan2(tip.y - previousPoint.y, tip.x - previousPoint.x);
  const formatCorner = (backOffset: number, sideOffset: number) => {
    const x = tip.x - backOffset * Math.cos(angle) - sideOffset * Math.sin(angle);
    const y = tip.y - backOffset * Math.sin(angle) + sideOffset * Math.cos(angle);
    return `${x.toFixed(1)} ${y.toFixed(1)}`;
  };
  return `M${formatCorner(0, 0)}L${formatCorner(arrowheadLength, halfWidth)}L${formatCorner(arrowheadLength, -halfWidth)}Z`;
}
