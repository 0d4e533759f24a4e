import { formatAge, isObject } from '@kubelab/api';
import { columns } from '../output.js';

/** Fields that are not useful to read. */
const hidden = new Set(['managedFields', 'uid', 'resourceVersion', 'generation']);

const lastApplied = 'kubectl.kubernetes.io/last-applied-configuration';

/** Fields whose keys are user data. They are printed unchanged. */
const keyed = new Set([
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
export function describeLines(object: unknown, events: unknown, nowMs: number): string[] {
  const lines: string[] = [];
  if (isObject(object)) {
    const metadata = isObject(object.metadata) ? object.metadata : {};
    append(lines, 0, { name: metadata.name, ...metadata });
    const { apiVersion: _version, kind, metadata: _metadata, ...parts } = object;
    if (kind === 'Secret' && isObject(parts.data)) parts.data = sizesOf(parts.data);
    append(lines, 0, parts);
  }
  return [...lines, ...eventLines(events, nowMs)];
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
    if (name === lastApplied || (hidden.has(name) && !keyed.has(parent))) continue;
    const shown = keyed.has(parent) ? name : title(name);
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

function eventLines(events: unknown, nowMs: number): string[] {
  const items = isObject(events) && Array.isArray(events.items) ? events.items.filter(isObject) : [];
  if (items.length === 0) return ['Events: <none>'];
  const seenAt = ({ series, lastTimestamp, eventTime }: Record<string, unknown>) =>
    String(isObject(series) ? series.lastObservedTime : (lastTimestamp ?? eventTime ?? ''));
  const rows = items
    .toSorted((a, b) => Date.parse(seenAt(a)) - Date.parse(seenAt(b)))
    .map((event) => {
      const source = isObject(event.source) ? event.source.component : undefined;
      const seenMs = Date.parse(seenAt(event));
      const age = Number.isNaN(seenMs) ? '<unknown>' : formatAge(nowMs - seenMs);
      const from = source ?? event.reportingComponent ?? '';
      return [event.type, event.reason, age, from, event.message].map((cell) => String(cell ?? ''));
    });
  const table = columns([['TYPE', 'REASON', 'AGE', 'FROM', 'MESSAGE'], ...rows]);
  return ['Events:', ...table.map((line) => `  ${line}`)];
}
