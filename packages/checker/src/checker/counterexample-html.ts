import type { Counterexample } from './counterexample.js';
import { counterexampleSignature } from './counterexample-signature.js';
import type { HistoryEntry, Model } from './model.js';

/**
 * Sizes in CSS pixels. Times are drawn in order, not to scale: each distinct timestamp gets one column. A
 * counterexample is minimized, so it has few timestamps.
 */
const rowHeight = 64;
const barHeight = 22;
const columnWidthMin = 34;
const characterWidth = 7.3;
const topMargin = 58;

interface Bar {
  readonly entry: HistoryEntry<unknown>;
  readonly call: string;
  readonly answer: string;
  readonly row: number;
  readonly startColumn: number;
  /** Column of the return, or the last column when the response was lost. */
  readonly endColumn: number;
  /**
   * The operation's position, from 1, in the longest valid sequential order that the checker found. It is 0
   * if the operation is not in that order.
   */
  readonly orderPosition: number;
  /** Whether this is the operation that the checker could not add to that order. */
  readonly isUnplaceable: boolean;
}

/**
 * Renders a linearizability counterexample as a self-contained HTML page. It shows a timeline (a row for each
 * client, a bar from call to return for each operation) with the longest order found drawn through it. The
 * operation that has no place in that order is red. A table lists the same operations.
 */
