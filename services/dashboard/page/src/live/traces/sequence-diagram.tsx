import type { SpanRecord } from '@kubelab/telemetry';
import { useRef } from 'preact/hooks';
import { durationText } from '../../model/format.js';
import {
  buildSequence,
  type SequenceArrow,
  type SimplifiedNode,
  spanGroupOf,
  spanSubject,
} from '../../model/trace-layout.js';
import { useSize } from '../../ui/use-size.js';

const laneWidthMin = 130;
const laneWidthMax = 236;
const rowHeight = 34;
/** After a pause longer than this, there is more space before the next arrow. */
const pauseMs = 100;
const pauseHeight = 14;
const timeColumnWidth = 72;
const arrowsMax = 400;
const arrowheadLength = 7;
/** The average width of a letter in a label. */
const letterWidth = 7;

interface Row extends SequenceArrow {
  readonly y: number;
}

/** Shows a trace as a sequence diagram, with one vertical lane per component and one arrow per message. */
export function SequenceDiagram(props: {
  readonly nodes: readonly SimplifiedNode[];
  readonly startMs: number;
  readonly selectedSpan: SpanRecord | undefined;
  readonly selectSpan: (span: SpanRecord) => void;
}) {
  const { nodes, startMs, selectedSpan, selectSpan } = props;
  const frameRef = useRef<HTMLDivElement>(null);
  const availableWidth = useSize(frameRef).width - timeColumnWidth;
  const { lanes, arrows } = buildSequence(nodes);
  const laneWidth = Math.min(laneWidthMax, Math.max(laneWidthMin, availableWidth / lanes.length));
  const laneX = (name: string) => timeColumnWidth + (lanes.indexOf(name) + 0.5) * laneWidth;
  const rows = layOutRows(arrows.slice(0, arrowsMax));
  const [width, height] = [timeColumnWidth + lanes.length * laneWidth, (rows.at(-1)?.y ?? 0) + 20];
  return (
    <div class="card sequence" ref={frameRef}>
      <div class="sequence-lanes" style={{ width: `${width}px` }}>
        {lanes.map((name) => (
          <span key={name} style={{ left: `${laneX(name)}px` }}>
            {name}
          </span>
        ))}
      </div>
      <div class="sequence-body" style={{ width: `${width}px`, height: `${height}px` }}>
        <svg width={width} height={height} aria-hidden="true">
          {lanes.map((name) => (
            <line key={name} class="lane" x1={laneX(name)} x2={laneX(name)} y1="0" y2={height} />
          ))}
          {rows.map((row) => (
            <ActivationBar key={row.span.spanId} row={row} x={laneX(row.to)} rows={rows} />
          ))}
          {rows.map((row) => (
            <Arrow key={row.span.spanId} row={row} from={laneX(row.from)} to={laneX(row.to)} />
          ))}
        </svg>
        <ol>
          {rows.map(({ from, to, span, y }) => (
            <li key={span.spanId}>
              <span class="sequence-time number" style={{ top: `${y - 9}px` }}>
                +{durationText(span.startMs - startMs)}
              </span>
              <button
                type="button"
                class={`sequence-label ${from === to ? 'sequence-own' : ''}`}
                aria-pressed={selectedSpan?.spanId === span.spanId}
                title={`${from} to ${to}: ${span.name} ${spanSubject(span)}, ${durationText(span.endMs - span.startMs)}`}
                style={labelStyle(laneX(from), laneX(to), y, laneWidth)}
                onClick={() => selectSpan(span)}
              >
                <span class="visually-hidden">
                  {from} to {to}:{' '}
                </span>
                {span.name}{' '}
                <DurationLabel
                  span={span}
                  availableWidth={from === to ? laneWidth : Math.abs(laneX(to) - laneX(from))}
                />
              </button>
            </li>
          ))}
        </ol>
      </div>
      {arrows.length > arrowsMax ? (
        <p class="muted tree-more">{arrows.length - arrowsMax} more messages are in the causal tree.</p>
      ) : null}
    </div>
  );
}

/**
 * Shows the duration, unless the name fills the available space. The tooltip always includes the duration.
 */
function DurationLabel({
  span,
  availableWidth,
}: {
  readonly span: SpanRecord;
  readonly availableWidth: number;
}) {
  const text = durationText(span.endMs - span.startMs);
  return (span.name.length + text.length) * letterWidth > availableWidth ? null : (
    <span class="muted">{text}</span>
  );
}

function layOutRows(arrows: readonly SequenceArrow[]): Row[] {
  let y = 0;
  return arrows.map((arrow, index) => {
    const previousStartMs = arrows[index - 1]?.span.startMs ?? arrow.span.startMs;
    y += rowHeight + (arrow.span.startMs - previousStartMs > pauseMs ? pauseHeight : 0);
    return { ...arrow, y };
  });
}

/** The position of a label: above its arrow, or next to the dot that marks a span within one component. */
function labelStyle(from: number, to: number, y: number, laneWidth: number): Record<string, string> {
  // Place the label left of the dot, because the last lane has no room to its right.
  if (from === to)
    return { top: `${y - 9}px`, left: `${to - laneWidth + 10}px`, width: `${laneWidth - 18}px` };
  const width = Math.max(laneWidth, Math.abs(to - from)) - 14;
  return { top: `${y - 20}px`, left: `${(from + to - width) / 2}px`, width: `${width}px` };
}

/** A bar on the lane of the receiver, down to the last message that it sent as a result. */
function ActivationBar({
  row,
  x,
  rows,
}: {
  readonly row: Row;
  readonly x: number;
  readonly rows: readonly Row[];
}) {
  const lastCausedRow = rows.findLast(({ causeSpanId }) => causeSpanId === row.span.spanId);
  if (lastCausedRow === undefined || row.from === row.to || lastCausedRow.y <= row.y) return null;
  return <rect class="busy" x={x - 4} y={row.y} width="8" height={lastCausedRow.y - row.y} rx="3" />;
}

function Arrow({ row, from, to }: { readonly row: Row; readonly from: number; readonly to: number }) {
  const { y, span } = row;
  const classes = `arrow arrow-${span.error === '' ? spanGroupOf(span) : 'bad'}`;
  if (from === to) return <circle class={classes} cx={to} cy={y} r="4.5" />;
  const direction = Math.sign(to - from);
  const [start, end] = [from + direction * 5, to - direction * 5];
  const arrowheadBase = end - direction * arrowheadLength;
  return (
    <g class={classes}>
      <path d={`M${start} ${y}H${arrowheadBase}`} />
      <path d={`M${end} ${y}L${arrowheadBase} ${y - 4}V${y + 4}Z`} />
    </g>
  );
}
