// Text layout helpers for the output of `kubectl describe`.

import { labelSelectorText, type ObjectMeta, type SelectorLike } from '@kubelab/api';
import { lastAppliedAnnotation } from '../last-applied.js';

/** Lines whose cells are separated by tabs. Empty values, such as `false`, stand for no line. */
export type Lines = readonly (string | false | undefined | Lines)[];

export const none = '<none>';

export function flattenLines(lines: Lines): string[] {
  return lines.flatMap((line) => (typeof line === 'object' ? flattenLines(line) : line || []));
}

export const indentLines = (lines: Lines): string[] => flattenLines(lines).map((line) => `  ${line}`);

/**
 * Pads tab-terminated cells so that they line up, like Go's tabwriter. A column spans the consecutive lines
 * that have such a cell in that position.
 */
export function alignColumns(lines: Lines, padding = 2): string[] {
  const rows = flattenLines(lines)
    .flatMap((line) => line.split('\n'))
    .map((line) => line.split('\t'));
  const openColumns: { width: number }[] = [];
  const rowLayouts = rows.map((cells) => {
    openColumns.length = Math.min(openColumns.length, cells.length - 1);
    for (const [index, cell] of cells.slice(0, -1).entries()) {
      openColumns[index] ??= { width: 0 };
      openColumns[index].width = Math.max(openColumns[index].width, cell.length + padding);
    }
    return { cells, columns: [...openColumns] };
  });
  return rowLayouts.map(({ cells, columns }) =>
    cells.map((cell, index) => cell.padEnd(columns[index]?.width ?? 0)).join(''),
  );
}

/** A line that is left out if it has no value. */
export const optionalLine = (title: string, value: string | number | undefined): string | false =>
  value !== undefined && value !== '' && `${title}:\t${value}`;

/** Prints the values below each other, the first next to the title. */
export function listLines(title: string, [first = none, ...otherValues]: readonly string[]): Lines {
  return [`${title}:\t${first}`, otherValues.map((value) => `\t${value}`)];
}

/**
 * Returns a title with indented lines. An empty section shows `ifEmpty` next to the title, or is omitted if
 * `ifEmpty` is not given.
 */
export function section(title: string, lines: Lines, ifEmpty?: string): Lines {
  const bodyLines = indentLines(lines);
  return bodyLines.length === 0 ? [optionalLine(title, ifEmpty)] : [`${title}:`, bodyLines];
}

export function table(titles: readonly string[], rows: readonly (readonly unknown[])[]): Lines {
  const underlines = titles.map((title) => '-'.repeat(title.length));
  return rows.length === 0 ? [] : [titles, underlines, ...rows].map((cells) => cells.join('\t'));
}

export function formatPairs(map: Readonly<Record<string, unknown>> = {}, separator = '='): string[] {
  return Object.keys(map)
    .sort()
    .map((key) => `${key}${separator}${map[key]}`);
}

export const selectorText = (selector: SelectorLike = {}): string => labelSelectorText(selector) || none;

export const timeText = (time: string | undefined): string | undefined =>
  time && new Date(time).toUTCString().replace('GMT', '+0000');

export function nameLines({ name, namespace }: ObjectMeta): Lines {
  return [`Name:\t${name}`, optionalLine('Namespace', namespace)];
}

export function labelLines(metadata: ObjectMeta): Lines {
  return [listLines('Labels', formatPairs(metadata.labels)), annotationLines(metadata)];
}

/**
 * If an annotation has several lines or more than 138 characters, its value is printed below its key, and
 * each line is truncated to that length.
 */
export function annotationLines({ annotations = {} }: ObjectMeta): Lines {
  const keys = Object.keys(annotations).filter((key) => key !== lastAppliedAnnotation);
  const linesOf = (key: string) => {
    const value = annotations[key]?.replace(/\n$/, '') ?? '';
    if (key.length + value.length <= 138 && !value.includes('\n')) return `${key}: ${value}`;
    return [`${key}:`, ...value.split('\n').map((line) => `  ${line.replace(/^(.{138}).+/, '$1...')}`)];
  };
  return listLines('Annotations', keys.sort().flatMap(linesOf));
}

export function controllerLine({ ownerReferences }: ObjectMeta): string | undefined {
  const owner = ownerReferences?.find(({ controller }) => controller === true);
  return owner && `Controlled By:\t${owner.kind}/${owner.name}`;
}

export const pairsText = (map: Readonly<Record<string, unknown>> | undefined): string =>
  formatPairs(map).join(',') || none;

type Condition = Readonly<
  Partial<Record<'type' | 'status' | 'lastTransitionTime' | 'reason' | 'message', string>>
>;

export function conditionTable(conditions: readonly Condition[] = []): Lines {
  const rows = conditions.map(({ type, status, lastTransitionTime, reason, message }) => [
    type,
    status,
    timeText(lastTransitionTime),
    reason,
    message,
  ]);
  return section('Conditions', table(['Type', 'Status', 'LastTransitionTime', 'Reason', 'Message'], rows));
}
