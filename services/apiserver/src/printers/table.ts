import {
  builtInOf,
  hasFeature,
  type KindInfo,
  type KubeObject,
  podKind,
  toStored,
  type Versioned,
  withNulls,
} from '@kubelab/api';
import { type Cell, type Column, createdColumn, nameColumn, podRowConditions } from '@kubelab/api/printing';
import { getCustomColumns } from './custom-columns.js';
import { type MetaVersion, partialMetadata } from './partial.js';

const podColumns = builtInOf(podKind)?.columns;

export interface TableOptions extends Versioned {
  readonly nowMs: number;
  /** How much of each object its row includes: None, Metadata or Object. */
  readonly includeObject: string;
  readonly metadata: object;
  readonly version: MetaVersion;
}

/** Converts objects to the table that kubectl prints (meta.k8s.io/v1 Table). */
export function tableForKind(kind: KindInfo, objects: readonly KubeObject[], options: TableOptions) {
  return {
    ...tableHead(kind, options),
    rows: objects.map((object) => tableRow(kind, object, options)),
  };
}

/** A table with the given columns, for objects that are not of a registered kind. */
export function tableWithColumns(
  columns: readonly Column[],
  objects: readonly KubeObject[],
  options: TableOptions,
) {
  return {
    ...buildHead(columns, options),
    rows: objects.map((object) => buildRow(columns, object, object, options)),
  };
}

/** The table without its rows. */
export function tableHead(
  kind: KindInfo,
  options: Pick<TableOptions, 'metadata' | 'version' | 'kubernetesVersion'>,
) {
  return buildHead(columnsOf(kind, options), options);
}

function buildHead(columns: readonly Column[], options: Pick<TableOptions, 'metadata' | 'version'>) {
  const listedColumns = columns.filter(({ omitsColumnDefinition }) => !omitsColumnDefinition);
  return {
    kind: 'Table',
    apiVersion: `meta.k8s.io/${options.version}`,
    metadata: options.metadata,
    columnDefinitions: listedColumns.map(
      ({
        name,
        type = 'string',
        priority = 0,
        format = name === 'Name' ? 'name' : '',
        description = '',
      }) => ({
        name,
        type,
        format,
        description,
        priority,
      }),
    ),
  };
}

export function tableRow(kind: KindInfo, object: KubeObject, options: Omit<TableOptions, 'metadata'>) {
  const servedObject = options.includeObject === 'Object' ? withNulls(kind, object) : object;
  return buildRow(columnsOf(kind, options), servedObject, toStored(kind, object), options);
}

/** `columnSource` is the version of the object that the columns expect. */
function buildRow(
  columns: readonly Column[],
  object: KubeObject,
  columnSource: KubeObject,
  { nowMs, includeObject, version }: Omit<TableOptions, 'metadata'>,
) {
  return {
    cells: cellsOf(columns, columnSource, nowMs),
    conditions: columns === podColumns ? podRowConditions(columnSource) : undefined,
    ...(includeObject === 'None'
      ? { object: null }
      : { object: includeObject === 'Object' ? object : partialMetadata(object, version) }),
  };
}

function cellsOf(columns: readonly Column[], object: KubeObject, nowMs: number): Cell[] {
  return columns.map((column) => column.cell(object, nowMs));
}

export function columnsOf(kind: KindInfo, cluster: Versioned = {}): readonly Column[] {
  const allColumns = getCustomColumns(kind) ?? builtInOf(kind)?.columns ?? [nameColumn, createdColumn];
  const isShown = ({ featureGate }: Column) => featureGate === undefined || hasFeature(cluster, featureGate);
  return allColumns.every(isShown) ? allColumns : allColumns.filter(isShown);
}
