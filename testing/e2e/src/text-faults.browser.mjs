// Runs in the browser, and defines findTextFaults(), which lists dashboard text that overlaps, is cut off or
// is too small. text-layout.ts injects this file into the page.

/** Smaller differences come from rounding and from the side bearings of letters. */
const tolerancePixels = 1.5;
const fontPixelsMin = 8;
/** Matches elements that cover other content on purpose. */
const overlaySelector = 'dialog, .topology-side, [role=listbox]';
/** Matches elements whose text is not checked, such as text for screen readers. */
const ignoredSelector = '.visually-hidden, .skip, .o-cell, option, textarea, style, script';
/** Matches elements that their text must not overflow. */
const containerSelector = 'button, .badge, .pod, .card, td';

const sidesByAxis = { x: ['left', 'right'], y: ['top', 'bottom'] };

function intersect(box, bounds, axis) {
  const [start, end] = sidesByAxis[axis];
  return { ...box, [start]: Math.max(box[start], bounds[start]), [end]: Math.min(box[end], bounds[end]) };
}

function extent(box, axis) {
  const [start, end] = sidesByAxis[axis];
  return box[end] - box[start];
}

function exceeds(box, bounds, axis) {
  return extent(box, axis) - extent(intersect(box, bounds, axis), axis) > tolerancePixels;
}

function boxesOverlap(a, b) {
  return ['x', 'y'].every((axis) => extent(intersect(a, b, axis), axis) > tolerancePixels);
}

function describeTextNode(node) {
  const owner = node.parentElement.closest('[class]');
  return `"${node.data.trim().slice(0, 40)}" (${owner?.getAttribute('class').trim()})`;
}

/** Returns a box for each line of a text node, reduced to about the height of its letters. */
function lineBoxesOf(node) {
  const range = document.createRange();
  range.setStart(node, node.data.search(/\S/));
  range.setEnd(node, node.data.trimEnd().length);
  return [...range.getClientRects()]
    .filter(({ width }) => width > 0)
    .map(({ left, right, top, bottom, height }) => ({
      left,
      right,
      top: top + height / 5,
      bottom: bottom - height / 5,
    }));
}

/**
 * Clips the box of a text line by each ancestor that limits its overflow. `whole` is the part that can be
 * scrolled into view, and `seen` is the part in view now. An ellipsis shortens a line on purpose, so it does
 * not count as clipping.
 */
function clip(line, element) {
  const result = { whole: line, seen: line, isClipped: false };
  const isScrollable = { x: false, y: false };
  for (let parent = element; parent !== null; parent = parent.parentElement) {
    const style = getComputedStyle(parent);
    if (style.position === 'sticky') result.scroller ??= parent;
    if (style.overflow === 'visible' || style.display === 'inline') continue;
    const bounds = parent.getBoundingClientRect();
    for (const [axis, overflow] of [
      ['x', style.overflowX],
      ['y', style.overflowY],
    ]) {
      result.seen = intersect(result.seen, bounds, axis);
      if (overflow === 'auto' || overflow === 'scroll') {
        isScrollable[axis] = true;
        result.scroller ??= parent;
      } else if (!isScrollable[axis]) {
        const hasEllipsis =
          axis === 'x'
            ? style.textOverflow === 'ellipsis' && !/flex|grid/.test(style.display)
            : style.webkitLineClamp !== 'none';
        result.isClipped ||= !hasEllipsis && exceeds(result.whole, bounds, axis);
        result.whole = intersect(result.whole, bounds, axis);
        if (extent(result.whole, axis) <= 0) return result;
      }
    }
  }
  result.isClipped ||= !isScrollable.x && exceeds(result.whole, { left: 0, right: innerWidth }, 'x');
  return result;
}

function overflowsContainer({ whole, scroller, node }) {
  const container = node.parentElement.closest(containerSelector);
  if (container === null || container.contains(scroller) || extent(whole, 'x') <= 0) return false;
  const isBadge = getComputedStyle(node.parentElement).position === 'absolute';
  return !isBadge && exceeds(whole, container.getBoundingClientRect(), 'x');
}

function findVisibleTextNodes() {
  const nodes = [];
  const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  const options = { opacityProperty: true, visibilityProperty: true, contentVisibilityAuto: true };
  for (let node = walker.nextNode(); node !== null; node = walker.nextNode()) {
    const element = node.parentElement;
    if (/\S/.test(node.data) && element.closest(ignoredSelector) === null && element.checkVisibility(options))
      nodes.push(node);
  }
  return nodes;
}

/** Returns the font size on the screen, which is smaller in a scaled diagram. */
function fontPixels(element) {
  // `.plane-layer` is the element that carries a diagram's zoom or transform.
  const layer = element.closest('.plane-layer');
  const scale = layer === null ? 1 : new DOMMatrix(getComputedStyle(layer).transform).a;
  return scale * (element.currentCSSZoom ?? 1) * Number.parseFloat(getComputedStyle(element).fontSize);
}

function findOverlaps(lines) {
  return lines.flatMap((a, index) =>
    lines
      .slice(index + 1)
      .filter((b) => a.node !== b.node && a.overlay === b.overlay)
      .filter((b) =>
        a.scroller === b.scroller
          ? boxesOverlap(a.whole, b.whole)
          : !a.isSticky && !b.isSticky && boxesOverlap(a.seen, b.seen),
      )
      .map((b) => `overlap: ${describeTextNode(a.node)} and ${describeTextNode(b.node)}`),
  );
}

globalThis.findTextFaults = () => {
  const faults = [];
  const lines = [];
  for (const node of findVisibleTextNodes()) {
    const element = node.parentElement;
    const pixels = fontPixels(element);
    if (pixels > 0 && pixels < fontPixelsMin) faults.push(`too small: ${describeTextNode(node)}`);
    for (const box of lineBoxesOf(node)) {
      const line = { ...clip(box, element), node, overlay: element.closest(overlaySelector) };
      line.isSticky = line.scroller !== undefined && getComputedStyle(line.scroller).position === 'sticky';
      if (line.isClipped) faults.push(`clipped: ${describeTextNode(node)}`);
      if (overflowsContainer(line)) faults.push(`outside of its box: ${describeTextNode(node)}`);
      // The bounding boxes of slanted labels overlap even if their letters do not.
      if (element.closest('.report-lanes') === null) lines.push(line);
    }
  }
  const view = document.querySelector('main');
  if (view.scrollWidth > view.clientWidth + tolerancePixels) faults.push('the view is wider than the screen');
  return [...new Set([...faults, ...findOverlaps(lines)])];
};
