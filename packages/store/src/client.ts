import {
  dialWire,
  FailoverRecorder,
  type MaybeLive,
  type Message,
  noBytes,
  type WireContext,
  WireError,
} from '@kubelab/wire';
import type { UnaryMethod } from '@kubelab/wire/methods';
import { type Address, type TlsMaterial, timingsOf } from '@kubelab/world';
import { decodeRangeResponse, decodeTxnResponse, encodeRange, encodeTxn } from './codec.js';
import type {
  LeaseGrantRequest,
  LeaseGrantResponse,
  LeaseId,
  LeaseKeepAliveResponse,
  LeaseLeasesResponse,
  LeaseTimeToLiveResponse,
  RangeRequest,
  RangeResponse,
  StatusResponse,
  Store,
  StoreCallOptions,
  StoreWatch,
  TxnRequest,
  TxnResponse,
  WatchRequest,
} from './contract.js';
import { fromWireError } from './errors.js';
import { LeaderSearch } from './leader-search.js';
import {
  decodeLeaseGrantResponse,
  decodeLeasesResponse,
  decodeTimeToLiveResponse,
  encodeLeaseGrant,
  encodeLeaseId,
} from './lease-codec.js';
import { type Member, Members } from './members.js';
import { storeMethods } from './methods.js';
import { ResumingWatch } from './resuming-watch.js';
import { deadlineError, deadlineMsDefault, mayRetry, retryDelayMaxMs, retryDelayMinMs } from './retry.js';

/**
 * Time limit for the first attempt of a read. Each further attempt gets twice as long, so that a
 * slow read succeeds in the end.
 */
const firstAttemptTimeoutMs = 1_500;

export interface StoreClientOptions {
  /** Addresses of all members. The client learns the members' names from their responses. */
  readonly addresses: MaybeLive<readonly Address[]>;
  readonly tls: TlsMaterial;
  /** Called when a member closes its connection, or announces that it is shutting down. */
  readonly onMemberLost?: (() => void) | undefined;
}

/**
 * Connects to kubelab's Raft store. The client uses one connection, and switches to another etcd member if
 * the current member fails or reports a different leader (members.ts).
 */
export function connectStore(context: WireContext, options: StoreClientOptions): Store {
  return new StoreClient(context, options);
}

interface ResolvedCallOptions extends StoreCallOptions {
  readonly deadlineMs: number;
  readonly write: boolean;
}

class StoreClient implements Store {
  readonly #context: WireContext;
  readonly #members: Members;
  readonly #failoverRecorder: FailoverRecorder;
  readonly #leaderSearch: LeaderSearch | undefined;
  #closed = false;
  readonly #watches = new Set<ResumingWatch>();

