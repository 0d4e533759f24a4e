import type { Address, World } from '@kubelab/world';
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
} from '../contract.js';
import { StoreError } from '../contract.js';
import { deadlineError, deadlineMsDefault, mayRetry, retryDelayMaxMs, retryDelayMinMs } from '../retry.js';
import { type CallOptions, type ChannelSecurity, type GrpcChannel, GrpcError } from './channel.adapter.js';
import { type Endpoint, Endpoints } from './endpoints.js';
import { fetchFirstResponse } from './first-response.js';
import { fetchMemberStatus } from './member-status.js';
import { readInPages } from './pages.js';
import { ProgressCheck } from './progress.js';
import {
  kvMethods,
  leaseKeepAliveMethod,
  leaseMethods,
  type Method,
  maintenanceMethods,
  watchMethod,
} from './services.js';
import { fromGrpcStatus } from './status.js';
import { fromTxn, headerOf, toTxnResponse } from './translate.js';
import { EtcdWatch } from './watch.js';

/**
 * Time limit for the first attempt of a read. Each further attempt gets twice as long, so that a
 * slow read succeeds in the end.
 */
const firstAttemptTimeoutMs = 2_000;

export type EtcdOptions = ChannelSecurity & {
  /** Client addresses of the members. */
  readonly endpoints: readonly Address[];
};

export interface EtcdContext {
  readonly world: Pick<World, 'clock' | 'timers' | 'random'>;
}

/**
 * Connects to a real etcd (3.4 or newer) by gRPC. It differs from connectStore in two ways: etcd cannot store
 * trace contexts, and old servers report a watch's progress inexactly (progress.ts).
 */
export function connectEtcd(context: EtcdContext, options: EtcdOptions): Store {
  return new EtcdStore(context.world, options);
}

interface RetryOptions extends StoreCallOptions {
  /** The call may change something: it is repeated only if it was certainly not executed. */
  readonly write: boolean;
  /**
   * Whether a member without a leader must refuse the call. It is true by default, and false for calls that a
   * member serves from its local state, such as serializable reads.
   */
  readonly requireLeader?: boolean;
}

class EtcdStore implements Store {
  readonly #world: EtcdContext['world'];
  readonly #endpoints: Endpoints;
  readonly #endpointsByWatch = new Map<EtcdWatch, Endpoint | undefined>();
  #closed = false;

  constructor(world: EtcdContext['world'], options: EtcdOptions) {
    this.#world = world;
    this.#endpoints = new Endpoints(world, {
      ...options,
      // Reconnects the watches of an unresponsive member to another member immediately. Keep-alives would
      // detect the hang only later.
      onHung: (endpoint) => {
        for (const [watch, watchEndpoint] of [...this.#endpointsByWatch])
          if (watchEndpoint === endpoint) watch.reconnect();
      },
    });
  }

