import { type WireClient, WireError } from './contract.js';
import { LoadAdjustedTimer, type QueryWorld, queryTimeoutMs } from './query-timeout.js';

/*
 * Observers, such as `trace`, `status` and the dashboard, read from components through this module.
 *
 * - A query returns a value, or the reason why it is missing. It never rejects with a WireError.
 * - It does not wait for a component that cannot be connected to, or that is known to be down.
 * - It waits for any other component until a timeout, which grows with the machine's load.
 * - A timeout alone never counts as `down`.
 */

/** `isDown` is called only if the component has not connected within this time. */
const downCheckAfterMs = 150;

export interface QueryTarget {
  readonly name: string;
  readonly client: WireClient;
}

export interface QueryOptions {
  /** Default: `queryTimeoutMs`. */
  readonly timeoutMs?: number | undefined;
  /**
   * Replaces `timeoutMs` while the component is connected. Use it with new clients: a fresh connection proves
   * that the component is running.
   */
  readonly connectedTimeoutMs?: number | undefined;
  /** On an overloaded machine, the query waits at least this long. */
  readonly busyTimeoutMs?: number | undefined;
  /** Checks with another source whether a component that is slow to connect is down. */
  readonly isDown?: ((name: string) => Promise<boolean>) | undefined;
}

export interface MissingComponent {
  readonly name: string;
  /**
   * `down`: it is not running, or has no network. `busy`: timed out on an overloaded machine.
   * `unresponsive`: timed out otherwise. `failed`: the request failed with `error`.
   */
  readonly reason: 'down' | 'busy' | 'unresponsive' | 'failed';
  readonly error?: WireError;
}

export interface QueryValue<T> {
  readonly name: string;
  readonly value: T;
}

export interface PartialResult<T> {
  readonly values: readonly QueryValue<T>[];
  readonly missing: readonly MissingComponent[];
}

/** Sends requests with the options in `callOptions`, which cancel them when the query gives up. */
export type QueryWork<T> = (
  client: WireClient,
  callOptions: { readonly signal: AbortSignal; readonly deadlineMs: number },
) => Promise<T>;

/** The hard limit for a query's requests, regardless of load. */
const deadlineMs = 60_000;

export async function queryComponent<T>(
  world: QueryWorld,
  target: QueryTarget,
  work: QueryWork<T>,
  options: QueryOptions = {},
): Promise<QueryValue<T> | MissingComponent> {
  const { name, client } = target;
  const controller = new AbortController();
  client.redial?.();
  try {
    return await Promise.race([
      work(client, { signal: controller.signal, deadlineMs }).then((value) => ({ name, value })),
      waitForFailureReason(world, target, options, controller.signal).then((reason) => ({ name, reason })),
    ]);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    return { name, reason: 'failed', error };
  } finally {
    controller.abort();
  }
}

/** Queries all targets concurrently. Both lists keep the order of `targets`. */
export async function queryComponents<T>(
  world: QueryWorld,
  targets: readonly QueryTarget[],
  work: QueryWork<T>,
  options: QueryOptions = {},
): Promise<PartialResult<T>> {
  const results = await Promise.all(targets.map((target) => queryComponent(world, target, work, options)));
  return {
    values: results.filter((result) => 'value' in result),
    missing: results.filter((result) => 'reason' in result),
  };
}

async function waitForFailureReason(
  world: QueryWorld,
  { name, client }: QueryTarget,
  { timeoutMs = queryTimeoutMs, connectedTimeoutMs = timeoutMs, busyTimeoutMs = 0, isDown }: QueryOptions,
  signal: AbortSignal,
): Promise<MissingComponent['reason']> {
  const timer = new LoadAdjustedTimer(world);
  let downCheck: Promise<boolean> | undefined;
  for (let loadAdjustedMs = await timer.tick(); !signal.aborted; loadAdjustedMs = await timer.tick()) {
    if (!client.connected) {
      if (client.dialError === 'tls')
        throw new WireError('unauthenticated', 'a certificate was not accepted');
      if (client.dialError !== undefined && client.dialError !== 'timeout') return 'down';
      if (loadAdjustedMs >= downCheckAfterMs) downCheck ??= isDown?.(name);
      // The race yields the result of `downCheck` if it has already settled, and otherwise false.
      if (await Promise.race([downCheck, false])) return 'down';
    }
    if (loadAdjustedMs < (client.connected ? connectedTimeoutMs : timeoutMs)) continue;
    // `waitedMs` is the real elapsed time, without the adjustment for load.
    const { isOverloaded, waitedMs } = timer.timeoutResult();
    if (!isOverloaded || waitedMs >= busyTimeoutMs) break;
  }
  return timer.timeoutResult().isOverloaded ? 'busy' : 'unresponsive';
}

/** Returns one clause per reason, such as `etcd-raft-0, etcd-raft-1 are down`. */
export function describeMissing(missing: readonly MissingComponent[]): string[] {
  const reasonTexts = {
    down: 'down or unreachable',
    busy: 'not responding in time, and may only be busy: the machine is overloaded',
    unresponsive: 'not responding in time (busy, paused or disconnected)',
  };
  return [
    ...Object.entries(reasonTexts).flatMap(([listedReason, reasonText]) => {
      const componentNames = missing.filter(({ reason }) => reason === listedReason).map(({ name }) => name);
      return componentNames.length === 0
        ? []
        : `${componentNames.join(', ')} ${componentNames.length === 1 ? 'is' : 'are'} ${reasonText}`;
    }),
    ...missing.flatMap(({ name, error }) => (error ? `a request to ${name} failed: ${error.message}` : [])),
  ];
}
