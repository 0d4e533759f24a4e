// How clients leave a server that runs but cannot serve. docs/design/failure-detection.md has the contract.

import type { Address, Timer, World } from '@kubelab/world';
import { dialWire } from './client.js';
import { type DialOptions, type WireClient, type WireContext, WireError } from './contract.js';
import { limits } from './limits.js';
import { currentValueOf } from './live-value.js';
import { healthMethods, type UnaryMethod } from './methods.js';

/** A server that could take over the clients of another one. */
export interface Candidate {
  /** Whether the server has announced that it cannot serve. */
  readonly isNotServing: boolean;
  /** Resolves to true if the server proves within the deadline that it can serve. */
  check(deadlineMs: number): Promise<boolean>;
}

/** Follows the announcements of one server, over a connection of its own. */
export class HealthProbe implements Candidate {
  readonly address: Address;
  readonly client: WireClient;
  /** Keeps its value while there is no connection. */
  isNotServing = false;

  constructor(
    context: WireContext,
    options: Pick<DialOptions, 'tls' | 'to' | 'serverName'> & {
      readonly address: Address;
      /** Called after each announcement, and when the connection opens or closes. */
      readonly onChange?: () => void;
    },
  ) {
    const { address, onChange, ...dialOptions } = options;
    this.address = address;
    this.client = dialWire(context, {
      ...dialOptions,
      addresses: [address],
      onServingKnown: (isServing) => {
        this.isNotServing = !isServing;
        onChange?.();
      },
      onClose: onChange,
    });
  }

  async check(deadlineMs: number): Promise<boolean> {
    return !this.isNotServing && (await this.call(healthMethods.check, deadlineMs));
  }

  /** Calls a method without arguments. Resolves to true only if the server responds with true. */
  async call(method: UnaryMethod<null, boolean>, deadlineMs: number): Promise<boolean> {
    try {
      return (await this.client.call(method, null, { deadlineMs })) === true;
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      return false;
    }
  }

  end(): void {
    void this.client.close();
  }
}

/**
 * Finds a server that is clearly better than one that has just stopped serving. It must pass two checks, some
 * time apart. Servers that fail or recover together, or that are equally slow, therefore never qualify.
 */
export class AlternativeSearch<T extends Candidate> {
  readonly #world: Pick<World, 'clock' | 'timers'>;
  readonly #candidates: () => readonly T[];
  readonly #signal: AbortSignal;
  readonly #startedAtMs: number;
  /** The candidates that could not serve either, and have not qualified since. */
  readonly #recovering = new Set<T>();

  /** `signal` aborts when the server serves again. */
  constructor(world: Pick<World, 'clock' | 'timers'>, candidates: () => readonly T[], signal: AbortSignal) {
    this.#world = world;
    this.#candidates = candidates;
    this.#signal = signal;
    this.#startedAtMs = world.clock.monotonicMs();
  }

  /** Resolves to undefined once the signal has aborted. */
  async next(): Promise<T | undefined> {
    while (!this.#signal.aborted) {
      const attempts = this.#candidates().map((candidate) => this.#qualifies(candidate));
      const winner = await new Promise<T | undefined>((resolve, reject) => {
        const reportSuccess = (candidate: T | undefined) => candidate && resolve(candidate);
        Promise.all(attempts.map((attempt) => attempt.then(reportSuccess))).then(
          () => resolve(undefined),
          reject,
        );
      });
      if (winner !== undefined && !this.#signal.aborted) return winner;
      await this.#sleep(limits.healthRetryMs);
    }
    return undefined;
  }

  async #qualifies(candidate: T): Promise<T | undefined> {
    if (!(await this.#check(candidate))) return undefined;
    const extraMs = this.#recovering.has(candidate) ? this.#searchedMs() / 2 : 0;
    await this.#sleep(Math.min(limits.steadyMaxMs, limits.steadyMinMs + extraMs));
    if (this.#signal.aborted || !(await this.#check(candidate))) return undefined;
    this.#recovering.delete(candidate);
    return candidate;
  }

  /** The longer the search lasts, the slower a server may be and still be the better choice. */
  async #check(candidate: T): Promise<boolean> {
    const deadlineMs = Math.min(
      limits.healthCheckMaxMs,
      Math.max(limits.healthCheckMinMs, this.#searchedMs() / 2),
    );
    const hasPassed = await candidate.check(deadlineMs);
    if (candidate.isNotServing) this.#recovering.add(candidate);
    return hasPassed;
  }

  #searchedMs(): number {
    return this.#world.clock.monotonicMs() - this.#startedAtMs;
  }

  /** The sleep rejects only when the signal aborts, which the callers check. */
  #sleep(delayMs: number): Promise<void> {
    return this.#world.timers.sleep(delayMs, this.#signal).catch(() => undefined);
  }
}

export const addressKeyOf = ({ host, port }: Address): string => `${host}:${port}`;

/**
 * Like `dialWire`, but the client leaves a server that has announced that it cannot serve, once another
 * server has proved that it can. Calls in progress then fail as on a broken connection. `onLeave` gets the
 * name of the server that was left.
 */
export function dialServingServer(
  context: WireContext,
  options: DialOptions & { readonly onLeave?: (server: string) => void },
): WireClient {
  const { world } = context;
  const { addresses, tls, to } = options;
  const probes = new Map<string, HealthProbe>();
  let search: AbortController | undefined;
  let lingerTimer: Timer | undefined;
  const probeOf = (address: Address) => {
    const probe = probes.get(addressKeyOf(address)) ?? new HealthProbe(context, { address, tls, to });
    probes.set(addressKeyOf(address), probe);
    return probe;
  };
  const endProbes = () => {
    lingerTimer?.cancel();
    for (const probe of probes.values()) probe.end();
    probes.clear();
  };
  const endSearch = () => {
    if (search === undefined) return;
    search.abort();
    search = undefined;
    lingerTimer = world.timers.setTimeout(endProbes, limits.healthProbeLingerMs);
  };
  const moveToAlternative = async (signal: AbortSignal): Promise<void> => {
    const currentKey = client.address && addressKeyOf(client.address);
    const candidates = () =>
      currentValueOf(addresses)
        .filter((address) => addressKeyOf(address) !== currentKey)
        .map(probeOf);
    const alternative = await new AlternativeSearch(world, candidates, signal).next();
    if (alternative === undefined || signal.aborted) return;
    if (client.server !== undefined) options.onLeave?.(client.server);
    client.moveTo(alternative.address);
  };
  const client = dialWire(context, {
    ...options,
    onServingKnown: (isServing) => {
      endSearch();
      options.onServingKnown?.(isServing);
      if (isServing || !client.connected) return;
      lingerTimer?.cancel();
      search = new AbortController();
      void moveToAlternative(search.signal);
    },
    onClose: () => {
      options.onClose?.();
      if (client.connected) return;
      endSearch();
      endProbes();
    },
  });
  return client;
}
