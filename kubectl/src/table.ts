import { getField, isObject, type KindInfo, type KubeObject } from '@kubelab/api';
import type { Arguments } from './arguments.js';
import { KubectlError } from './contract.js';
import { createTableFormatter, typeName } from './printers.js';

/** Table of meta.k8s.io/v1. In a watch, only the first Table has column definitions. */
export interface Table {
  readonly metadata: { readonly resourceVersion?: string };
  readonly columnDefinitions?:
    | readonly { readonly name: string; readonly priority?: number; readonly format?: string }[]
    | null;
  readonly rows: readonly { readonly cells: readonly unknown[]; readonly object: KubeObject }[];
}

export const tableAcceptHeader = 'application/json;as=Table;v=v1;g=meta.k8s.io';

export function asTable(value: unknown): Table {
  const isTable = (candidate: unknown): candidate is Table =>
    isObject(candidate) && Array.isArray(candidate.rows);
  if (isTable(value)) return value;
  throw new KubectlError("the server's response is not a Table; try -o yaml");
}

/**
 * Returns a function that formats tables of one kind. Later calls append rows without repeating the header,
 * as a watch needs.
 */
export function createKindFormatter(
  kind: KindInfo,
  args: Arguments,
  showsKind: boolean,
): (table: Table) => string[] {
  const showsNamespace = kind.namespaced && args.isEnabled('all-namespaces');
  const labelKeys = args.list('label-columns');
  const buildRow = (namespace: string, cells: string[], labels: string) => [
    ...(showsNamespace ? [namespace] : []),
    ...cells,
    ...(args.isEnabled('show-labels') ? [labels] : []),
  ];
  let definitions: NonNullable<Table['columnDefinitions']> = [];
  const alignRows = createTableFormatter(args);
  return (table) => {
    if (table.columnDefinitions?.length) definitions = table.columnDefinitions;
    if (table.rows.length === 0) return [];
    const isShown = (_: unknown, index: number) =>
      args.text('output') === 'wide' || !definitions[index]?.priority;
    const rows = table.rows.map(({ cells, object: { metadata } }) => {
      const { namespace = '', labels = {} } = metadata;
      const cellTexts = cells.map(
        (cell, index) =>
          `${showsKind && definitions[index]?.format === 'name' ? `${typeName(kind)}/` : ''}${cellText(cell)}`,
      );
      const labelPairs = Object.entries(labels).map(([key, value]) => `${key}=${value}`);
      return buildRow(
        namespace,
        [...cellTexts.filter(isShown), ...labelKeys.map((key) => getField(labels, key) ?? '')],
        labelPairs.sort().join(',') || '<none>',
      );
    });
    const titles = [
      ...definitions.filter(isShown).map(({ name }) => name),
      ...labelKeys.map((key) => key.replace(/.*\//, '')),
    ];
    return alignRows(
      buildRow(
        'NAMESPACE',
        titles.map((title) => title.toUpperCase()),
        'LABELS',
      ),
      rows,
    );
  };
}

/** A cell shows only the first line of its text. */
function cellText(cell: unknown): string {
  return String(cell ?? '').replace(/[\f\n\r].*/s, '...');
}
