import {
  compareKeys,
  encodeTxn,
  type KeyValue,
  type LeaseId,
  type Operation,
  prefixEnd,
  type ResponseHeader,
  StoreError,
} from '@kubelab/store';
import { etcdServices } from '@kubelab/store/etcd';
import type { Caller, EtcdServer, ServerWatch } from '../etcd-server.js';
import { type GrpcHandler, serverStream, unary } from './grpc-handlers.js';
import { runOperation } from './kv.js';

/**
 * Locks and elections, built from keys as in etcd. A client that requests a lock or leadership creates the
 * key `<name>/<lease in hex>` with its lease, and holds the lock when no older key exists under the name. It
 * loses the lock when its lease expires or is revoked. `etcdctl lock` and `etcdctl elect` create the same
 * keys on the client side, so they compete for the same locks.
 */
const { electionMethods, lockMethods, observeMethod } = etcdServices;

/**
 * Time to live, in seconds, of the lease that is created for a request without a lease. That lease is never
 * renewed.
 */
const defaultTtlSeconds = 60;

interface Candidate {
  readonly key: Uint8Array;
  readonly revision: number;
  readonly header: ResponseHeader;
}

interface AcquireRequest {
  readonly name: Uint8Array;
  readonly lease: LeaseId;
  readonly value: Uint8Array;
}

export function lockHandlers(server: EtcdServer): readonly GrpcHandler[] {
  return [
    unary(lockMethods.lock, async ({ name, lease }, caller) => {
      const { key, header } = await acquire(server, { name, lease, value: noBytes }, caller);
      return { key, header };
    }),
    unary(lockMethods.unlock, async ({ key }, caller) => {
      const { header } = await runOperation(server, { type: 'deleteRange', key }, caller);
      return { header };
    }),
  ];
}

export function electionHandlers(server: EtcdServer): readonly GrpcHandler[] {
  return [
    unary(electionMethods.campaign, async (request, caller) => {
      const { key, revision, lease, header } = await acquire(server, request, caller);
      return { header, leader: { name: request.name, key, revision, lease } };
    }),
    unary(electionMethods.proclaim, async ({ leader, value }, caller) => {
      if (leader === undefined) throw invalidArgument('"leader" field must be provided');
      const { key, lease, revision } = leader;
      return runIfKeyOwned(server, { key, revision }, { type: 'put', key, value, lease }, caller);
    }),
    unary(electionMethods.leader, async ({ name }, caller) => {
      const { header, kv } = await findOldestCandidate(server, name, caller);
      if (kv === undefined) throw invalidArgument('election: no leader');
      return { header, kv };
    }),
    unary(electionMethods.resign, async ({ leader }, caller) => {
      if (leader === undefined) throw invalidArgument('"leader" field must be provided');
      const { key } = leader;
      try {
        return await runIfKeyOwned(server, leader, { type: 'deleteRange', key }, caller);
      } catch (error) {
        // The caller is already not the leader, so resigning succeeds.
        if (!(error instanceof NotLeaderError)) throw error;
        return { header: error.header };
      }
    }),
    serverStream(observeMethod, async ({ name }, output, caller) => {
      let lastSentKv: KeyValue | undefined;
      while (!caller.signal.aborted) {
        const { header, kv } = await findOldestCandidate(server, name, caller);
        if (kv !== undefined && !isSameVersion(kv, lastSentKv)) {
          lastSentKv = kv;
          output.send({ header, kv });
          await output.drained();
        }
        const prefix = prefixOf(name);
        const range = { key: prefix, rangeEnd: prefixEnd(prefix) };
        await waitForChange(server, { ...range, startRevision: header.revision + 1 }, caller);
      }
    }),
  ];
}

const noBytes = new Uint8Array();

function prefixOf(name: Uint8Array): Uint8Array {
  return Buffer.concat([name, Buffer.from('/')]);
}

function invalidArgument(text: string): StoreError {
  return new StoreError('invalidArgument', text);
}

/**
 * Checks for any difference, not for a higher revision: the next leader's key is often older than the
 * previous leader's last change.
 */
function isSameVersion(kv: KeyValue, lastSentKv: KeyValue | undefined): boolean {
  return lastSentKv?.modRevision === kv.modRevision && compareKeys(lastSentKv.key, kv.key) === 0;
}

class NotLeaderError extends StoreError {
  readonly header: ResponseHeader;
  constructor(header: ResponseHeader) {
    super('invalidArgument', 'election: not leader');
    this.header = header;
  }
}

