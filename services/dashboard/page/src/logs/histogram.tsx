import { useState } from 'preact/hooks';
import { countText, durationText } from '../model/format.js';
import { histogramEndMs, type LogHistogram, periodOf } from './model/histogram.js';
import { formatLogTime } from './times.js';

const height = 100;
const arrowSteps: Readonly<Record<string, number>> = { ArrowLeft: -1, ArrowRight: 1 };

/** Shows the number of log lines over time. A click, a drag, or the arrow keys and Enter select a period. */
export function Histogram(props: {
  readonly histogram: LogHistogram;
  readonly onSelect: (period: { readonly sinceMs: number; readonly untilMs: number }) => void;
}) {
  const { histogram, onSelect } = props;
  const { counts, fromMs, bucketMs } = histogram;
  /** `cursorBucket` is the bucket under the pointer, and `anchorBucket` is the bucket where a drag began. */
  const [{ cursorBucket, anchorBucket }, setSelection] = useState<{
    cursorBucket?: number;
    anchorBucket?: number | undefined;
  }>({});
  const clamp = (bucket: number) => Math.max(0, Math.min(counts.length - 1, bucket));
  const bucketOf = (event: { clientX: number; currentTarget: Element }) => {
    const { left, width } = event.currentTarget.getBoundingClientRect();
    return clamp(Math.floor(((event.clientX - left) / width) * counts.length));
  };
  const [firstBucket, lastBucket] =
    cursorBucket === undefined
      ? [0, counts.length - 1]
      : [
          Math.min(cursorBucket, anchorBucket ?? cursorBucket),
          Math.max(cursorBucket, anchorBucket ?? cursorBucket),
        ];
  const period = periodOf(histogram, [firstBucket, lastBucket]);
  const lineCount = counts.slice(firstBucket, lastBucket + 1).reduce((total, count) => total + count, 0);
  const summary = `${countText(lineCount)} ${lineCount === 1 ? 'line' : 'lines'} from ${formatLogTime(period.sinceMs)} to ${formatLogTime(period.untilMs)}`;
  return (
    <figure class="l-histogram">
      <div
        class="l-bars"
        role="slider"
        tabIndex={0}
        aria-label="Log lines over time. Enter selects a time range, and Shift+Arrow extends the range"
        aria-valuemin={0}
        aria-valuemax={counts.length - 1}
        aria-valuenow={cursorBucket ?? lastBucket}
        aria-valuetext={summary}
        onPointerDown={(event) => {
          if (event.button !== 0) return;
          event.currentTarget.setPointerCapture(event.pointerId);
          setSelection({ cursorBucket: bucketOf(event), anchorBucket: bucketOf(event) });
        }}
        onPointerMove={(event) => {
          const bucket = bucketOf(event);
          setSelection((selection) => ({ ...selection, cursorBucket: bucket }));
        }}
        onPointerUp={(event) => {
          if (event.button === 0)
            onSelect(periodOf(histogram, [anchorBucket ?? bucketOf(event), bucketOf(event)]));
        }}
        onPointerLeave={() => setSelection({})}
        onBlur={() => setSelection({})}
        onKeyDown={({ key, shiftKey }) => {
          const step = arrowSteps[key];
          if (key === 'Enter') onSelect(period);
          if (step === undefined) return;
          setSelection({
            cursorBucket: clamp((cursorBucket ?? counts.length) + step),
            anchorBucket: shiftKey ? (anchorBucket ?? cursorBucket) : undefined,
          });
        }}
      >
        <svg viewBox={`0 0 ${counts.length} ${height}`} preserveAspectRatio="none" aria-hidden="true">
          {cursorBucket === undefined ? null : (
            <rect class="l-marked" x={firstBucket} width={lastBucket - firstBucket + 1} height={height} />
          )}
          <path d={barsPath(counts)} />
        </svg>
      </div>
      <figcaption class="muted number">
        <span>{formatLogTime(fromMs)}</span>
        <span>
          {cursorBucket === undefined
            ? `${countText(lineCount)} in total, ${durationText(bucketMs)} per bar. Drag to select a time range`
            : summary}
        </span>
        <span>{formatLogTime(histogramEndMs(histogram))}</span>
      </figcaption>
    </figure>
  );
}

/**
 * Returns the SVG path of the bars. Non-empty buckets get a minimum height, so that small counts stay
 * visible.
 */
function barsPath(counts: readonly number[]): string {
  const highestCount = Math.max(...counts);
  return counts
    .map((count, index) => {
      if (count === 0) return '';
      return `M${index + 0.08} ${height}v-${Math.max(4, Math.round((count / highestCount) * (height - 6)))}h0.84V${height}z`;
    })
    .join('');
}
