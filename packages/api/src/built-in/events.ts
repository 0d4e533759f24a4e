// The API behavior and `kubectl get` columns of Events, in both the core group and events.k8s.io.

import type { Event } from '../generated/types.js';
import { ageText, column, nameColumn, wideOnly } from '../printing/column.js';
import { coreEventValidator, eventValidator } from '../validate/cluster/events.js';
import type { BuiltInKind } from './contract.js';

const eventColumns = [
  column<Event>('Last Seen', (object, nowMs) =>
    ageText(
      object.series?.lastObservedTime ?? object.lastTimestamp ?? object.firstTimestamp ?? object.eventTime,
      nowMs,
    ),
  ),
  column<Event>('Type', ({ type }) => type ?? ''),
  column<Event>('Reason', ({ reason }) => reason ?? ''),
  column<Event>(
    'Object',
    ({ involvedObject: { kind = '', name } }) =>
      `${kind.toLowerCase()}${name === undefined ? '' : `/${name}`}`,
  ),
  column<Event>('Subobject', ({ involvedObject }) => involvedObject.fieldPath ?? '', wideOnly),
  column<Event>(
    'Source',
    (object) =>
      [
        object.source?.component ?? object.reportingComponent ?? '',
        object.source?.host ?? object.reportingInstance,
      ]
        .filter(Boolean)
        .join(', '),
    wideOnly,
  ),
  column<Event>('Message', ({ message }) => message?.trim() ?? ''),
  column<Event>(
    'First Seen',
    (object, nowMs) => ageText(object.firstTimestamp ?? object.eventTime, nowMs),
    wideOnly,
  ),
  column<Event>('Count', ({ count, series }) => series?.count ?? count ?? 1, wideOnly),
  { ...nameColumn, priority: 1 },
];

export const event: BuiltInKind = {
  apiVersion: 'v1',
  kind: 'Event',
  shortNames: ['ev'],
  createOnUpdate: true,
  validator: coreEventValidator,
  columns: eventColumns,
};

export const eventsApiEvent: BuiltInKind = {
  apiVersion: 'events.k8s.io/v1',
  kind: 'Event',
  shortNames: ['ev'],
  storedAs: { group: '', version: 'v1' },
  createOnUpdate: true,
  validator: eventValidator,
  columns: eventColumns,
};
