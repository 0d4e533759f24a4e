import type { KubeObject } from '../contract.js';
import type { FeatureName } from '../features.js';
import type { LabelSelector, PodSpec } from '../generated/types.js';
import { labelSelectorText } from '../selectors/selectors.js';
import { formatAge } from '../values/names-and-times.js';

export type Cell = string | number | boolean | null;

/** A column of the table that the API server returns for `kubectl get`. */
export interface Column {
  readonly name: string;
  readonly type?: 'string' | 'integer' | 'number' | 'boolean' | 'date';
  readonly format?: string;
  readonly description?: string;
  /** Columns with priority 1 or higher are shown only with `-o wide`. */
  readonly priority?: number;
  /** Rows have the cell, but the table does not define the column, so kubectl does not show it. */
  readonly omitsColumnDefinition?: true;
  /** The table has the column only while this feature is enabled. */
  readonly featureGate?: FeatureName;
  readonly cell: (object: KubeObject, nowMs: number) => Cell;
}

export const nameColumn: Column = { name: 'Name', cell: (object) => object.metadata.name };
export const ageColumn: Column = {
  name: 'Age',
  cell: (object, nowMs) => ageText(object.metadata.creationTimestamp, nowMs),
};

export const createdColumn: Column = {
  name: 'Created At',
  type: 'date',
  cell: (object) => object.metadata.creationTimestamp ?? '',
};

export function ageText(timestamp: string | undefined, nowMs: number): string {
  return timestamp === undefined ? '<unknown>' : formatAge(nowMs - Date.parse(timestamp));
}

export const noneText = '<none>';

/** Creates a column for a specific type. The cast is safe, because stored objects match their schema. */
export function column<T extends KubeObject>(
  name: string,
  cell: (object: T, nowMs: number) => Cell,
  options: Partial<Column> = {},
): Column {
  return { name, ...options, cell: (object, nowMs) => cell(object as T, nowMs) };
}
/** Options for a column that is shown only with `-o wide`. */
export const wideOnly = { priority: 1 } as const;
export const integerType = { type: 'integer' } as const;

export function containerFieldText(spec: PodSpec | undefined, field: 'name' | 'image'): string {
  return (spec?.containers ?? []).map((container) => container[field] ?? '').join(',');
}

export function selectorText(selector: LabelSelector | undefined): string {
  return labelSelectorText(selector ?? {}) || noneText;
}

export const unsetText = '<unset>';

export const booleanType = { type: 'boolean' } as const;

/** Containers and images of a pod template. */
export function templateColumns<T extends KubeObject>(
  podSpecOf: (object: T) => PodSpec | undefined,
): Column[] {
  return [
    column<T>('Containers', (object) => containerFieldText(podSpecOf(object), 'name'), wideOnly),
    column<T>('Images', (object) => containerFieldText(podSpecOf(object), 'image'), wideOnly),
  ];
}
