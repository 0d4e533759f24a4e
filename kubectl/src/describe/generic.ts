import { isObject } from '@kubelab/api';
import { type EventFields, eventAge, oldestFirst } from '../events.js';
import { lastApplied } from '../last-applied.js';
import { aligned, type Lines, none, section } from './layout.js';

/** Fields that are not useful to read. */
const hidden = new Set(['managedFields', 'uid', 'resourceVersion', 'generation']);

/** Fields whose keys are user data. Such keys are not capitalized. */
const userKeyedFields = new Set([
  'labels',
  'annotations',
  'data',
  'matchLabels',
  'selector',
  'nodeSelector',
  'limits',
  'requests',
  'capacity',
  'allocatable',
]);

/** Formats an object and its Events as indented text, similar to `kubectl describe`. */
export function describeLines(object: unknown, events: readonly EventFields[], nowMs: number): string[] {
  const lines: string[] = [];
  if (isObject(object)) {
    const metadata = isObject(object.metadata) ? object.metadata : {};
    append(lines, 0, { name: metadata.name, ...metadata });
    const { apiVersion: _version, kind, metadata: _metadata, ...parts } = object;
    if (kind === 'Secret' && isObject(parts.data)) parts.data = sizesOf(parts.data);
    append(lines, 0, parts);
  }
  return [...lines, ...aligned(eventLines(events, nowMs))];
}

/** Like kubectl, `describe` does not show the values of a Secret. */
function sizesOf(data: Record<string, unknown>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(data).map(([key, value]) => [key, `${atob(String(value)).length} bytes`]),
  );
}

function append(lines: string[], depth: number, fields: Record<string, unknown>, parent = ''): void {
  const indent = '  '.repeat(depth);
  for (const [name, value] of Object.entries(fields)) {
    if (name === lastApplied || (hidden.has(name) && !userKeyedFields.has(parent))) continue;
    const shown = userKeyedFields.has(parent) ? name : title(name);
    if (isObject(value)) {
      lines.push(`${indent}${shown}:`);
      append(lines, depth + 1, value, name);
    } else if (Array.isArray(value)) {
      lines.push(`${indent}${shown}:`);
      for (const item of value) appendItem(lines, depth + 1, item);
    } else {
      lines.push(`${indent}${shown}: ${String(value)}`);
    }
  }
}

function appendItem(lines: string[], depth: number, item: unknown): void {
  const indent = '  '.repeat(depth);
  if (!isObject(item)) {
    lines.push(`${indent}- ${String(item)}`);
    return;
  }
  const from = lines.length;
  append(lines, depth + 1, item);
  const first = lines[from];
  if (first !== undefined) lines[from] = `${indent}- ${first.trimStart()}`;
}

function title(name: string): string {
  return name.charAt(0).toUpperCase() + name.slice(1);
}

export function eventLines(events: readonly EventFields[], nowMs: number): Lines {
  const rows = oldestFirst(events).map((event) => {
    const { type, reason, source, reportingComponent, message } = event;
    return [
      type,
      reason,
      eventAge(event, nowMs),
      source?.component ?? reportingComponent,
      message?.trim(),
    ].join('\t');
  });
  const head = ['Type\tReason\tAge\tFrom\tMessage', '----\t------\t----\t----\t-------'];
  return section('Events', [rows.length > 0 && head, rows], none);
}

export function fieldLines(fields: Record<string, unknown>): string[] {
  const lines: string[] = [];
  append(lines, 0, fields);
  return lines;
}
