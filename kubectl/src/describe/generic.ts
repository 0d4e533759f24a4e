import { goText, isObject, type KubeObject } from '@kubelab/api';
import { type EventFields, eventAge, sortOldestFirst } from '../events.js';
import { indentLines, type Lines, labelLines, none, section } from './layout.js';

/**
 * Lists all fields of an object, as `kubectl describe` does for kinds without a dedicated layout, such as
 * custom resources.
 */
export function describeAny(object: KubeObject): Lines {
  const {
    name,
    namespace = '',
    labels: _labels,
    annotations: _annotations,
    managedFields: _managers,
    ...metadata
  } = object.metadata;
  return [
    `Name:\t${name}`,
    `Namespace:\t${namespace}`,
    labelLines(object.metadata),
    fieldLines({ ...object, metadata }),
  ];
}

/** Converts a field name to a heading: `baseUrl` becomes `Base URL`. */
function titleOf(key: string): string {
  if (!/^[a-z-]+$/i.test(key)) return key;
  const words = key.match(/[A-Z]?[a-z]+|[A-Z]+(?![a-z])|-+/g) ?? [];
  return words
    .map((word) => word.replace(/^(api|url|uid|osb|guid)$|^./i, (part) => part.toUpperCase()))
    .join(' ');
}

export function eventLines(events: readonly EventFields[], nowMs: number): Lines {
  const rows = sortOldestFirst(events).map((event) => {
    const { type, reason, source, reportingComponent, message } = event;
    return [
      type,
      reason,
      eventAge(event, nowMs),
      source?.component ?? reportingComponent,
      message?.trim(),
    ].join('\t');
  });
  const headerLines = ['Type\tReason\tAge\tFrom\tMessage', '----\t------\t----\t----\t-------'];
  return section('Events', [rows.length > 0 && headerLines, rows], none);
}

export function fieldLines(fields: Record<string, unknown>): Lines {
  return Object.keys(fields)
    .sort()
    .map((key) => {
      const value = fields[key];
      if (typeof value !== 'object' || value === null) return `${titleOf(key)}:\t${goText(value)}`;
      const items: unknown[] = Array.isArray(value) ? value : [value];
      return [
        `${titleOf(key)}:`,
        indentLines(items.map((item) => (isObject(item) ? fieldLines(item) : goText(item)))),
      ];
    });
}
