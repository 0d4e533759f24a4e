import { type ApiError, statusErrors } from '@kubelab/api';
import type { ApiEffect } from '@kubelab/chaos';
import type { World } from '@kubelab/world';
import { jsonForm, reply } from '../endpoints/negotiate.js';
import { discardBody } from '../request/body-streams.js';
import type { ApiCall, ApiReply } from '../request/contract.js';
import { readTimeoutMs } from '../request/request-timeout.js';
import type { WatchCache } from '../storage/watch-cache.js';
import type { ActiveFault } from './active-fault.js';
import type { ClientObserver, ObservedRequest } from './contract.js';
import { describeResponse } from './observed-request.js';
import { selectsObject, selectsRequest } from './selection.js';

/** Limit of requests that wait because of `delay`. Further ones get 429. */
const delayedRequestsMax = 2_000;

export interface FaultyRequestDependencies {
  readonly world: World;
  /** The active faults by ID, in the order in which they were injected. */
  readonly faults: ReadonlyMap<string, ActiveFault>;
  readonly observers: ReadonlyMap<string, readonly ClientObserver[]>;
  readonly delayedRequests: Set<FaultyRequest>;
}

/**
 * Applies the injected faults `delay`, `fail`, `staleList` and `loseAnswer` to one request, in this order.
 */
export class FaultyRequest {
  readonly request: ObservedRequest;
  readonly #dependencies: FaultyRequestDependencies;
  readonly #call: ApiCall;
  #staleListFault: ActiveFault | undefined;

  constructor(dependencies: FaultyRequestDependencies, call: ApiCall, request: ObservedRequest) {
    this.#dependencies = dependencies;
    this.#call = call;
    this.request = request;
  }

  /** Called before the request is applied. Rejects with an ApiError if a fault fails the request. */
  async beforeRequest(): Promise<void> {
    for (const observer of this.#observers) observer.onRequest?.(this.request);
    for (const activeFault of this.#matchingFaults('delay'))
      if (await activeFault.countMatch(this.#call, this.request)) await this.#delay(activeFault);
    const failFault = await this.#findFirstHit('fail');
    if (failFault !== undefined) throw injectedError(failFault, this.request);
    if (this.request.allowsStale) this.#staleListFault = await this.#findFirstHit('staleList');
    else if (this.request.resourceVersion === '') await this.#matchConsistentRead();
  }

  /**
   * A read without a resourceVersion must be consistent, so only `staleList` faults with `anyVersion` affect
   * it.
   */
  async #matchConsistentRead(): Promise<void> {
    for (const activeFault of this.#matchingFaults('staleList')) {
      if (!activeFault.fault.anyVersion)
        activeFault.warnings.add(
          'reads without a resourceVersion were not affected: Kubernetes answers them with the latest state',
        );
      else if (this.#staleListFault === undefined && (await activeFault.countMatch(this.#call, this.request)))
        this.#staleListFault = activeFault;
    }
  }

  /** Returns the earlier revision that a list shows, or undefined for the current one. */
  staleRevision(cache: WatchCache): number | undefined {
    if (this.#staleListFault === undefined) return undefined;
    const targetRevision = Math.max(this.#staleListFault.staleRevision, Number(this.request.resourceVersion));
    // The list cannot be older than the watch cache's history, or the watch that follows would expire.
    if (targetRevision < cache.earliestRevision)
      this.#staleListFault.warnings.add(
        `lists of ${cache.kind.resource} showed a later revision than ${this.#staleListFault.staleRevision}: the earliest in the watch cache`,
      );
    return Math.min(Math.max(targetRevision, cache.earliestRevision), cache.revision);
  }

  /** Called with the response before it is sent. Returns the reply for the transport. */
  async beforeResponse(response: ApiReply): Promise<ApiReply> {
    let isLost = false;
    for (const observer of this.#observers)
      if ((await observer.onResponse?.(this.request, describeResponse(this.#call, response))) === 'lose')
        isLost = true;
    isLost ||= response.code < 400 && (await this.#findFirstHit('loseAnswer')) !== undefined;
    if (!isLost) return response;
    void discardBody(response.body);
    response.upgrade?.close();
    return { ...reply(this.#call, 504, timeoutError().status, jsonForm), isDroppedByFault: true };
  }

  get #observers(): readonly ClientObserver[] {
    return this.#dependencies.observers.get(this.#call.user.name) ?? [];
  }

  #matchingFaults(effect: ApiEffect): ActiveFault[] {
    return [...this.#dependencies.faults.values()].filter(
      ({ fault }) =>
        fault.effect === effect &&
        selectsRequest(fault, this.#call, this.request) &&
        selectsObject(fault, this.request),
    );
  }

  /** Returns the first matching fault that affects this request, given the fault's `skip` and `count`. */
  async #findFirstHit(effect: ApiEffect): Promise<ActiveFault | undefined> {
    for (const activeFault of this.#matchingFaults(effect))
      if (await activeFault.countMatch(this.#call, this.request)) return activeFault;
    return undefined;
  }

  /**
   * Delays the request until `delayMs` has passed or the fault is healed. Rejects with 504 if the request
   * times out or the client disconnects first.
   */
  async #delay(activeFault: ActiveFault): Promise<void> {
    const { world, delayedRequests } = this.#dependencies;
    const { signal, query } = this.#call;
    if (delayedRequests.size >= delayedRequestsMax) throw tooManyRequests(1);
    const { delayMs = 0 } = activeFault.fault;
    const waitMs = this.request.verb === 'watch' ? delayMs : Math.min(delayMs, readTimeoutMs(query));
    const cleanups: (() => void)[] = [];
    delayedRequests.add(this);
    const mayProceed = await new Promise<boolean>((resolve) => {
      const timer = world.timers.setTimeout(() => resolve(waitMs === delayMs), waitMs);
      const onAbort = () => resolve(false);
      if (signal.aborted) onAbort();
      signal.addEventListener('abort', onAbort);
      cleanups.push(
        () => timer.cancel(),
        () => signal.removeEventListener('abort', onAbort),
        activeFault.onHeal(() => resolve(true)),
      );
    });
    delayedRequests.delete(this);
    for (const cleanup of cleanups) cleanup();
    if (!mayProceed) throw timeoutError();
  }
}

/**
 * Returns the error of a `fail` fault. With code 409, even a creation gets the reason Conflict, as after a
 * race for a ResourceQuota. AlreadyExists would claim that the object exists.
 */
function injectedError({ id, fault }: ActiveFault, request: ObservedRequest): ApiError {
  if (fault.code === 409) return statusErrors.modified(request, request.name || request.generateName);
  if (fault.code === 429) return tooManyRequests(fault.retryAfterSeconds ?? 1);
  return statusErrors.internal(`injected fault ${id}`);
}

function tooManyRequests(retryAfterSeconds: number): ApiError {
  return statusErrors.tooManyRequests('Too many requests, please try again later.', retryAfterSeconds);
}

function timeoutError(): ApiError {
  return statusErrors.timeout('request did not complete within the allotted timeout', 0);
}
