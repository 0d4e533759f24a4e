// Computes the curves that show pod-to-pod connections in the topology diagram.

import { arrowheadOf } from './arrowhead.js';
import type { Box } from './boxes.js';
import type { Point } from './routes.js';

/** A cubic Bézier curve: its start, two control points and its end. */
type Curve = readonly [Point, Point, Point, Point];

/** Candidate label positions along a curve, from 0 to 1, best first. */
const labelPositions = [0.5, 0.4, 0.6, 0.3, 0.7, 0.2, 0.8];
const labelSize = { width: 56, height: 14 };

export interface DrawnCurve {
  readonly path: string;
  /** The SVG paths of an arrowhead at each of the two boxes. */
  readonly arrowheads: { readonly from: string; readonly to: string };
  /** The centre of the label. */
  readonly label: Point;
}

/**
 * Joins two boxes. If possible, the label avoids the boxes in `occupiedBoxes`. Appends the label's box to
 * `occupiedBoxes`.
 */
export function drawCurve(ends: { readonly from: Box; readonly to: Box }, occupiedBoxes: Box[]): DrawnCurve {
  const curve = curveBetween(ends.from, ends.to);
  const isFree = (box: Box) => !occupiedBoxes.some((other) => overlap(box, other));
  const label =
    labelPositions.map((position) => pointOn(curve, position)).find((point) => isFree(labelBoxAt(point))) ??
    pointOn(curve, 0.5);
  occupiedBoxes.push(labelBoxAt(label));
  const [start, ...otherPoints] = curve.map(({ x, y }) => `${x.toFixed(1)} ${y.toFixed(1)}`);
  const upperArrowhead = arrowheadOf([pointOn(curve, 0.15), curve[0]]);
  const lowerArrowhead = arrowheadOf([pointOn(curve, 0.85), curve[3]]);
  const arrowheads =
    ends.from.y <= ends.to.y
      ? { from: upperArrowhead, to: lowerArrowhead }
      : { from: lowerArrowhead, to: upperArrowhead };
  return { path: `M${start}C${otherPoints.join(' ')}`, arrowheads, label };
}

/** Boxes in one line or column are joined by an arc, which bends around the boxes between them. */
function curveBetween(a: Box, b: Box): Curve {
  const [upper, lower] = a.y <= b.y ? [a, b] : [b, a];
  const direction = Math.sign(lower.x - upper.x);
  if (direction === 0) {
    const top = { x: upper.x + upper.width, y: upper.y + upper.height / 2 };
    const bottom = { x: lower.x + lower.width, y: lower.y + lower.height / 2 };
    const x = Math.max(top.x, bottom.x) + Math.min(90, 36 + (bottom.y - top.y) / 8);
    return [top, { x, y: top.y }, { x, y: bottom.y }, bottom];
  }
  const isSameRow = lower.y < upper.y + upper.height;
  const start = { x: upper.x + upper.width * (0.5 + direction / 4), y: upper.y + upper.height };
  const end = {
    x: lower.x + lower.width * (0.5 - direction / 4),
    y: lower.y + (isSameRow ? lower.height : 0),
  };
  const sag = isSameRow ? Math.min(26, 6 + Math.abs(end.x - start.x) / 16) : 0;
  const y = (start.y + end.y) / 2 + sag;
  return [start, { x: start.x, y }, { x: end.x, y }, end];
}

function pointOn([start, firstControl, secondControl, end]: Curve, position: number): Point {
  const complement = 1 - position;
  const coordinateOn = (axis: 'x' | 'y') =>
    complement ** 3 * start[axis] +
    3 * complement * position * (complement * firstControl[axis] + position * secondControl[axis]) +
    position ** 3 * end[axis];
  return { x: coordinateOn('x'), y: coordinateOn('y') };
}

function labelBoxAt({ x, y }: Point): Box {
  return { x: x - labelSize.width / 2, y: y - labelSize.height / 2, ...labelSize };
}

function overlap(a: Box, b: Box): boolean {
  return a.x < b.x + b.width && b.x < a.x + a.width && a.y < b.y + b.height && b.y < a.y + a.height;
}
