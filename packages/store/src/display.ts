import type { MessageContent } from '@kubelab/telemetry';
import { decodeForDisplay } from '@kubelab/telemetry/contents';
import { hiddenPlaceholder, withoutSecrets } from '@kubelab/telemetry/redaction';
import type { Message } from '@kubelab/wire';
import { isRecord } from '@kubelab/world/helpers';
import {
  decodeRange,
  decodeRangeResponse,
  decodeTxn,
  decodeTxnResponse,
  decodeWatch,
  decodeWatchResponse,
} from './codec.js';
import { decodeLeaseGrant, decodeLeaseGrantResponse, decodeLeaseId } from './lease-codec.js';

const objectKeyPattern = /^\/registry\/([^/]+)\/([^/]+)\//;
/** Only the first items of a list are decoded. */
const itemsMax = 10;
const decoder = new TextDecoder();

/**
 * Decodes a store request or reply for display to a user who inspects traffic, with secrets removed. Returns
 * undefined for methods that are not listed here.
 */
export function storeMessageForDisplay(
  method: string,
  request: Message,
  reply?: Message,
): MessageContent | undefined {
  const { head, payload } = reply ?? request;
  switch (`${method}${reply === undefined ? '' : ' reply'}`) {
    case 'store.txn':
      return { body: txnForDisplay(payload) };
    case 'store.txn reply': {
      const response = decodeTxnResponse(payload);
      const hasWritten = response.responses.some(
        (result) => result.type === 'put' || (result.type === 'deleteRange' && result.deleted > 0),
      );
      return { body: toReadable(response), revisions: hasWritten ? [response.header.revision] : [] };
    }
    case 'store.range':
      return { body: toReadable(decodeRange(payload)) };
    case 'store.range reply':
      return { body: toReadable(decodeRangeResponse(payload)) };
    case 'store.watch':
      return { body: toReadable(decodeWatch(payload)) };
    case 'store.watch reply': {
      const response = decodeWatchResponse(payload);
      return { body: toReadable(response), revisions: response.events.map(({ kv }) => kv.modRevision) };
    }
    case 'store.leaseGrant':
      return { body: decodeLeaseGrant(payload) };
    case 'store.leaseKeepAlive':
    case 'store.leaseRevoke':
      return { body: decodeLeaseId(payload) };
    case 'store.leaseGrant reply':
    case 'store.leaseKeepAlive reply':
      return { body: decodeLeaseGrantResponse(payload) };
    case 'store.compact':
    case 'store.status':
    case 'store.status reply':
      return { body: head };
    default:
      return undefined;
  }
}

/** Decodes the result of encodeTxn(), without secrets. */
export function txnForDisplay(bytes: Uint8Array): unknown {
  return toReadable(decodeTxn(bytes));
}

/** Turns keys into text and values into API objects without secrets. All other bytes are hidden. */
function toReadable(part: unknown): unknown {
  if (part instanceof Uint8Array) return hiddenPlaceholder;
  if (Array.isArray(part))
    return [
      ...part.slice(0, itemsMax).map(toReadable),
      ...(part.length > itemsMax ? [`(${part.length - itemsMax} more)`] : []),
    ];
  if (!isRecord(part)) return part;
  const key = part.key instanceof Uint8Array ? decoder.decode(part.key) : '';
  const displayField = (name: string, field: unknown) => {
    if (!(field instanceof Uint8Array)) return toReadable(field);
    if (name === 'key' || name === 'rangeEnd') return decoder.decode(field);
    return name === 'value' ? decodeStoredObject(key, field) : hiddenPlaceholder;
  };
  return Object.fromEntries(Object.entries(part).map(([name, field]) => [name, displayField(name, field)]));
}

function decodeStoredObject(key: string, value: Uint8Array): unknown {
  const [, group, resource] = objectKeyPattern.exec(key) ?? [];
  if (group === undefined || resource === undefined) return hiddenPlaceholder;
  return decodeForDisplay(value, (object) =>
    withoutSecrets({ group: group === 'core' ? '' : group, resource }, object),
  );
}