  constructor(context: WireContext, options: StoreClientOptions) {
    this.#context = context;
    // Records in telemetry when the client loses a member and when it recovers.
    this.#failoverRecorder = new FailoverRecorder(context.telemetry, 'etcd-raft', {
      failsOverImmediately: false,
    });
    this.#members = new Members(context.world, options.addresses, (address) =>
      dialWire(context, {
        addresses: [address],
        tls: options.tls,
        to: `${address.host}:${address.port}`,
        onLost: (server, lossReason) => {
          this.#failoverRecorder.recordLoss(server, lossReason);
          if (lossReason !== 'silent') options.onMemberLost?.();
        },
      }),
    );
    if (timingsOf(context.world).leavesFormerLeader)
      this.#leaderSearch = new LeaderSearch(context.world, this.#members);
  }

  async range(request: RangeRequest, options?: StoreCallOptions): Promise<RangeResponse> {
    const message = { head: null, payload: encodeRange(request) };
    const callOptions = resolveCallOptions(options, { write: false });
    const { payload } = await this.#callWithRetries(storeMethods.range, message, callOptions);
    return this.#recordTerm(decodeRangeResponse(payload));
  }

  async txn(request: TxnRequest, options?: StoreCallOptions): Promise<TxnResponse> {
    const message = { head: null, payload: encodeTxn(request) };
    const callOptions = resolveCallOptions(options, { write: true });
    const { payload } = await this.#callWithRetries(storeMethods.txn, message, callOptions);
    return this.#recordTerm(decodeTxnResponse(payload));
  }

  #recordTerm<Response extends RangeResponse | TxnResponse>(response: Response): Response {
    this.#leaderSearch?.recordTerm(response.header.raftTerm);
    return response;
  }

  watch(request: WatchRequest, options?: { readonly signal?: AbortSignal }): StoreWatch {
    let member: Member | undefined;
    const watch: ResumingWatch = new ResumingWatch(this.#context.world, request, {
      open: async (resumeRequest) => {
        member =
          this.#members.pickForWatch() ??
          (await this.#members.waitForMember({
            untilMs: Number.POSITIVE_INFINITY,
            forWatch: true,
            isAborted: () => watch.closed,
          }));
        return member.client.openStream(storeMethods.watch, resumeRequest, {
          deadlineMs: Number.POSITIVE_INFINITY,
        });
      },
      onFailure: (error) => {
        // The last argument is how long the call has been failing.
        if (member !== undefined) this.#members.recordFailure(member, error, Number.POSITIVE_INFINITY);
      },
      onClose: () => this.#watches.delete(watch),
      signal: options?.signal,
    });
    if (this.#closed) watch.close();
    else this.#watches.add(watch);
    return watch;
  }

  async compact(
    revision: number,
    options?: StoreCallOptions & { readonly physical?: boolean },
  ): Promise<void> {
    const head = { revision, physical: options?.physical === true };
    await this.#callWithRetries(
      storeMethods.compact,
      { head, payload: noBytes },
      resolveCallOptions(options, { write: true }),
    );
  }

  async leaseGrant(request: LeaseGrantRequest, options?: StoreCallOptions): Promise<LeaseGrantResponse> {
    const response = await this.#callLease(storeMethods.leaseGrant, encodeLeaseGrant(request), true, options);
    return decodeLeaseGrantResponse(response);
  }

  async leaseRevoke(id: LeaseId, options?: StoreCallOptions): Promise<void> {
    await this.#callLease(storeMethods.leaseRevoke, encodeLeaseId(id), true, options);
  }

  /** Retried like a read, since renewing twice does no harm. */
  async leaseKeepAlive(id: LeaseId, options?: StoreCallOptions): Promise<LeaseKeepAliveResponse> {
    return decodeLeaseGrantResponse(
      await this.#callLease(storeMethods.leaseKeepAlive, encodeLeaseId(id), false, options),
    );
  }

  async leaseTimeToLive(
    id: LeaseId,
    options?: StoreCallOptions & { readonly keys?: boolean },
  ): Promise<LeaseTimeToLiveResponse> {
    const request = encodeLeaseId(id, options?.keys === true);
    return decodeTimeToLiveResponse(
      await this.#callLease(storeMethods.leaseTimeToLive, request, false, options),
    );
  }

  async leaseLeases(options?: StoreCallOptions): Promise<LeaseLeasesResponse> {
    return decodeLeasesResponse(await this.#callLease(storeMethods.leaseLeases, noBytes, false, options));
  }

  async #callLease(
    method: UnaryMethod<null, unknown>,
    payload: Uint8Array,
    write: boolean,
    options: StoreCallOptions | undefined,
  ): Promise<Uint8Array> {
    return (
      await this.#callWithRetries(method, { head: null, payload }, resolveCallOptions(options, { write }))
    ).payload;
  }

  async status(options?: StoreCallOptions): Promise<StatusResponse> {
    const { head } = await this.#callWithRetries(
      storeMethods.status,
      { head: null, payload: noBytes },
      resolveCallOptions(options, { write: false }),
    );
    return head;
  }

  isConnected(): boolean {
    return this.#members.all.some((member) => member.connected);
  }

  async close(): Promise<void> {
    this.#closed = true;
    for (const watch of this.#watches) watch.close();
    this.#leaderSearch?.close();
    await this.#members.close();
  }

  /**
   * Tries members until the deadline: the leader if it is known, otherwise the member that this client uses
   * by default. A write that may have been executed is not retried.
   */
  async #callWithRetries<Request, Response>(
    method: UnaryMethod<Request, Response>,
    message: Message<NoInfer<Request>>,
    options: ResolvedCallOptions,
  ): Promise<Message<Response>> {
    const { clock, timers, random } = this.#context.world;
    const untilMs = clock.monotonicMs() + options.deadlineMs;
    const isAborted = () => options.signal?.aborted === true;
    let delayMs = retryDelayMinMs;
    let failingSinceMs: number | undefined;
    let attemptTimeoutMs = firstAttemptTimeoutMs;
    for (;;) {
      const member =
        this.#members.pickForRequest(clock.monotonicMs()) ??
        (await this.#members.waitForMember({ untilMs, isAborted }));
      try {
        const response = await this.#sendRequest(member, method, message, {
          untilMs,
          attemptTimeoutMs,
          ...options,
        });
        if (method.name !== storeMethods.status.name) this.#members.recordResponse(member, response.head);
        this.#failoverRecorder.recordRecovery(member.client.server);
        return response;
      } catch (error) {
        if (!(error instanceof WireError)) throw error;
        const failure = fromWireError(error);
        // `mayRetry(failure, false)` tests whether a read could be retried. Such errors count against the
        // member, even if this call is a write that must not be repeated.
        if (isAborted() || this.#closed || !mayRetry(failure, false)) throw failure;
        const nowMs = clock.monotonicMs();
        failingSinceMs ??= nowMs;
        this.#members.recordFailure(member, error, nowMs - failingSinceMs);
        if (!mayRetry(failure, options.write)) throw failure;
        if (nowMs + delayMs >= untilMs) throw deadlineError(failure);
        if (failure.code === 'timeout') attemptTimeoutMs *= 2;
      }
      await timers.sleep(delayMs * (0.5 + random.next() / 2));
      delayMs = Math.min(retryDelayMaxMs, delayMs * 2);
    }
  }

  async #sendRequest<Request, Response>(
    member: Member,
    method: UnaryMethod<Request, Response>,
    message: Message<Request>,
    options: ResolvedCallOptions & { readonly untilMs: number; readonly attemptTimeoutMs: number },
  ): Promise<Message<Response>> {
    const { clock } = this.#context.world;
    const nowMs = clock.monotonicMs();
    const remainingMs = options.untilMs - nowMs;
    const deadlineMs = Math.max(
      1,
      options.write ? remainingMs : Math.min(remainingMs, options.attemptTimeoutMs),
    );
    const { signal, trace } = options;
    member.pendingRequests += 1;
    const stopTracking = this.#leaderSearch?.track(member);
    try {
      return await member.client.request(method, message, { deadlineMs, signal, trace });
    } finally {
      stopTracking?.();
      member.pendingRequests -= 1;
      member.closeIfRetired();
    }
  }
}

function resolveCallOptions(
  options: StoreCallOptions | undefined,
  { write }: Pick<ResolvedCallOptions, 'write'>,
): ResolvedCallOptions {
  const { deadlineMs = deadlineMsDefault, signal, trace } = options ?? {};
  return { deadlineMs, signal, trace, write };
}