export function counterexampleHtml<State, Operation>(
  counterexample: Counterexample<State, Operation>,
  options: { readonly title: string; readonly notes?: readonly string[] },
): string {
  const { model, history, order, partition } = counterexample;
  const bars = layOutBars(counterexample);
  const unplaceableBar = bars.find((bar) => bar.isUnplaceable);
  const finalState = order.placed.at(-1)?.state ?? model.initialState;
  const explanation =
    unplaceableBar === undefined
      ? 'No order of these operations explains all responses.'
      : `After the operations that could be placed, the state is <code>${escapeHtml(model.describeState(finalState))}</code>: ` +
        `<code class="stuck">${escapeHtml(unplaceableBar.call)}</code> cannot have answered <code class="stuck">${escapeHtml(unplaceableBar.answer)}</code>, and no other order does better.`;
  const rows = [...bars]
    .sort((a, b) => a.entry.calledAtMs - b.entry.calledAtMs)
    .map((bar) => tableRow(bar, firstCallTime(history)))
    .join('\n');
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${escapeHtml(options.title)}</title>
<style>${pageStyle}</style>
</head>
<body>
<main>
<h1>${escapeHtml(options.title)}</h1>
<p><strong>${escapeHtml(partition)}</strong> (${escapeHtml(model.name)}) is not linearizable.
Of ${counterexample.originalOperationCount} operations these ${history.length} ${counterexampleSignature}</p>
<p>${explanation}</p>
<div class="scroll">
${counterexampleSvg(counterexample)}
</div>
<p class="legend"><span class="key done"></span> placed, numbered in the order found
<span class="key left"></span> not placed <span class="key red"></span> has no place
<span class="key lost"></span> not answered in time: took effect at any time later, or never</p>
<table>
<thead><tr><th>order</th><th>client</th><th>operation</th><th>answer</th>
<th class="number">called ms</th><th class="number">answered ms</th></tr></thead>
<tbody>
${rows}
</tbody>
</table>
${(options.notes ?? []).map((note) => `<p class="note">${escapeHtml(note)}</p>`).join('\n')}
</main>
</body>
</html>
`;
}

/** The timeline alone, as an SVG with its own styles for light and dark mode. */
export function counterexampleSvg<State, Operation>(
  counterexample: Counterexample<State, Operation>,
): string {
  const bars = layOutBars(counterexample);
  const clients = [...new Set(bars.map((bar) => bar.entry.client))].sort();
  const leftMargin = 34 + Math.max(5, ...clients.map((client) => client.length)) * characterWidth;
  const edges = columnEdges(bars, leftMargin);
  const width = (edges.at(-1) ?? leftMargin) + 30;
  const height = topMargin + clients.length * rowHeight + 34;
  const columnX = (column: number) => edges[column] ?? leftMargin;
  const rowY = (row: number) => topMargin + row * rowHeight + 26;
  const lanes = clients.map(
    (client, row) =>
      `<text class="client" x="${leftMargin - 14}" y="${rowY(row) + 15}" text-anchor="end">${escapeHtml(client)}</text>` +
      `<line class="lane" x1="${leftMargin}" x2="${width - 12}" y1="${rowY(row) + barHeight / 2}" y2="${rowY(row) + barHeight / 2}"/>`,
  );
  const label = `${counterexample.history.length} operations that no order explains`;
  const sizeAttributes = `viewBox="0 0 ${width} ${height}" width="${width}" height="${height}"`;
  return `<svg xmlns="http://www.w3.org/2000/svg" ${sizeAttributes} role="img" aria-label="${label}">
<style>${svgStyle}</style>
${lanes.join('\n')}
${ticksSvg(bars, columnX, height, firstCallTime(counterexample.history))}
${stateChangesSvg(counterexample, bars, columnX, rowY)}
${bars.map((bar) => barSvg(bar, columnX, rowY, width)).join('\n')}
${orderSvg(counterexample, bars, columnX, rowY)}
<text class="client" x="${leftMargin - 14}" y="${topMargin - 18}" text-anchor="end">state</text>
</svg>`;
}

function layOutBars<State, Operation>(counterexample: Counterexample<State, Operation>): Bar[] {
  const { model, history, order } = counterexample;
  const times = [
    ...new Set(history.flatMap((entry) => [entry.calledAtMs, entry.returnedAtMs]).filter(Number.isFinite)),
  ].sort((a, b) => a - b);
  const clients = [...new Set(history.map((entry) => entry.client))].sort();
  return history.map((entry) => ({
    entry,
    ...describeEntry(model, entry),
    row: clients.indexOf(entry.client),
    startColumn: times.indexOf(entry.calledAtMs),
    endColumn: Number.isFinite(entry.returnedAtMs) ? times.indexOf(entry.returnedAtMs) : times.length,
    orderPosition: order.placed.findIndex((placed) => placed.entry === entry) + 1,
    isUnplaceable: entry === order.unplaceable,
  }));
}

/** Shows "?" as the response of a write whose response was lost. */
function describeEntry<State, Operation>(model: Model<State, Operation>, entry: HistoryEntry<Operation>) {
  const { call, response } = model.describe(entry.operation);
  return { call, answer: response === 'ok' && !Number.isFinite(entry.returnedAtMs) ? '?' : response };
}

/** The x position of each column. Columns are wide enough for the labels of each bar. */
function columnEdges(bars: readonly Bar[], leftMargin: number): number[] {
  const columnCount = Math.max(...bars.map((bar) => bar.endColumn)) + 1;
  const widths = Array.from({ length: columnCount - 1 }, () => columnWidthMin);
  for (const bar of [...bars].sort((a, b) => a.endColumn - a.startColumn - (b.endColumn - b.startColumn))) {
    const neededWidth = Math.max(bar.call.length, bar.answer.length + 3, 6) * characterWidth + 26;
    const currentWidth = widths.slice(bar.startColumn, bar.endColumn).reduce((sum, width) => sum + width, 0);
    const columns = bar.endColumn - bar.startColumn;
    if (columns === 0 || currentWidth >= neededWidth) continue;
    for (let column = bar.startColumn; column < bar.endColumn; column += 1)
      widths[column] = (widths[column] ?? columnWidthMin) + (neededWidth - currentWidth) / columns;
  }
  const edges = [leftMargin + 10];
  for (const width of widths) edges.push((edges.at(-1) ?? leftMargin) + width);
  return edges;
}

function ticksSvg(
  bars: readonly Bar[],
  columnX: (column: number) => number,
  height: number,
  startMs: number,
): string {
  const timeByColumn = new Map<number, number>();
  for (const { entry, startColumn, endColumn } of bars) {
    timeByColumn.set(startColumn, entry.calledAtMs);
    if (Number.isFinite(entry.returnedAtMs)) timeByColumn.set(endColumn, entry.returnedAtMs);
  }
  let nextFreeX = 0;
  return [...timeByColumn]
    .sort(([a], [b]) => a - b)
    .map(([column, ms]) => {
      const line = `<line class="tick" x1="${columnX(column)}" x2="${columnX(column)}" y1="${topMargin - 8}" y2="${height - 30}"/>`;
      const text = `${(ms - startMs).toFixed(1)} ms`;
      if (columnX(column) < nextFreeX) return line;
      nextFreeX = columnX(column) + text.length * characterWidth + 8;
      return `${line}<text class="time" x="${columnX(column)}" y="${height - 12}" text-anchor="middle">${text}</text>`;
    })
    .join('\n');
}

function barSvg(
  bar: Bar,
  columnX: (column: number) => number,
  rowY: (row: number) => number,
  width: number,
): string {
  const isResponseLost = !Number.isFinite(bar.entry.returnedAtMs);
  const cssClass = bar.isUnplaceable ? 'red' : bar.orderPosition > 0 ? 'done' : 'left';
  const x1 = columnX(bar.startColumn);
  const x2 = isResponseLost ? width - 14 : Math.max(columnX(bar.endColumn), x1 + 8);
  const row = rowY(bar.row);
  return (
    `<g class="${cssClass}${isResponseLost ? ' lost' : ''}"><title>${escapeHtml(`${bar.entry.client}: ${bar.call} -> ${bar.answer}`)}</title>` +
    `<rect x="${x1}" y="${row}" width="${x2 - x1}" height="${barHeight}" rx="5"/>` +
    `<text class="call" x="${x1 + 2}" y="${row - 6}">${escapeHtml(bar.call)}</text>` +
    `<text class="answer" x="${x1 + (bar.orderPosition > 0 ? 26 : 9)}" y="${row + 15.5}">${escapeHtml(bar.answer)}</text></g>`
  );
}

interface LinearizationPoint {
  readonly x: number;
  readonly y: number;
  readonly orderPosition: number;
  readonly state: string;
}

/** The points of the timeline where the placed operations took effect. Their x positions only increase. */
function linearizationPoints<State, Operation>(
  counterexample: Counterexample<State, Operation>,
  bars: readonly Bar[],
  columnX: (column: number) => number,
  rowY: (row: number) => number,
): LinearizationPoint[] {
  let stepX = 0;
  return counterexample.order.placed.flatMap(({ entry, state }) => {
    const bar = bars.find((candidate) => candidate.entry === entry);
    if (bar === undefined) return [];
    stepX = Math.max(stepX + 16, columnX(bar.startColumn) + 13);
    return [
      {
        x: stepX,
        y: rowY(bar.row) + barHeight / 2,
        orderPosition: bar.orderPosition,
        state: counterexample.model.describeState(state),
      },
    ];
  });
}

/** Prints the state above each step that changed it, with a line down to that step. */
function stateChangesSvg<State, Operation>(
  counterexample: Counterexample<State, Operation>,
  bars: readonly Bar[],
  columnX: (column: number) => number,
  rowY: (row: number) => number,
): string {
  let nextFreeX = 0;
  let previousState = counterexample.model.describeState(counterexample.model.initialState);
  return linearizationPoints(counterexample, bars, columnX, rowY)
    .filter((step) => {
      const changed = step.state !== previousState;
      previousState = step.state;
      return changed;
    })
    .map((step) => {
      const text = step.state.length > 26 ? `${step.state.slice(0, 25)}…` : step.state;
      const from = Math.max(step.x, nextFreeX);
      nextFreeX = from + (text.length + 2) * characterWidth;
      return (
        `<line class="effect" x1="${step.x}" x2="${step.x}" y1="${topMargin - 12}" y2="${step.y - 9}"/>` +
        `<text class="state" x="${from - 4}" y="${topMargin - 18}">${escapeHtml(text)}</text>`
      );
    })
    .join('\n');
}

function orderSvg<State, Operation>(
  counterexample: Counterexample<State, Operation>,
  bars: readonly Bar[],
  columnX: (column: number) => number,
  rowY: (row: number) => number,
): string {
  const points = linearizationPoints(counterexample, bars, columnX, rowY);
  const path = points.map((point, step) => `${step === 0 ? 'M' : 'L'}${point.x} ${point.y}`).join(' ');
  const dots = points.map(
    (point) =>
      `<circle cx="${point.x}" cy="${point.y}" r="9"/>` +
      `<text class="place" x="${point.x}" y="${point.y + 4}" text-anchor="middle">${point.orderPosition}</text>`,
  );
  return `<path class="order" d="${path}"/>\n<g class="dots">${dots.join('')}</g>`;
}

function tableRow(bar: Bar, startMs: number): string {
  const formatTime = (ms: number) => (Number.isFinite(ms) ? (ms - startMs).toFixed(1) : 'never');
  const positionText = bar.isUnplaceable
    ? 'no place'
    : bar.orderPosition > 0
      ? String(bar.orderPosition)
      : '-';
  return (
    `<tr${bar.isUnplaceable ? ' class="stuck"' : ''}><td>${positionText}</td><td>${escapeHtml(bar.entry.client)}</td><td>${escapeHtml(bar.call)}</td>` +
    `<td>${escapeHtml(bar.answer)}</td><td class="number">${formatTime(bar.entry.calledAtMs)}</td><td class="number">${formatTime(bar.entry.returnedAtMs)}</td></tr>`
  );
}

function firstCallTime(history: readonly HistoryEntry<unknown>[]): number {
  return Math.min(...history.map((entry) => entry.calledAtMs));
}

function escapeHtml(text: string): string {
  return text.replace(/[&<>"]/g, (character) => `&#${character.charCodeAt(0)};`);
}

