import { isObject, type JsonObject } from '@kubelab/api/json';
import { formatAge } from '@kubelab/api/names';
import { listOf, stringOrEmpty } from '@kubelab/world/helpers';

/** A column of the apiserver's Table (meta.k8s.io/v1). */
export interface Column {
  readonly name: string;
  readonly type: string;
  readonly description: string;
  /** 0 is always shown, higher values only on request, as with `-o wide`. */
  readonly priority: number;
}

export type Cell = string | number | boolean | null;

/** A row of a Table: its cells, and the parts of its object that the dashboard needs. */
export interface Row {
  /** `NAMESPACE/NAME`, or `NAME`. */
  readonly key: string;
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly createdAtMs: number;
  readonly isDeleting: boolean;
  readonly cells: readonly Cell[];
}

/**
 * A row as received. `object` contains the whole object or only its metadata, as requested (`includeObject`).
 */
export interface RawRow {
  readonly cells: readonly unknown[];
  readonly object: JsonObject;
}

export interface Table {
  readonly columns: readonly Column[];
  readonly rows: readonly RawRow[];
  readonly resourceVersion: string;
  readonly continueToken: string;
}

/** Returns undefined if the value is not a Table. In a watch, only the first Table has column definitions. */
export function parseTable(value: unknown): Table | undefined {
  if (!isObject(value) || value.kind !== 'Table') return undefined;
  const metadata = isObject(value.metadata) ? value.metadata : {};
  return {
    columns: listOf(value.columnDefinitions).filter(isObject).map(parseColumn),
    rows: listOf(value.rows)
      .filter(isObject)
      .map(({ cells, object }) => ({ cells: listOf(cells), object: isObject(object) ? object : {} })),
    resourceVersion: stringOrEmpty(metadata.resourceVersion),
    continueToken: stringOrEmpty(metadata.continue),
  };
}

function parseColumn(value: Record<string, unknown>): Column {
  return {
    name: stringOrEmpty(value.name),
    type: stringOrEmpty(value.type),
    description: stringOrEmpty(value.description),
    priority: typeof value.priority === 'number' ? value.priority : 0,
  };
}

export function parseRow({ cells, object }: RawRow): Row {
  const metadata = isObject(object.metadata) ? object.metadata : {};
  const namespace = stringOrEmpty(metadata.namespace);
  const name = stringOrEmpty(metadata.name);
  return {
    key: keyOf(namespace, name),
    namespace,
    name,
    uid: stringOrEmpty(metadata.uid),
    createdAtMs: Date.parse(stringOrEmpty(metadata.creationTimestamp)),
    isDeleting: typeof metadata.deletionTimestamp === 'string',
    cells: cells.map(parseCell),
  };
}

export function keyOf(namespace: string, name: string): string {
  return namespace === '' ? name : `${namespace}/${name}`;
}

function parseCell(value: unknown): Cell {
  if (typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean') return value;
  return value === null || value === undefined ? null : JSON.stringify(value);
}

/**
 * Returns the current text of a cell. The Age column is computed from `nowMs`, because the server's value
 * goes stale.
 */
export function cellText(row: Row, column: Column, columnIndex: number, nowMs: number): string {
  if (column.name === 'Age' && !Number.isNaN(row.createdAtMs)) return formatAge(nowMs - row.createdAtMs);
  const cell = row.cells[columnIndex];
  return cell === null || cell === undefined ? '' : String(cell);
}

const namespaceColumn: Column = { name: 'Namespace', type: 'string', description: '', priority: 0 };
/** A phone has room for about two columns, so these come first. */
const phoneColumns = ['Name', 'Status', 'Ready'];

/** Selects and orders the columns of a list. Unlike kubectl, it always includes a pod's node. */
export function selectColumns(
  allColumns: readonly Column[],
  { isWide, isPhone, showNamespace }: Readonly<Record<'isWide' | 'isPhone' | 'showNamespace', boolean>>,
): { readonly column: Column; readonly cellOf: (row: Row) => Cell }[] {
  const visibleColumns = allColumns
    .map((column, index) => ({ column, cellOf: (row: Row) => row.cells[index] ?? null }))
    .filter(({ column }) => isWide || column.priority === 0 || column.name === 'Node');
  const namespace = showNamespace ? [{ column: namespaceColumn, cellOf: (row: Row) => row.namespace }] : [];
  if (!isPhone) return [...namespace, ...visibleColumns];
  const leadingColumns = phoneColumns.flatMap((name) =>
    visibleColumns.filter(({ column }) => column.name === name),
  );
  return [...new Set([...leadingColumns, ...namespace, ...visibleColumns])];
}

export interface SortOrder {
  readonly column: number;
  readonly descending: boolean;
}

/**
 * Sorts by the cells of a column: numbers by value, ages by creation time, `1/2` and `10Mi` by their numbers,
 * other texts alphabetically. Equal rows are sorted by key.
 */
export function compareRows(columns: readonly Column[], order: SortOrder): (a: Row, b: Row) => number {
  const sign = order.descending ? -1 : 1;
  const isAge = columns[order.column]?.name === 'Age';
  return (a, b) => {
    const comparison = isAge
      ? (b.createdAtMs || 0) - (a.createdAtMs || 0)
      : compareCells(a.cells[order.column] ?? null, b.cells[order.column] ?? null);
    if (comparison !== 0) return sign * comparison;
    return a.key < b.key ? -1 : a.key > b.key ? 1 : 0;
  };
}

const collator = new Intl.Collator('en', { numeric: true });

function compareCells(a: Cell, b: Cell): number {
  if (typeof a === 'number' && typeof b === 'number') return a - b;
  return collator.compare(a === null ? '' : String(a), b === null ? '' : String(b));
}

/** Returns whether every word occurs in the row's cells, name or namespace. */
export function matchesWords(row: Row, words: readonly string[]): boolean {
  if (words.length === 0) return true;
  const rowText = `${row.key} ${row.cells.join(' ')}`.toLowerCase();
  return words.every((word) => rowText.includes(word));
}

export function splitWords(filter: string): string[] {
  return filter
    .toLowerCase()
    .split(/\s+/)
    .filter((word) => word !== '');
}
