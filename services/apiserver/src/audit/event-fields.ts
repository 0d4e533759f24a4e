// Computes individual fields of an audit event from a request and its response.

import {
  ApiError,
  applyDefaults,
  decodeObject,
  isObject,
  type JsonObject,
  normalizeObject,
  parseIp,
} from '@kubelab/api';
import { parseBody } from '../endpoints/negotiate.js';
import type { ApiCall, CallHead } from '../request/contract.js';
import type { RequestInfo } from '../request/request-info.js';
import type { UserInfo } from '../request/scope.js';
import { servedForm } from '../storage/stored-object.js';

/**
 * Returns the Audit-ID header if the client sent one. Otherwise builds a UUID from the first half of the
 * trace ID and the span ID.
 */
export function auditIdOf({ headers, trace }: CallHead): string {
  const header = headers['audit-id'];
  if (header !== undefined && header !== '') return header;
  return `${trace.slice(3, 11)}-${trace.slice(11, 15)}-${trace.slice(15, 19)}-${trace.slice(36, 40)}-${trace.slice(40, 52)}`;
}

export function auditUserOf(user: UserInfo | undefined): JsonObject {
  return { username: user?.name, uid: user?.uid, groups: user?.groups, extra: user?.extra };
}

/**
 * Returns the addresses from the proxy headers, followed by the connection's peer address. Only the peer
 * address can be trusted.
 */
export function sourceIps({ headers, remoteHost }: CallHead): string[] {
  const forwardedAddresses = [...(headers['x-forwarded-for']?.split(',') ?? []), headers['x-real-ip'] ?? ''];
  const ips = [...new Set(forwardedAddresses.map((text) => text.trim()))].filter(
    (text) => parseIp(text) !== undefined,
  );
  const peerAddress = remoteHost?.replace(/^::ffff:/, '');
  return peerAddress === undefined || ips.at(-1) === peerAddress ? ips : [...ips, peerAddress];
}

/**
 * Returns the audit event's `requestObject`: a patch as it was sent, or an object with defaults applied.
 * Undefined if the body is not valid.
 */
export function requestObjectOf(call: ApiCall, info: RequestInfo): unknown {
  if (!info.resource || call.body.byteLength === 0) return undefined;
  try {
    const { value } = parseBody(call);
    if (call.method === 'PATCH' || !isObject(value)) return value;
    if (call.method === 'DELETE')
      return { ...value, kind: 'DeleteOptions', apiVersion: 'meta.k8s.io/__internal' };
    const { kind, subresource } = info;
    if (kind === undefined || (subresource !== '' && subresource !== 'status')) return value;
    const { object } = decodeObject(kind, value);
    applyDefaults(kind, object);
    normalizeObject(kind, object);
    return servedForm(kind, object);
  } catch (error) {
    if (error instanceof ApiError) return undefined;
    throw error;
  }
}

export function responseStatusOf(code: number, response: unknown): JsonObject {
  const { status, message, reason, details } =
    isObject(response) && response.kind === 'Status' ? response : noFields;
  return { metadata: {}, status, message, reason, details, code };
}

const noFields: JsonObject = {};

/** Returns a copy of an object, a list or a table without managedFields. */
export function withoutManagedFields(value: unknown): unknown {
  if (!isObject(value) || !isObject(value.metadata)) return value;
  const { items, rows } = value;
  return {
    ...value,
    metadata: { ...value.metadata, managedFields: undefined },
    items: Array.isArray(items) ? items.map(withoutManagedFields) : items,
    rows:
      value.kind === 'Table' && Array.isArray(rows)
        ? rows.map((row) => ({ ...row, object: withoutManagedFields(row?.object) }))
        : rows,
  };
}
