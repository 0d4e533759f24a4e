import type { Route } from './routes.js';

const length = 8;
const halfWidth = 4.5;

/** Returns the SVG path of an arrowhead at the end of a line, or '' if the line has no direction. */
export function arrowheadOf(line: Route): string {
  const tip = line.at(-1);
  const previousPoint = line.findLast(({ x, y }) => x !== tip?.x || y !== tip.y);
  if (tip === undefined || previousPoint === undefined) return '';
  const angle = Math.atan2(tip.y - previousPoint.y, tip.x - previousPoint.x);
  const corner = (back: number, aside: number) => {
    const x = tip.x - back * Math.cos(angle) - aside * Math.sin(angle);
    const y = tip.y - back * Math.sin(angle) + aside * Math.cos(angle);
    return `${x.toFixed(1)} ${y.toFixed(1)}`;
  };
  return `M${corner(0, 0)}L${corner(length, halfWidth)}L${corner(length, -halfWidth)}Z`;
}