/** Creates the caller's key and waits until it is the oldest. Deletes the key if the caller gives up. */
async function acquire(
  server: EtcdServer,
  { name, value, ...request }: AcquireRequest,
  caller: Caller,
): Promise<Candidate & { readonly lease: LeaseId }> {
  const hasLease = request.lease !== 0n;
  const lease = hasLease
    ? request.lease
    : (await server.leaseGrant({ id: 0n, ttl: defaultTtlSeconds }, caller)).id;
  const prefix = prefixOf(name);
  const key = Buffer.concat([prefix, Buffer.from(lease.toString(16))]);
  const candidate = await createCandidate(server, { key, lease, value }, caller);
  try {
    const header = await waitForOlderKeys(server, { prefix, beforeRevision: candidate.revision }, caller);
    const lockRange = await server.range({ key }, caller);
    if (lockRange.kvs[0]?.createRevision !== candidate.revision)
      throw invalidArgument('mutex: session is expired');
    return { ...candidate, lease, header: header ?? candidate.header };
  } catch (error) {
    // The wait may have ended because the caller's signal aborted, so the deletion uses another signal.
    const unabortedCaller: Caller = { ...caller, signal: new AbortController().signal };
    await runOperation(server, { type: 'deleteRange', key }, unabortedCaller);
    throw error;
  }
}

/** Creates the key, or returns the existing key if the same lease is already a candidate. */
async function createCandidate(
  server: EtcdServer,
  { key, lease, value }: { key: Uint8Array; lease: LeaseId; value: Uint8Array },
  caller: Caller,
): Promise<Candidate> {
  const request = encodeTxn({
    compare: [{ key, result: 'equal', target: 'createRevision', number: 0 }],
    success: [{ type: 'put', key, value, lease }],
    failure: [{ type: 'range', key }],
  });
  const { header, succeeded, responses } = await server.txn(request, caller);
  const [response] = responses;
  const existingKv = response?.type === 'range' ? response.kvs[0] : undefined;
  if (succeeded || existingKv === undefined) return { key, revision: header.revision, header };
  const candidate = { key, revision: existingKv.createRevision };
  if (Buffer.compare(existingKv.value, value) === 0) return { ...candidate, header };
  const putResult = await runIfKeyOwned(server, candidate, { type: 'put', key, value, lease }, caller);
  return { ...candidate, ...putResult };
}

/** Executes one operation if the candidate's key is still the one that it created. */
async function runIfKeyOwned(
  server: EtcdServer,
  { key, revision }: { readonly key: Uint8Array; readonly revision: number },
  operation: Operation,
  caller: Caller,
): Promise<{ readonly header: ResponseHeader }> {
  const request = encodeTxn({
    compare: [{ key, result: 'equal', target: 'createRevision', number: revision }],
    success: [operation],
    failure: [],
  });
  const { header, succeeded } = await server.txn(request, caller);
  if (!succeeded) throw new NotLeaderError(header);
  return { header };
}

/**
 * Waits until no older key exists. It always watches the youngest of the older keys, so that each
 * deletion wakes only one waiter.
 */
async function waitForOlderKeys(
  server: EtcdServer,
  { prefix, beforeRevision }: { readonly prefix: Uint8Array; readonly beforeRevision: number },
  caller: Caller,
): Promise<ResponseHeader | undefined> {
  for (;;) {
    caller.signal.throwIfAborted();
    const { header, kvs } = await server.range(
      {
        key: prefix,
        rangeEnd: prefixEnd(prefix),
        sortTarget: 'createRevision',
        sortOrder: 'descend',
        maxCreateRevision: beforeRevision - 1,
        limit: 1,
        keysOnly: true,
      },
      caller,
    );
    const [olderKv] = kvs;
    if (olderKv === undefined) return header;
    await waitForChange(
      server,
      { key: olderKv.key, startRevision: header.revision + 1, filters: ['noPut'] },
      caller,
    );
  }
}

async function findOldestCandidate(
  server: EtcdServer,
  name: Uint8Array,
  caller: Caller,
): Promise<{ readonly header: ResponseHeader; readonly kv: KeyValue | undefined }> {
  const prefix = prefixOf(name);
  const range = { key: prefix, rangeEnd: prefixEnd(prefix), limit: 1 };
  const { header, kvs } = await server.range(
    { ...range, sortTarget: 'createRevision', sortOrder: 'ascend' },
    caller,
  );
  return { header, kv: kvs[0] };
}

/** Resolves at the first event, or when the watch ends. The caller then checks again. */
function waitForChange(
  server: EtcdServer,
  request: Parameters<EtcdServer['watch']>[0],
  caller: Caller,
): Promise<void> {
  let watch: ServerWatch | undefined;
  let onAbort: (() => void) | undefined;
  return new Promise<void>((resolve) => {
    onAbort = resolve;
    watch = server.watch(request, caller, {
      deliver: ({ events }) => {
        if (events.length > 0) resolve();
        return true;
      },
      writable: () => Promise.resolve(),
      onCanceled: () => resolve(),
    });
    caller.signal.addEventListener('abort', onAbort, { once: true });
    if (caller.signal.aborted) resolve();
  }).finally(() => {
    if (onAbort !== undefined) caller.signal.removeEventListener('abort', onAbort);
    watch?.cancel();
  });
}