const lightColours =
  '--ink:#1b1f24;--dim:#66707c;--line:#d4dae1;--paper:#ffffff;--blue:#dbe9fb;--blue-edge:#2f6fc4;--grey:#eceff3;--grey-edge:#8b95a1;--red:#fde0de;--red-edge:#c62f28';
const darkColours =
  '--ink:#e6eaef;--dim:#98a3af;--line:#343c46;--paper:#14181d;--blue:#1c3556;--blue-edge:#6aa6f2;--grey:#262d36;--grey-edge:#7d8895;--red:#4d1d1b;--red-edge:#ff7a70';

const svgStyle = `
svg{${lightColours};background:var(--paper);font:12px ui-monospace,Menlo,Consolas,monospace}
@media (prefers-color-scheme:dark){svg{${darkColours}}}
text{fill:var(--ink)}
.call,.state{paint-order:stroke;stroke:var(--paper);stroke-width:4px;stroke-linejoin:round}
.client{font-weight:600}.time,.state{fill:var(--dim);font-size:11px}
.lane{stroke:var(--line)}.tick{stroke:var(--line);stroke-dasharray:2 4}
rect{stroke-width:1.5}
.done rect{fill:var(--blue);stroke:var(--blue-edge)}
.left rect{fill:var(--grey);stroke:var(--grey-edge)}
.red rect{fill:var(--red);stroke:var(--red-edge);stroke-width:2.5}.red text{fill:var(--red-edge);font-weight:700}
.lost rect{stroke-dasharray:6 4;fill-opacity:.45}
.order{fill:none;stroke:var(--blue-edge);stroke-width:2;stroke-linejoin:round;opacity:.55}
.effect{stroke:var(--blue-edge);stroke-dasharray:1 3}
.dots circle{fill:var(--blue-edge)}.place{fill:var(--paper);font-weight:700;font-size:11px}
`;

