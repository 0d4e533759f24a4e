import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { nowMs } from './clock.js';
import { type Column, cellText, type Row, type SortOrder } from './model/table.js';
import { RestartsText } from './restarts-text.js';

/** All rows have the same height, so the position of a row can be computed from its index. */
const rowPixels = 32;
const overscanRows = 8;
/** The number of rows that determine the width of the columns. */
const sampleRows = 300;
const columnCharactersMin = 5;
const columnCharactersMax = 44;

export interface VirtualTableProps {
  readonly label: string;
  readonly columns: readonly Column[];
  readonly rows: readonly Row[];
  readonly order: SortOrder;
  readonly onSort: (order: SortOrder) => void;
  readonly linkOf: (row: Row) => string;
}

/**
 * A table with thousands of rows, of which only the visible rows are rendered. For assistive technology it is
 * a grid: the table has the focus, arrow keys, Page Up and Down, Home and End move the active row, and Enter
 * opens it.
 */
export function VirtualTable({ label, columns, rows, order, onSort, linkOf }: VirtualTableProps) {
  const bodyRef = useRef<HTMLDivElement>(null);
  const [viewport, setViewport] = useState({ top: 0, height: 600 });
  const [activeKey, setActiveKey] = useState('');
  useLayoutEffect(() => {
    const element = bodyRef.current;
    if (element === null) return;
    const measure = () => setViewport({ top: element.scrollTop, height: element.clientHeight });
    measure();
    const observer = new ResizeObserver(measure);
    observer.observe(element);
    return () => observer.disconnect();
  }, []);
  const firstIndex = Math.max(0, Math.floor(viewport.top / rowPixels) - overscanRows);
  const endIndex = Math.min(
    rows.length,
    Math.ceil((viewport.top + viewport.height) / rowPixels) + overscanRows,
  );
  const now = nowMs.value;
  const template = useGridTemplate(columns, rows, now);
  const activeIndex = rows.findIndex(({ key }) => key === activeKey);
  const onKeyDown = (event: KeyboardEvent) => {
    // Ignore keys that are pressed on the sort buttons.
    if (event.target !== event.currentTarget) return;
    const rowsPerPage = Math.max(1, Math.floor(viewport.height / rowPixels) - 1);
    const nextIndex = rowIndexAfterKey(event.key, activeIndex, rows.length, rowsPerPage);
    const row = rows[nextIndex ?? activeIndex];
    if (event.key === 'Enter' && row !== undefined) location.hash = linkOf(row).slice(1);
    if (nextIndex === undefined || row === undefined) return;
    event.preventDefault();
    setActiveKey(row.key);
    const top = nextIndex * rowPixels;
    if (bodyRef.current === null) return;
    if (top < bodyRef.current.scrollTop) bodyRef.current.scrollTop = top;
    else if (top + rowPixels > bodyRef.current.scrollTop + viewport.height)
      bodyRef.current.scrollTop = top + rowPixels - viewport.height;
  };
  return (
    <div
      class="o-grid"
      role="grid"
      aria-label={label}
      aria-rowcount={rows.length + 1}
      aria-colcount={columns.length}
      aria-activedescendant={
        activeIndex >= firstIndex && activeIndex < endIndex ? `row-${activeKey}` : undefined
      }
      tabIndex={0}
      onKeyDown={onKeyDown}
    >
      <div class="o-grid-head" role="row" aria-rowindex={1} style={{ gridTemplateColumns: template }}>
        {columns.map((column, index) => (
          <HeaderCell key={column.name} column={column} index={index} order={order} onSort={onSort} />
        ))}
      </div>
      <div
        class="o-grid-body"
        role="presentation"
        ref={bodyRef}
        onScroll={(event) =>
          setViewport({ top: event.currentTarget.scrollTop, height: event.currentTarget.clientHeight })
        }
      >
        <div class="o-grid-all" role="presentation" style={{ height: `${rows.length * rowPixels}px` }}>
          {rows.slice(firstIndex, endIndex).map((row, index) => (
            <GridRow
              key={row.key}
              row={row}
              index={firstIndex + index}
              columns={columns}
              template={template}
              now={now}
              isActive={row.key === activeKey}
              href={linkOf(row)}
              onChoose={() => setActiveKey(row.key)}
            />
          ))}
        </div>
      </div>
    </div>
  );
}

