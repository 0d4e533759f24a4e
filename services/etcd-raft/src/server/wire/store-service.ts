import {
  BytesError,
  decodeLeaseGrant,
  decodeLeaseId,
  decodeRange,
  decodeTxn,
  decodeWatch,
  describeStoreMessage,
  encodeLeaseGrantResponse,
  encodeLeasesResponse,
  encodeRangeResponse,
  encodeTimeToLiveResponse,
  encodeTxnResponse,
  type KeyRange,
  StoreError,
  storeError,
  storeMessageForDisplay,
  toWireError,
} from '@kubelab/store';
import { type Message, noBytes, type RequestContext, type WireService } from '@kubelab/wire';
import { propertiesOf } from '@kubelab/world/helpers';
import type { Caller, EtcdServer } from '../../etcd-server.js';
import { checkKeyAccess, checkMethodAccess, rangesOf } from './access.js';
import { serveWatch } from './watch-session.js';

export interface StoreServiceOptions {
  readonly server: EtcdServer;
  /** Name of the leader, as clients know it, if another member leads; otherwise undefined. */
  readonly remoteLeaderName: () => string | undefined;
}

type Handler = (request: Message, caller: Caller) => Promise<Message>;

/**
 * Serves etcd's key, lease and watch API over kubelab's RPC protocol (packages/wire), for apiservers and
 * operators. Errors are StoreErrors, mapped as in packages/store. A follower forwards writes and names the
 * leader in its response's `head` (the structured part of an RPC message), so that the client sends its next
 * write directly to the leader.
 */
export function storeService({ server, remoteLeaderName }: StoreServiceOptions): WireService {
  const wrapHandler =
    (respond: Handler) =>
    async (request: Message, context: RequestContext): Promise<Message> => {
      try {
        return await respond(request, new WireCaller(context));
      } catch (error) {
        throw asWireError(error, remoteLeaderName());
      }
    };
  const toMessage = (bytes: Uint8Array): Message => ({ head: null, payload: bytes });
  const withLeaderHint = (bytes: Uint8Array): Message => {
    const leader = remoteLeaderName();
    return { head: leader === undefined ? null : { leader }, payload: bytes };
  };
  // `describe` labels a message in traces, and `decodeContent` decodes it for users who inspect cluster
  // traffic.
  return {
    authorize: (peer, method) => {
      const accessError = checkMethodAccess(peer, method);
      if (accessError !== undefined) throw toWireError(accessError);
    },
    describe: describeStoreMessage,
    decodeContent: storeMessageForDisplay,
    unary: {
      'store.range': wrapHandler(async (request, caller) => {
        const range = decodeRange(request.payload);
        authorizeKeys(caller, () => [range]);
        return toMessage(encodeRangeResponse(await server.range(range, caller)));
      }),
      'store.txn': wrapHandler(async (request, caller) => {
        authorizeKeys(caller, () => rangesOf(decodeTxn(request.payload)));
        return withLeaderHint(encodeTxnResponse(await server.txn(request.payload, caller)));
      }),
      'store.compact': wrapHandler(async ({ head }, caller) => {
        await server.compact(parseCompactRequest(head), caller);
        return withLeaderHint(noBytes);
      }),
      'store.leaseGrant': wrapHandler(async (request, caller) =>
        withLeaderHint(
          encodeLeaseGrantResponse(await server.leaseGrant(decodeLeaseGrant(request.payload), caller)),
        ),
      ),
      'store.leaseRevoke': wrapHandler(async (request, caller) => {
        await server.leaseRevoke(decodeLeaseId(request.payload).id, caller);
        return withLeaderHint(noBytes);
      }),
      'store.leaseKeepAlive': wrapHandler(async (request, caller) => {
        const { id } = decodeLeaseId(request.payload);
        return withLeaderHint(encodeLeaseGrantResponse(await server.leaseKeepAlive(id, caller)));
      }),
      'store.leaseTimeToLive': wrapHandler(async (request, caller) =>
        toMessage(
          encodeTimeToLiveResponse(await server.leaseTimeToLive(decodeLeaseId(request.payload), caller)),
        ),
      ),
      'store.leaseLeases': wrapHandler(async (_request, caller) =>
        toMessage(encodeLeasesResponse(await server.leaseLeases(caller))),
      ),
      'store.status': wrapHandler(async (_request, caller) => ({
        head: await server.status(caller),
        payload: noBytes,
      })),
    },
    stream: {
      'store.watch': async (stream, request, context) => {
        try {
          const caller = new WireCaller(context);
          const watchRequest = decodeWatch(request.payload);
          authorizeKeys(caller, () => [watchRequest]);
          await serveWatch({ server, stream, request: watchRequest, caller });
        } catch (error) {
          throw asWireError(error, undefined);
        }
      },
    },
  };
}

function authorizeKeys({ identity }: Caller, getRanges: () => readonly KeyRange[]): void {
  const accessError = identity === undefined ? undefined : checkKeyAccess(identity, getRanges);
  if (accessError !== undefined) throw accessError;
}

/**
 * The `Caller` of an RPC request. This is a class because V8 creates object literals with a getter slowly.
 */
class WireCaller implements Caller {
  readonly identity: Caller['identity'];
  readonly token = undefined;
  readonly trace: string | undefined;
  readonly #context: RequestContext;

  constructor(context: RequestContext) {
    this.identity = context.peer;
    this.trace = context.trace;
    this.#context = context;
  }

  /** Created on demand, because few callers need it and it costs more than the rest of a request. */
  get signal(): AbortSignal {
    return this.#context.signal;
  }
}

function parseCompactRequest(head: unknown): { readonly revision: number; readonly physical: boolean } {
  const readField = (name: string): unknown => propertiesOf(head)[name];
  const revision = readField('revision');
  if (typeof revision !== 'number' || !Number.isSafeInteger(revision) || revision < 1)
    throw storeError('invalidArgument', { detail: 'revision must be a positive integer' });
  return { revision, physical: readField('physical') === true };
}

/** `leader` tells the client which member to contact instead. */
function asWireError(error: unknown, leader: string | undefined): unknown {
  if (error instanceof StoreError) return toWireError(error, leader);
  if (error instanceof BytesError)
    return toWireError(storeError('invalidArgument', { detail: error.message }));
  return error;
}
