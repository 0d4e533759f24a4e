/**
 * Draws the call graph as SVG. A tier's column is its distance from the client, along calls in either
 * direction. Every call therefore joins equal or adjacent columns, and no arrow crosses a box.
 */
import { element, type Markup } from '@kubelab/history/incident-markup';
import { type Call, clientName, type Scope } from '../scope/contract.js';
import { deciderText, shortName } from './scope.js';

interface Point {
  readonly x: number;
  readonly y: number;
}

const box = { width: 156, height: 44 };
const pitch = { x: 216, y: 60 };
const nameLengthMax = 19;
const unconnectedPerRow = 5;
const tierLabels = { client: 'client decides', direct: 'direct probe decides', none: 'not checked' };

export const graphStyles = `
.call-graph svg { display: block; max-width: 100%; height: auto; }
.case > .call-graph rect { fill: var(--surface); stroke: var(--mark, var(--ink)); stroke-width: 1.5; }
.case > .call-graph .tier-client rect { fill: var(--accent-soft); }
.case > .call-graph .tier-none rect { stroke-dasharray: 3 3; }
.case > .call-graph .tier-name { fill: var(--ink); font: 600 12px var(--mono); }
.call-graph marker path { fill: var(--ink-2); }
path.call-request { fill: none; stroke: var(--ink-2); stroke-width: 1.8; }
path.call-background { fill: none; stroke: var(--ink-3); stroke-dasharray: 5 4; }
.case > .call-graph span[class^="call-"]::before {
  content: ""; display: inline-block; width: 24px; vertical-align: middle; border-top: 2px solid var(--ink-2);
}
.case > .call-graph span.call-background::before { border-top: 1px dashed var(--ink-3); }
.tier-client { --mark: var(--accent); }
.tier-direct { --mark: var(--warn); }
.tier-none { --mark: var(--ink-3); }
`;

export function graphMarkup(scope: Scope): Markup | undefined {
  if (scope.tiers.length === 0) return undefined;
  const positions = layOut(scope);
  const width = Math.max(...[...positions.values()].map(({ x }) => x)) + pitch.x;
  const height = Math.max(...[...positions.values()].map(({ y }) => y)) + pitch.y;
  const arrowSize = { markerWidth: 8, markerHeight: 8, markerUnits: 'userSpaceOnUse', refX: 8, refY: 4 };
  const legend = [
    ['call-request', "the client's requests"],
    ['call-background', 'background traffic'],
    ...Object.entries(tierLabels).map(([decider, text]) => [`tier-${decider}`, text]),
  ];
  return element(
    'figure',
    // A large graph scrolls before its text becomes too small.
    { class: 'call-graph', style: `min-width: ${Math.round(width * 0.75)}px` },
    element(
      'svg',
      { viewBox: `-2 -2 ${width} ${height}`, width, height, role: 'img', 'aria-label': 'Call graph' },
      element(
        'marker',
        { id: 'call-arrow', orient: 'auto', ...arrowSize },
        element('path', { d: 'M0 0L8 4L0 8z' }),
      ),
      ...scope.calls.map((call) => drawCall(call, positions)),
      ...[...positions].map(([name, point]) => drawTier(name, point, scope)),
    ),
    element('figcaption', {}, ...legend.map(([name, text]) => element('span', { class: name }, text))),
  );
}

/** Stacks the connected parts of the graph, and puts the tiers without calls below them. */
function layOut({ tiers, calls }: Scope): Map<string, Point> {
  const positions = new Map<string, Point>();
  let top = 0;
  for (const root of [clientName, ...calls.map(({ from }) => from)]) {
    if (positions.has(root)) continue;
    const columns = columnsFrom(root, calls);
    const rowCount = Math.max(...columns.map(({ length }) => length));
    for (const [column, names] of columns.entries()) {
      const firstRow = top + (rowCount - names.length) / 2;
      for (const [row, name] of names.entries())
        positions.set(name, { x: column * pitch.x, y: (firstRow + row) * pitch.y });
    }
    top += rowCount;
  }
  for (const [index, { workload }] of tiers.filter((tier) => !positions.has(tier.workload)).entries()) {
    const row = top + Math.floor(index / unconnectedPerRow);
    positions.set(workload, { x: (index % unconnectedPerRow) * pitch.x, y: row * pitch.y });
  }
  return positions;
}

function columnsFrom(root: string, calls: readonly Call[]): string[][] {
  const neighborsOf = (name: string): string[] =>
    calls.flatMap(({ from, to }) => (from === name || to === name ? [from, to] : []));
  const columns: string[][] = [];
  let column = [root];
  while (column.length > 0) {
    columns.push(column);
    const placed = new Set(columns.flat());
    column = [...new Set(column.flatMap(neighborsOf))].filter((name) => !placed.has(name));
  }
  return columns;
}

function drawCall({ from, to, kind, ports }: Call, positions: ReadonlyMap<string, Point>): Markup {
  const start = positions.get(from);
  const end = positions.get(to);
  if (start === undefined || end === undefined) throw new Error(`expected positions for ${from} and ${to}`);
  return element(
    'path',
    { class: `call-${kind}`, d: curve({ start, end }), 'marker-end': 'url(#call-arrow)' },
    element('title', {}, `${from} -> ${to}${ports.length === 0 ? '' : `, port ${ports.join(', ')}`}`),
  );
}

/** Forward, backward and same-column calls attach at different heights, so that they do not overlap. */
function curve({ start, end }: Record<'start' | 'end', Point>): string {
  const startX = start.x + (end.x < start.x ? 0 : box.width);
  const endX = end.x + (end.x > start.x ? 0 : box.width);
  const isSameColumn = start.x === end.x;
  const offset = box.height * (end.x > start.x ? 0.5 : 0.7);
  const startY = start.y + (isSameColumn ? box.height * 0.85 : offset);
  const endY = end.y + (isSameColumn ? box.height * 0.2 : offset);
  const bendX = isSameColumn ? startX + (pitch.x - box.width) / 2 : (startX + endX) / 2;
  return `M${startX} ${startY}C${bendX} ${startY} ${bendX} ${endY} ${endX} ${endY}`;
}

function drawTier(workload: string, { x, y }: Point, { tiers }: Scope): Markup {
  const tier = tiers.find((item) => item.workload === workload);
  const name = shortName(workload, tiers);
  // The names of one Helm release differ at their ends.
  const label = name.length > nameLengthMax ? `${name.slice(0, 5)}…${name.slice(6 - nameLengthMax)}` : name;
  const centered = { x: box.width / 2, 'text-anchor': 'middle' };
  return element(
    'g',
    { class: tier && `tier-${tier.isTargeted ? tier.decidedBy : 'none'}`, transform: `translate(${x} ${y})` },
    element('title', {}, tier ? `${workload}: ${deciderText(tier)}` : workload),
    element('rect', { ...box, rx: tier ? 6 : box.height / 2 }),
    element('text', { class: 'tier-name', y: tier ? 19 : 26, ...centered }, label),
    tier &&
      element('text', { y: 35, ...centered }, tier.isTargeted ? tierLabels[tier.decidedBy] : 'not targeted'),
  );
}
