// Decodes Kubernetes API requests, responses and watch events for display to a user who inspects traffic.
// Anything that may contain secrets is hidden.

import { isRecord, propertiesOf, valueAt } from '@kubelab/world/helpers';
import type { MessageContent } from '../contract.js';
import {
  hiddenPlaceholder,
  type Resource,
  withoutProxiedPath,
  withoutSecrets,
} from '../redaction/live-messages.js';
import { type BodyParser, decodeForDisplay, type Fields } from './values.js';

/**
 * Matches the API paths whose bodies may be shown. It excludes paths with percent escapes, with "." or ".."
 * as a name, or with a subresource that is not listed here.
 */
const objectPathPattern = new RegExp(
  [
    String.raw`^/(?:api|apis/(?<group>[\w.-]+))/v\w+`,
    String.raw`(?:/namespaces/[\w-]+(?=/(?!status$|finalize$)))?`,
    String.raw`/(?<resource>[a-z\d-]+)`,
    String.raw`(?:/\w[\w.:-]*(?:/(?:status|scale|binding|eviction|finalize|resize|ephemeralcontainers))?)?$`,
  ].join(''),
);
const shownParameters =
  /^(watch|limit|resourceVersion|(label|field)Selector|fieldManager|force|dryRun|timeoutSeconds)$/;
const eventsMax = 20;
const lineFeed = 10;

export interface ApiRequestHead {
  readonly method: string;
  readonly path: string;
  readonly query: Fields;
  readonly headers: Fields;
}

/**
 * Parses the header of an `api.request` or `api.stream` message, with which kubelab's wire protocol carries
 * an HTTP request.
 */
export function parseRequestHead(head: unknown): ApiRequestHead {
  const { method, path, query, headers } = propertiesOf(head);
  return {
    method: String(method),
    path: String(path),
    query: propertiesOf(query),
    headers: propertiesOf(headers),
  };
}

/** Of all headers, only the content type is shown. */
export function apiRequestContent(
  { method, path, query, headers }: ApiRequestHead,
  bytes: Uint8Array,
  parse?: BodyParser,
): MessageContent {
  const isShownResource = parseResource(path) !== undefined;
  const parameters = Object.entries(query).flatMap(([name, value]) =>
    isShownResource && value !== undefined && shownParameters.test(name) ? [`${name}=${value}`] : [],
  );
  const shownPath = withoutProxiedPath(path);
  const request = `${method} ${shownPath}${parameters.length === 0 ? '' : `?${parameters.join('&')}`}`;
  const contentType = isShownResource ? headers['content-type'] : undefined;
  return { body: { request, contentType, body: decodeBody(path, bytes, parse) } };
}

export function apiResponseContent(
  path: string,
  code: number,
  bytes: Uint8Array,
  parse?: BodyParser,
): MessageContent {
  return { body: { code, body: decodeBody(path, bytes, parse) } };
}

/** Decodes a chunk of a watch stream, which has one event per line. Logs and proxied streams stay hidden. */
export function watchContent(path: string, bytes: Uint8Array): MessageContent | undefined {
  const resource = parseResource(path);
  if (resource === undefined) return undefined;
  const events: unknown[] = [];
  const revisions: number[] = [];
  const redactEvent = (event: object) => {
    const [type, object] = [String(valueAt(event, 'type')), valueAt(event, 'object')];
    if (!/^(ADDED|MODIFIED|DELETED|BOOKMARK|ERROR)$/.test(type)) return hiddenPlaceholder;
    if (type !== 'BOOKMARK') revisions.push(Number(valueAt(object, 'metadata', 'resourceVersion')));
    return { type, object: redactBody(resource, object) };
  };
  let remainingBytes = bytes;
  while (remainingBytes.byteLength > 0 && events.length < eventsMax) {
    const lineEnd = remainingBytes.indexOf(lineFeed) + 1 || remainingBytes.byteLength;
    events.push(decodeForDisplay(remainingBytes.subarray(0, lineEnd), redactEvent));
    remainingBytes = remainingBytes.subarray(lineEnd);
  }
  if (remainingBytes.byteLength > 0) events.push('(more events)');
  return { body: events.length === 1 ? events[0] : events, revisions };
}

function parseResource(path: string): Resource | undefined {
  const { group = '', resource } = objectPathPattern.exec(path)?.groups ?? {};
  return resource === undefined ? undefined : { group, resource };
}

function decodeBody(path: string, bytes: Uint8Array, parse: BodyParser | undefined): unknown {
  const resource = parseResource(path);
  if (resource === undefined) return bytes.byteLength === 0 ? undefined : hiddenPlaceholder;
  return decodeForDisplay(bytes, (value) => redactBody(resource, value), parse);
}

/**
 * Removes secrets from a body. The message of a Status may quote rejected values, so only its status and
 * reason are shown.
 */
function redactBody(resource: Resource, value: unknown): unknown {
  if (!isRecord(value) || value.kind !== 'Status') return withoutSecrets(resource, value);
  const hideUnlessEnum = (text: unknown) =>
    text && (/^([A-Z][a-z]+)+$/.test(String(text)) ? String(text) : hiddenPlaceholder);
  return {
    kind: 'Status',
    status: hideUnlessEnum(value.status),
    reason: hideUnlessEnum(value.reason),
    message: value.message && hiddenPlaceholder,
  };
}
