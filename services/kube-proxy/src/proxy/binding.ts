import { failureCauseOf, type Logger, type Tracer } from '@kubelab/telemetry';
import type { Timer, World } from '@kubelab/world';
import type { Neighbours } from './neighbours.js';

/**
 * The retry interval if there are no neighbours (other kube-proxies on this machine) that report when an
 * address becomes free.
 */
const retryMs = 250;
/** With neighbours, the interval doubles from `firstRetryMs` to `retryMsMax`. */
const firstRetryMs = 10;
const retryMsMax = 10_000;

export interface BindingOptions {
  readonly world: World;
  readonly log: Logger;
  readonly tracer?: Tracer | undefined;
  /** `host:port`, for the log. */
  readonly address: string;
  readonly service: string;
  /**
   * Starts to listen. On failure, it must close its sockets and reject with the system error. EAGAIN causes a
   * retry without a log message.
   */
  readonly listen: () => Promise<void>;
  readonly neighbours?: Neighbours | undefined;
  /**
   * Called once if the process lacks permission to bind the port (EACCES). By default, the error is logged.
   */
  readonly onDenied?: ((service: string) => void) | undefined;
}

/** Listens on one address. If it cannot be bound, tries again until it succeeds or the binding is closed. */
export class Binding {
  /** Resolves after the first attempt to listen, whether or not it succeeded. */
  readonly firstAttempt: Promise<void>;
  readonly #options: BindingOptions;
  readonly #unwatch: (() => void) | undefined;
  #retryTimer: Timer | undefined;
  #backoffMs = firstRetryMs;
  #isTrying = false;
  #isBound = false;
  #isClosed = false;
  /** The code of the last logged error. */
  #loggedCode = '';

  constructor(options: BindingOptions) {
    this.#options = options;
    this.#unwatch = options.neighbours?.watch(() => {
      this.#backoffMs = firstRetryMs;
      void this.#tryListen();
    });
    this.firstAttempt = this.#tryListen();
  }

  get isBound(): boolean {
    return this.#isBound && !this.#isClosed;
  }

  close(): void {
    this.#isClosed = true;
    this.#retryTimer?.cancel();
    this.#unwatch?.();
  }

  async #tryListen(): Promise<void> {
    if (this.#isBound || this.#isTrying || this.#isClosed) return;
    const { world, log, address, service, listen } = this.#options;
    this.#isTrying = true;
    this.#retryTimer?.cancel();
    try {
      await listen();
      this.#isBound = true;
      this.#unwatch?.();
      log.debug({ address, service }, 'serving a service');
      if (this.#loggedCode === 'EADDRINUSE') this.#recordTakeover();
    } catch (error) {
      if (this.#isClosed) return;
      this.#reportError(error as NodeJS.ErrnoException);
      this.#retryTimer = world.timers.setTimeout(() => void this.#tryListen(), this.#nextWaitMs());
    } finally {
      this.#isTrying = false;
    }
  }

  /**
   * Records for incident reports that this process bound an address that was in use, probably by a kube-proxy
   * that has failed.
   */
  #recordTakeover(): void {
    const { tracer, address, service } = this.#options;
    const text = `takes over ${address} of Service ${service}, which has become free`;
    const causes = [{ ...failureCauseOf('kube-proxy'), inferred: true } as const];
    tracer?.recordStep({ kind: 'proxy.tookOver', subject: `address/${address}`, text, causes });
  }

  #nextWaitMs(): number {
    const { neighbours, world } = this.#options;
    if (neighbours === undefined) return retryMs;
    const waitMs = this.#backoffMs;
    this.#backoffMs = Math.min(waitMs * 2, retryMsMax);
    // Align the longest retry interval across all bindings, so that the process wakes up once for all of
    // them.
    return waitMs < retryMsMax ? waitMs : retryMsMax - (world.clock.monotonicMs() % retryMsMax);
  }

  /**
   * Reports each reason once. EADDRINUSE is normal if several nodes run on one machine, because only one
   * kube-proxy can bind each Service address.
   */
  #reportError({ code = '', message }: NodeJS.ErrnoException): void {
    const { log, address, service, onDenied } = this.#options;
    if (this.#loggedCode === code || code === 'EAGAIN') return;
    this.#loggedCode = code;
    const fields = { address, service, reason: message };
    if (code === 'EACCES' && onDenied !== undefined) onDenied(service);
    else if (code === 'EADDRINUSE') log.info(fields, 'the address is in use; retrying until it is free');
    else log.warn(fields, 'cannot listen on the address; retrying');
  }
}
