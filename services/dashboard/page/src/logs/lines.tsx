import { gapText } from '@kubelab/history/log-gaps';
import type { LogLine } from '@kubelab/history/logs';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { clockText } from '../model/format.js';
import { podLink } from '../objects/links.js';
import { splitAtMatches } from '../objects/model/log-lines.js';
import { link } from '../router.js';
import { session } from '../session.js';
import { useSize } from '../ui/use-size.js';
import { formatLogLine, type LogRows } from './model/rows.js';
import { applyViewChanges, fromSearchPattern, type LogViewState, logsLink } from './model/view-state.js';

/** The height of `.o-log-line`. */
const linePixels = 19;
const overscanRows = 20;
/** Longer lines are truncated in the list. The details panel shows the full line. */
const rowCharactersMax = 1_000;
const contextMs = 10_000;

const sourceFilterOf = ({ component, namespace, pod }: LogLine): LogViewState =>
  component === undefined ? { namespace, pod } : { component };
const sourceNameOf = ({ component, namespace, pod }: LogLine) => component ?? `${namespace}/${pod}`;

/**
 * A virtualized list of log lines. The list stays scrolled to the newest line unless the user has scrolled
 * up.
 */
export function LogLineList(
  props: Pick<LogRows, 'rows' | 'firstRowNumber'> & { readonly viewState: LogViewState },
) {
  const { rows, firstRowNumber, viewState } = props;
  const listRef = useRef<HTMLDivElement>(null);
  const { height } = useSize(listRef);
  const scrollState = useRef({ firstNumber: firstRowNumber, top: 0, isAtEnd: true });
  const [scrollOffset, setScrollOffset] = useState(Number.POSITIVE_INFINITY);
  const [openLine, setOpenLine] = useState<LogLine | undefined>(undefined);
  useLayoutEffect(() => {
    const element = listRef.current;
    if (element === null) return;
    const rowsAddedAbove = scrollState.current.firstNumber - firstRowNumber;
    // After older lines were loaded, scroll so that the newest of them are visible.
    const shiftPixels = rowsAddedAbove * linePixels - (rowsAddedAbove > 0 ? height / 2 : 0);
    const staysAtEnd = scrollState.current.isAtEnd && rowsAddedAbove <= 0 && openLine === undefined;
    if (staysAtEnd) element.scrollTop = element.scrollHeight;
    else if (rowsAddedAbove !== 0)
      element.scrollTop = rowsAddedAbove > 0 ? shiftPixels : scrollState.current.top + shiftPixels;
    scrollState.current = { firstNumber: firstRowNumber, top: element.scrollTop, isAtEnd: staysAtEnd };
    setScrollOffset(element.scrollTop);
  }, [rows, height]);
  const visibleRowCount = Math.ceil(height / linePixels);
  const firstRendered = Math.max(
    0,
    Math.min(Math.floor(scrollOffset / linePixels), rows.length - visibleRowCount) - overscanRows,
  );
  return (
    <>
      <div
        class="o-log l-lines mono"
        role="log"
        aria-label="Log lines"
        aria-live="off"
        // biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls, so it must be reachable by keys.
        tabIndex={0}
        ref={listRef}
        onScroll={({ currentTarget: { scrollTop, clientHeight, scrollHeight } }) => {
          scrollState.current.top = scrollTop;
          scrollState.current.isAtEnd = scrollTop + clientHeight >= scrollHeight - linePixels;
          setScrollOffset(scrollTop);
        }}
      >
        <div class="o-log-all" style={{ height: `${rows.length * linePixels}px` }}>
          <div style={{ transform: `translateY(${firstRendered * linePixels}px)` }}>
            {rows
              .slice(firstRendered, firstRendered + visibleRowCount + 2 * overscanRows)
              .map((row, index) =>
                'gap' in row ? (
                  <div key={firstRowNumber + firstRendered + index} class="o-log-line l-gap">
                    <span class="l-time">{clockText(row.gap.timeMs)}</span> {gapText(row.gap)}
                  </div>
                ) : (
                  <Row
                    key={firstRowNumber + firstRendered + index}
                    line={row.line}
                    viewState={viewState}
                    isOpen={row.line === openLine}
                    onOpen={setOpenLine}
                  />
                ),
              )}
          </div>
        </div>
      </div>
      {openLine === undefined ? null : <LineDetails line={openLine} onClose={() => setOpenLine(undefined)} />}
    </>
  );
}

function Row(props: {
  readonly line: LogLine;
  readonly viewState: LogViewState;
  readonly isOpen: boolean;
  readonly onOpen: (line: LogLine | undefined) => void;
}) {
  const { line, viewState, isOpen } = props;
  const { level, text } = formatLogLine(line);
  const preview = text.split('\n', 2).join(' ').slice(0, rowCharactersMax);
  return (
    <div class={`o-log-line${isOpen ? ' o-log-current' : ''}`} data-level={level}>
      <button
        type="button"
        class="l-time"
        title="Details"
        aria-expanded={isOpen}
        onClick={() => props.onOpen(isOpen ? undefined : line)}
      >
        {clockText(line.timeMs)}
      </button>{' '}
      <a
        class="l-source"
        href={logsLink(applyViewChanges(viewState, sourceFilterOf(line)))}
        title={`Only lines of ${sourceNameOf(line)}`}
      >
        {line.component ?? (viewState.pod === undefined ? line.pod : line.container)}
      </a>{' '}
      {line.traceId === undefined ? null : (
        <a class="l-trace" href={traceLink(line.traceId)} title="Show the trace">
          {line.traceId.slice(0, 8)}
        </a>
      )}
      <span class="l-text">
        {level === 'warn' || level === 'error' ? `${level}: ` : ''}
        {splitAtMatches(preview, fromSearchPattern(viewState.grep) ?? '').map((piece, index) =>
          index % 2 === 1 ? <mark key={index}>{piece}</mark> : piece,
        )}
        {preview.length < text.length ? ' …' : ''}
      </span>
    </div>
  );
}

/** Only operators may see traces. Other users get a link to the trace's log lines. */
function traceLink(traceId: string): string {
  return session.value?.operator === true ? link('/traces', traceId) : logsLink({ traceId });
}

function LineDetails({ line, onClose }: { readonly line: LogLine; readonly onClose: () => void }) {
  const { timeMs, namespace, pod, container, node, stream, traceId } = line;
  const { level, text } = formatLogLine(line);
  const contextPeriod = { sinceMs: Math.floor(timeMs - contextMs), untilMs: Math.ceil(timeMs + contextMs) };
  const facts = [new Date(timeMs).toISOString(), level, container && `container ${container}`, stream, node];
  return (
    <section class="l-details card" aria-label="Details of the line">
      <header>
        <strong>{sourceNameOf(line)}</strong>
        <span class="muted">{facts.filter((fact) => fact !== undefined).join(' · ')}</span>
        <button type="button" class="button button-small" onClick={onClose}>
          Close
        </button>
      </header>
      <pre>{text}</pre>
      <footer>
        <a href={logsLink({ ...sourceFilterOf(line), ...contextPeriod })}>
          Surrounding lines from this source
        </a>
        <a href={logsLink(contextPeriod)}>Surrounding lines from all sources</a>
        {traceId === undefined ? null : <a href={logsLink({ traceId })}>All lines of the trace</a>}
        {namespace === undefined || pod === undefined ? null : (
          <a href={podLink(namespace, pod)}>Open the pod</a>
        )}
      </footer>
    </section>
  );
}
