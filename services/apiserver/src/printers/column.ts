import {
  formatAge,
  type KubeObject,
  type LabelSelector,
  labelSelectorText,
  type PodSpec,
} from '@kubelab/api';

export type Cell = string | number | boolean | null;

export interface Column {
  readonly name: string;
  readonly type?: 'string' | 'integer' | 'number' | 'boolean' | 'date';
  readonly format?: string;
  readonly description?: string;
  /** Columns with priority 1 or higher are shown only with `-o wide`. */
  readonly priority?: number;
  readonly cell: (object: KubeObject, nowMs: number) => Cell;
}

export const nameColumn: Column = { name: 'Name', cell: (object) => object.metadata.name };
export const ageColumn: Column = {
  name: 'Age',
  cell: (object, nowMs) => age(object.metadata.creationTimestamp, nowMs),
};

export function age(timestamp: string | undefined, nowMs: number): string {
  return timestamp === undefined ? '<unknown>' : formatAge(nowMs - Date.parse(timestamp));
}

export const none = '<none>';

/** Creates a column for a specific type. The cast is safe, because stored objects match their schema. */
export function column<T extends KubeObject>(
  name: string,
  cell: (object: T, nowMs: number) => Cell,
  more: Partial<Column> = {},
): Column {
  return { name, ...more, cell: (object, nowMs) => cell(object as T, nowMs) };
}
export const wide = { priority: 1 } as const;
export const integer = { type: 'integer' } as const;

export function containers(spec: PodSpec | undefined, field: 'name' | 'image'): string {
  return (spec?.containers ?? []).map((container) => container[field] ?? '').join(',');
}

export function selectorText(selector: LabelSelector | undefined): string {
  return labelSelectorText(selector ?? {}) || none;
}
