// Helpers of the WatchHub: they group watches with identical filters, and split events into watch responses.

import {
  eventBytes,
  isUnbounded,
  type ResponseHeader,
  StoreError,
  type StoreEvent,
  type WatchRequest,
} from '@kubelab/store';
import type { WatchSink } from '../etcd-server.js';
import type { Interval } from './interval-index.js';
import { type KeyName, keyName, type Version } from './version.js';

/**
 * The approximate size limit of a watch response. Larger results are split between revisions, or between any
 * two events if the watch allows fragments.
 */
export const responseBytesMax = 1024 * 1024;

export type WatchResponse = Parameters<WatchSink['deliver']>[0];

/** A watch's position: the main and sub revision of the next change to deliver. */
export interface Position {
  readonly main: number;
  readonly sub: number;
}

/**
 * A response and the position of its first event. If the client is too slow to accept the response, the watch
 * later resumes at `start`.
 */
export interface PositionedResponse {
  readonly response: WatchResponse;
  readonly start: Position;
}

/**
 * The properties of a watch that determine its events. Watches with equal properties share their response
 * objects, so that these are created and encoded once.
 */
export interface WatchFilter extends Interval {
  /** The watch covers only the key `low`; `high` is then unused. */
  readonly isSingleKey: boolean;
  readonly prevKv: boolean;
  readonly noPut: boolean;
  readonly noDelete: boolean;
  readonly fragment: boolean;
}

/** Throws StoreError for an empty range. As in etcd, an empty key means the first possible key. */
export function watchFilterOf(request: WatchRequest): WatchFilter {
  const { rangeEnd, filters = [] } = request;
  const isSingleKey = rangeEnd === undefined || rangeEnd.byteLength === 0;
  const low = request.key.byteLength === 0 ? '\0' : keyName(request.key);
  const high = rangeEnd === undefined || isSingleKey || isUnbounded(rangeEnd) ? undefined : keyName(rangeEnd);
  if (high !== undefined && high <= low)
    throw new StoreError('invalidArgument', 'mvcc: watcher range is empty');
  return {
    low,
    high,
    isSingleKey,
    prevKv: request.prevKv === true,
    fragment: request.fragment === true,
    noPut: filters.includes('noPut'),
    noDelete: filters.includes('noDelete'),
  };
}

/** Returns equal strings for watches that receive the same events. */
export function groupKeyOf(filter: WatchFilter): string {
  const { low, high, isSingleKey, prevKv, noPut, noDelete, fragment } = filter;
  const flags = [isSingleKey, prevKv, noPut, noDelete, fragment, high === undefined].map(Number).join('');
  return `${flags}${low.length}:${low}${high ?? ''}`;
}

export function acceptsEventType(filter: WatchFilter, version: Version): boolean {
  return version.deleted ? !filter.noDelete : !filter.noPut;
}

export function coversKey(filter: WatchFilter, name: KeyName): boolean {
  if (filter.isSingleKey) return name === filter.low;
  return name >= filter.low && (filter.high === undefined || name < filter.high);
}

/**
 * Converts versions to responses of up to about `responseBytesMax`. A revision is only split if fragments are
 * allowed. `versions` holds all matching changes up to revision `throughRevision`, which becomes the revision
 * in the last response's header.
 */
export function* toResponses(
  versions: readonly Version[],
  options: {
    readonly throughRevision: number;
    readonly fragment: boolean;
    readonly toEvent: (version: Version) => StoreEvent;
    readonly header: (revision: number) => ResponseHeader;
  },
): Generator<PositionedResponse, void, undefined> {
  const { throughRevision, fragment, toEvent, header } = options;
  let events: StoreEvent[] = [];
  let responseBytes = 0;
  let [start] = versions;
  let lastRevision = start?.main ?? 0;
  for (const version of versions) {
    const event = toEvent(version);
    const eventSize = eventBytes(event);
    const startsRevision = version.main > lastRevision;
    if (
      start !== undefined &&
      events.length > 0 &&
      responseBytes + eventSize > responseBytesMax &&
      (startsRevision || fragment)
    ) {
      const revision = startsRevision ? version.main - 1 : lastRevision;
      yield { response: { header: header(revision), events, fragment: !startsRevision }, start };
      events = [];
      responseBytes = 0;
      start = version;
    }
    events.push(event);
    responseBytes += eventSize;
    lastRevision = version.main;
  }
  if (start !== undefined)
    yield { response: { header: header(throughRevision), events, fragment: false }, start };
}
