import type { Box, Size } from './boxes.js';
import type { Point } from './routes.js';

/**
 * The size of an etcd member's card in the Raft election diagram and the minimum space around it, in units of
 * the font size.
 */
const cardSize = { width: 14.4, height: 7 };
const spacing = { edge: 0.5, between: 2.4 };
const fontRange = { min: 11, max: 22 };
/** The font size is chosen so that two cards take at most this fraction of the frame's width. */
const widthFractionMax = 0.7;

export interface ElectionLayout {
  readonly fontPixels: number;
  /** More than the frame's height if the cards do not fit. */
  readonly height: number;
  readonly boxes: readonly Box[];
}

/** Places the members clockwise on an ellipse, so that three members form a triangle. */
export function electionLayout(memberCount: number, frame: Size): ElectionLayout {
  const rowCount = Math.ceil(memberCount / 2);
  const heightUnits = rowCount * cardSize.height + (rowCount - 1) * spacing.between + 2 * spacing.edge;
  const fittingFontSize = Math.min(
    (widthFractionMax * frame.width) / (2 * cardSize.width),
    frame.height / (heightUnits + 4),
  );
  const fontSize = Math.max(fontRange.min, Math.min(fontRange.max, Math.floor(fittingFontSize)));
  const size = { width: cardSize.width * fontSize, height: cardSize.height * fontSize };
  const height = Math.max(frame.height, heightUnits * fontSize);
  const ellipseSize = {
    x: Math.min(frame.width - size.width - 2 * spacing.edge * fontSize, 1.9 * size.width),
    y: Math.min(height - size.height - 2 * spacing.edge * fontSize, (rowCount - 1) * 2.2 * size.height),
  };
  const boxes = Array.from({ length: memberCount }, (_, index) => {
    // The top row has one member if the count is odd, and two if it is even.
    const isEven = memberCount % 2 === 0;
    const horizontalOffset = Math.sin((2 * Math.PI * (index + (isEven ? 0.5 : 0))) / memberCount);
    const row = Math.min(index, memberCount - index - (isEven ? 1 : 0));
    const offsetMin =
      memberCount <= 4 ? 1 : Math.min(1, (size.width + spacing.between * fontSize) / ellipseSize.x);
    const column = Math.sign(horizontalOffset) * Math.max(offsetMin, Math.abs(horizontalOffset));
    const y = rowCount === 1 ? 0 : row / (rowCount - 1) - 0.5;
    return {
      x: (frame.width + column * ellipseSize.x - size.width) / 2,
      y: (height - size.height) / 2 + y * ellipseSize.y,
      ...size,
    };
  });
  return { fontPixels: fontSize, height, boxes };
}

/** Returns the part of the line between the centres of two equally large boxes that is outside both. */
export function lineBetween(from: Box, to: Box): readonly [Point, Point] {
  const dx = to.x - from.x;
  const dy = to.y - from.y;
  const insideFraction = Math.min(from.width / Math.abs(dx), from.height / Math.abs(dy)) / 2;
  const pointAt = (fraction: number) => ({
    x: from.x + from.width / 2 + fraction * dx,
    y: from.y + from.height / 2 + fraction * dy,
  });
  return [pointAt(insideFraction), pointAt(1 - insideFraction)];
}