const pageStyle = `
:root{${lightColours};color-scheme:light dark}
@media (prefers-color-scheme:dark){:root{${darkColours}}}
body{margin:0;background:var(--paper);color:var(--ink);font:15px/1.5 system-ui,sans-serif}
main{max-width:1200px;margin:0 auto;padding:28px 24px 60px}
h1{font-size:22px;margin:0 0 12px}
code{font:13px ui-monospace,Menlo,Consolas,monospace;background:var(--grey);padding:1px 5px;border-radius:4px}
.stuck{color:var(--red-edge)}tr.stuck td{font-weight:600}
.scroll{overflow-x:auto;border:1px solid var(--line);border-radius:8px;margin:18px 0 10px}
.scroll svg{display:block}
.legend,.note{color:var(--dim);font-size:13px}
.key{display:inline-block;width:22px;height:11px;border-radius:3px;border:1.5px solid;margin:0 5px 0 14px;vertical-align:-1px}
.legend .key:first-child{margin-left:0}
.key.done{background:var(--blue);border-color:var(--blue-edge)}.key.left{background:var(--grey);border-color:var(--grey-edge)}
.key.red{background:var(--red);border-color:var(--red-edge)}.key.lost{border:1.5px dashed var(--grey-edge)}
table{border-collapse:collapse;margin-top:18px;font:13px ui-monospace,Menlo,Consolas,monospace}
th{text-align:left;color:var(--dim);font-weight:600}th,td{padding:5px 18px 5px 0;border-bottom:1px solid var(--line);vertical-align:top}
.number{text-align:right}
`;