  range(request: RangeRequest, options?: StoreCallOptions): Promise<RangeResponse> {
    const deadlineAtMs = this.#world.clock.monotonicMs() + (options?.deadlineMs ?? deadlineMsDefault);
    const requireLeader = request.serializable !== true;
    return readInPages(request, async (pageRequest) => {
      const deadlineMs = deadlineAtMs - this.#world.clock.monotonicMs();
      const response = await this.#call(kvMethods.range, pageRequest, {
        ...options,
        deadlineMs,
        write: false,
        requireLeader,
      });
      return { ...response, header: headerOf(response) };
    });
  }

  async txn(request: TxnRequest, options?: StoreCallOptions): Promise<TxnResponse> {
    return toTxnResponse(await this.#call(kvMethods.txn, fromTxn(request), { ...options, write: true }));
  }

  watch(request: WatchRequest, options?: { readonly signal?: AbortSignal }): StoreWatch {
    const watch: EtcdWatch = new EtcdWatch(this.#world, request, {
      open: async () => {
        const endpoint = this.#endpoints.current();
        this.#endpointsByWatch.set(watch, endpoint);
        const version = async () => {
          const callOptions = { deadlineMs: firstAttemptTimeoutMs, requireLeader: false };
          return (await endpoint.channel.unary(maintenanceMethods.status, {}, callOptions)).version;
        };
        const progress = new ProgressCheck(
          { version, range: (rangeRequest) => this.range(rangeRequest) },
          request,
        );
        return { stream: await endpoint.channel.stream(watchMethod), progress };
      },
      onFailure: () => this.#endpoints.failOverFrom(this.#endpointsByWatch.get(watch)),
      onClose: () => this.#endpointsByWatch.delete(watch),
      signal: options?.signal,
    });
    if (this.#closed) watch.close();
    else this.#endpointsByWatch.set(watch, undefined);
    return watch;
  }

  async compact(
    revision: number,
    options?: StoreCallOptions & { readonly physical?: boolean },
  ): Promise<void> {
    const physical = options?.physical ?? false;
    await this.#call(kvMethods.compact, { revision, physical }, { ...options, write: true });
  }

  async leaseGrant(request: LeaseGrantRequest, options?: StoreCallOptions): Promise<LeaseGrantResponse> {
    const response = await this.#call(leaseMethods.grant, request, { ...options, write: true });
    return { header: headerOf(response), id: response.id, ttl: response.ttl };
  }

  async leaseRevoke(id: LeaseId, options?: StoreCallOptions): Promise<void> {
    await this.#call(leaseMethods.revoke, { id }, { ...options, write: true });
  }

  /**
   * etcd renews leases only on a stream, so this opens one per renewal. Renewing twice does no
   * harm, so it is retried like a read.
   */
  leaseKeepAlive(id: LeaseId, options?: StoreCallOptions): Promise<LeaseKeepAliveResponse> {
    return this.#withRetries({ ...options, write: false }, async (channel, callOptions) => {
      const options = { method: leaseKeepAliveMethod, request: { id }, callOptions, matches: () => true };
      const response = await fetchFirstResponse(this.#world, channel, options);
      return { ...response, header: headerOf(response) };
    });
  }

  async leaseTimeToLive(
    id: LeaseId,
    options?: StoreCallOptions & { readonly keys?: boolean },
  ): Promise<LeaseTimeToLiveResponse> {
    const request = { id, keys: options?.keys ?? false };
    const response = await this.#call(leaseMethods.timeToLive, request, { ...options, write: false });
    return { ...response, header: headerOf(response) };
  }

  async leaseLeases(options?: StoreCallOptions): Promise<LeaseLeasesResponse> {
    const response = await this.#call(leaseMethods.leases, {}, { ...options, write: false });
    return { header: headerOf(response), ids: response.leases.map((lease) => lease.id) };
  }

  status(options?: StoreCallOptions): Promise<StatusResponse> {
    return this.#withRetries({ ...options, write: false, requireLeader: false }, (channel, callOptions) =>
      fetchMemberStatus(this.#world, channel, callOptions),
    );
  }

  async close(): Promise<void> {
    this.#closed = true;
    for (const watch of [...this.#endpointsByWatch.keys()]) watch.close();
    this.#endpoints.close();
  }

  #call<Request, RequestInput, Response, ResponseInput>(
    method: Method<Request, RequestInput, Response, ResponseInput>,
    request: RequestInput,
    options: RetryOptions,
  ): Promise<Response> {
    return this.#withRetries(options, (channel, callOptions) => channel.unary(method, request, callOptions));
  }

  /**
   * Tries members until the deadline. Any member serves any request, because etcd's
   * followers forward to the leader.
   */
  async #withRetries<T>(
    options: RetryOptions,
    attempt: (channel: GrpcChannel, callOptions: CallOptions) => Promise<T>,
  ): Promise<T> {
    const { timers, clock, random } = this.#world;
    const { write, signal, requireLeader = true } = options;
    const deadlineAtMs = clock.monotonicMs() + (options.deadlineMs ?? deadlineMsDefault);
    let delayMs = retryDelayMinMs;
    let attemptTimeoutMs = firstAttemptTimeoutMs;
    let previousError: StoreError | undefined;
    for (;;) {
      const endpoint = this.#endpoints.current();
      const remainingMs = deadlineAtMs - clock.monotonicMs();
      const deadlineMs = Math.max(1, write ? remainingMs : Math.min(remainingMs, attemptTimeoutMs));
      const endRequest = endpoint.responseMonitor.trackRequest(clock.monotonicMs());
      try {
        const response = await attempt(endpoint.channel, { deadlineMs, signal, requireLeader });
        endRequest(clock.monotonicMs());
        return response;
      } catch (error) {
        const failure = error instanceof GrpcError ? fromGrpcStatus(error, { write }) : error;
        if (!(failure instanceof StoreError)) throw error;
        // A timeout with the "etcdserver" prefix is a response from the member. Any other timeout means that
        // no response arrived.
        const isHung = failure.code === 'timeout' && !failure.message.startsWith('etcdserver');
        // The argument is the time of the member's response, or undefined if there was none.
        endRequest(isHung || failure.code === 'unavailable' ? undefined : clock.monotonicMs());
        if (signal?.aborted === true || this.#closed || !mayRetry(failure, false)) throw failure;
        if (isHung && deadlineMs >= firstAttemptTimeoutMs) this.#endpoints.reportHung(endpoint);
        else if (!isHung) this.#endpoints.failOverFrom(endpoint);
        if (!mayRetry(failure, write)) throw failure;
        // If the deadline cut the last attempt short, the previous error is the more useful one.
        const errorToReport =
          clock.monotonicMs() >= deadlineAtMs - 1 && deadlineMs < firstAttemptTimeoutMs
            ? (previousError ?? failure)
            : failure;
        if (clock.monotonicMs() + delayMs >= deadlineAtMs) throw deadlineError(errorToReport);
        previousError = errorToReport;
        if (isHung) attemptTimeoutMs *= 2;
      }
      await timers.sleep(delayMs * (0.5 + random.next() / 2));
      delayMs = Math.min(retryDelayMaxMs, delayMs * 2);
    }
  }
}