function GridRow(props: {
  readonly row: Row;
  readonly index: number;
  readonly columns: readonly Column[];
  readonly template: string;
  readonly now: number;
  readonly isActive: boolean;
  readonly href: string;
  readonly onChoose: () => void;
}) {
  const { row, index, columns, template, now, isActive, href } = props;
  return (
    <div
      class={`o-grid-row${row.isDeleting ? ' o-deleting' : ''}`}
      role="row"
      id={`row-${row.key}`}
      aria-rowindex={index + 2}
      aria-selected={isActive}
      style={{ gridTemplateColumns: template, transform: `translateY(${index * rowPixels}px)` }}
      onClick={props.onChoose}
      onDblClick={() => {
        location.hash = href.slice(1);
      }}
    >
      {columns.map((column, columnIndex) => {
        const text = cellText(row, column, columnIndex, now);
        return (
          <div role="gridcell" key={column.name} class={cellClass(column, text)} title={text}>
            {column.name === 'Name' ? (
              <a href={href} tabIndex={-1}>
                {text}
              </a>
            ) : column.name === 'Restarts' && text.endsWith(' ago)') ? (
              <RestartsText key={text} row={row} listedText={text} nowMs={now} />
            ) : (
              text
            )}
          </div>
        );
      })}
    </div>
  );
}

function HeaderCell(props: {
  readonly column: Column;
  readonly index: number;
  readonly order: SortOrder;
  readonly onSort: (order: SortOrder) => void;
}) {
  const { column, index, order } = props;
  const isSorted = order.column === index;
  return (
    <div role="columnheader" aria-sort={isSorted ? (order.descending ? 'descending' : 'ascending') : 'none'}>
      <button
        type="button"
        title={column.description}
        class={isSorted ? 'o-sorted' : ''}
        onClick={() => props.onSort({ column: index, descending: isSorted && !order.descending })}
      >
        {column.name}
        <span aria-hidden="true">{isSorted ? (order.descending ? '↓' : '↑') : ''}</span>
      </button>
    </div>
  );
}

function rowIndexAfterKey(
  key: string,
  index: number,
  count: number,
  rowsPerPage: number,
): number | undefined {
  const indexByKey: Readonly<Record<string, number>> = {
    ArrowDown: index + 1,
    ArrowUp: index - 1,
    PageDown: index + rowsPerPage,
    PageUp: index - rowsPerPage,
    Home: 0,
    End: count - 1,
  };
  const nextIndex = indexByKey[key];
  return nextIndex === undefined || count === 0 ? undefined : Math.max(0, Math.min(count - 1, nextIndex));
}

const healthyStatus =
  /^(Running|Ready|Active|Bound|Completed|Complete|Available|True|Established|Succeeded)$/;
const failedStatus = /BackOff|Err|Fail|Error|NotReady|Evicted|OOM|Lost|Unknown/;
const waitingStatus =
  /^(Pending|ContainerCreating|PodInitializing|Terminating|Init:.*|.*SchedulingDisabled.*|Released)$/;

/** Returns a colour for common words in the columns that show the state. */
function cellClass(column: Column, text: string): string {
  if (column.type === 'integer' || column.type === 'number') return 'number';
  if (!/^(Status|State|Phase)$/.test(column.name)) return column.name === 'Name' ? 'o-name' : '';
  if (failedStatus.test(text)) return 'o-bad';
  if (waitingStatus.test(text)) return 'o-warn';
  return healthyStatus.test(text) ? 'o-good' : '';
}

/**
 * Computes the widths of the columns from their texts. Wide columns share the remaining space. Computed again
 * if the columns change or if there are many more rows.
 */
function useGridTemplate(columns: readonly Column[], rows: readonly Row[], now: number): string {
  const cache = useRef({ columns, rows: -1, template: '' });
  const hasDoubled = rows.length > 2 * cache.current.rows;
  if (cache.current.columns !== columns || cache.current.rows <= 0 || hasDoubled) {
    const sample = rows.slice(0, sampleRows);
    const widths = columns.map((column, index) =>
      sample.reduce(
        (longest, row) => Math.max(longest, cellText(row, column, index, now).length),
        column.name.length + 2,
      ),
    );
    const clampedWidths = widths.map((width) =>
      Math.max(columnCharactersMin, Math.min(columnCharactersMax, width)),
    );
    const template = clampedWidths.map((width) => `minmax(${Math.min(width, 24)}ch, ${width}fr)`).join(' ');
    cache.current = { columns, rows: rows.length, template };
  }
  return cache.current.template;
}
