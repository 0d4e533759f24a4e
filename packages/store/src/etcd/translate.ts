import type { Message, MessageInput } from '@kubelab/wire/protobuf';
import type {
  Compare,
  KeyRange,
  KeyValue,
  Operation,
  OperationResponse,
  ResponseHeader,
  StoreEvent,
  TxnRequest,
  TxnResponse,
} from '../contract.js';
import { StoreError } from '../contract.js';
import type * as m from './messages.js';

/**
 * Converts between etcd's messages and the store's types in contract.ts: `to...` functions return store
 * types, and `from...` functions return etcd messages. Keys and values, ranges and headers are the same in
 * both and need no conversion.
 */

const emptyHeader: ResponseHeader = {
  clusterId: '0'.repeat(16),
  memberId: '0'.repeat(16),
  revision: 0,
  raftTerm: 0,
};

/** Servers always send a header, except in the responses within a txn. */
export function headerOf(response: { readonly header?: ResponseHeader | undefined }): ResponseHeader {
  return response.header ?? emptyHeader;
}

function invalidArgumentError(text: string): StoreError {
  return new StoreError('invalidArgument', `etcdserver: ${text}`);
}

/** Like etcd, rejects invalid requests before they reach the log, with etcd's texts. */
function requireKey(request: { readonly key: Uint8Array }): void {
  if (request.key.byteLength === 0) throw invalidArgumentError('key is not provided');
}

export function checkRange<R extends KeyRange>(request: R): R {
  requireKey(request);
  return request;
}

export function toPut(request: Message<typeof m.putRequest>): Operation {
  requireKey(request);
  if (request.ignoreValue && request.value.byteLength > 0) throw invalidArgumentError('value is provided');
  if (request.ignoreLease && request.lease !== 0n) throw invalidArgumentError('lease is provided');
  return { type: 'put', ...request };
}

export function toDeleteRange(request: Message<typeof m.deleteRangeRequest>): Operation {
  return { type: 'deleteRange', ...checkRange(request) };
}

export function toTxn(request: m.TxnRequestMessage): TxnRequest {
  return {
    compare: request.compare.map(toCompare),
    success: request.success.map(toOperation),
    failure: request.failure.map(toOperation),
  };
}

function toOperation(op: m.RequestOp): Operation {
  if (op.range !== undefined) return { type: 'range', ...checkRange(op.range) };
  if (op.put !== undefined) return toPut(op.put);
  if (op.deleteRange !== undefined) return toDeleteRange(op.deleteRange);
  if (op.txn !== undefined) return { type: 'txn', ...toTxn(op.txn) };
  throw invalidArgumentError('key not found');
}

function toCompare(compare: Message<typeof m.compare>): Compare {
  requireKey(compare);
  const { key, rangeEnd, result, target } = compare;
  const commonFields = { key, rangeEnd, result };
  if (target === 'value') return { ...commonFields, target, bytes: compare.value };
  if (target === 'lease') return { ...commonFields, target, lease: compare.lease };
  return { ...commonFields, target, number: compare[target] };
}

/** Responses within a txn have only a revision in their headers, as in etcd. */
export function fromTxnResponse(response: TxnResponse): m.TxnResponseInput {
  return {
    header: response.header,
    succeeded: response.succeeded,
    responses: fromOperationResponses(response.responses, response.header.revision),
  };
}

function fromOperationResponses(
  responses: readonly OperationResponse[],
  revision: number,
): m.ResponseOpInput[] {
  const header = { revision };
  return responses.map((response): m.ResponseOpInput => {
    switch (response.type) {
      case 'range':
        return { range: { ...response, header } };
      case 'put':
        return { put: { ...response, header } };
      case 'deleteRange':
        return { deleteRange: { ...response, header } };
      case 'txn': {
        const responses = fromOperationResponses(response.responses, revision);
        return { txn: { header, succeeded: response.succeeded, responses } };
      }
      default:
        return assertNever(response);
    }
  });
}

function assertNever(value: never): never {
  throw new TypeError(`not a part of the contract: ${JSON.stringify(value)}`);
}

/* ---------------------------------------------------------------- the client's side */

export function fromTxn(request: TxnRequest): m.TxnRequestInput {
  return {
    compare: request.compare.map(fromCompare),
    success: request.success.map(fromOperation),
    failure: request.failure.map(fromOperation),
  };
}

function fromOperation(operation: Operation): NonNullable<m.TxnRequestInput['success']>[number] {
  switch (operation.type) {
    case 'range':
      return { range: operation };
    case 'put':
      return { put: operation };
    case 'deleteRange':
      return { deleteRange: operation };
    case 'txn':
      return { txn: fromTxn(operation) };
    default:
      return assertNever(operation);
  }
}

function fromCompare(compare: Compare): MessageInput<typeof m.compare> {
  const { key, rangeEnd, result, target } = compare;
  const commonFields = { key, rangeEnd, result, target };
  if (compare.target === 'value') return { ...commonFields, value: compare.bytes };
  if (compare.target === 'lease') return { ...commonFields, lease: compare.lease };
  return { ...commonFields, [compare.target]: compare.number };
}

export function toTxnResponse(response: m.TxnResponseMessage): TxnResponse {
  return {
    header: headerOf(response),
    succeeded: response.succeeded,
    responses: response.responses.map(toOperationResponse),
  };
}

function toOperationResponse(op: m.ResponseOp): OperationResponse {
  if (op.range !== undefined) {
    const { kvs, more, count } = op.range;
    return { type: 'range', kvs, more, count };
  }
  if (op.put !== undefined)
    return op.put.prevKv === undefined ? { type: 'put' } : { type: 'put', prevKv: op.put.prevKv };
  if (op.deleteRange !== undefined) {
    const { deleted, prevKvs } = op.deleteRange;
    return { type: 'deleteRange', deleted, prevKvs };
  }
  if (op.txn !== undefined) {
    const { succeeded, responses } = op.txn;
    return { type: 'txn', succeeded, responses: responses.map(toOperationResponse) };
  }
  throw new StoreError('corrupt', 'the transaction returned an unknown response type');
}

const emptyKeyValue: KeyValue = {
  key: new Uint8Array(),
  value: new Uint8Array(),
  createRevision: 0,
  modRevision: 0,
  version: 0,
  lease: 0n,
};

export function toEvent(event: Message<typeof m.event>): StoreEvent {
  const { type, kv = emptyKeyValue, prevKv } = event;
  return prevKv === undefined ? { type, kv } : { type, kv, prevKv };
}
