import {
  type Address,
  type Connection,
  NetworkError,
  type NetworkErrorCode,
  type Timer,
} from '@kubelab/world';
import { exponentialBackoffMs } from '@kubelab/world/helpers';
import { ClientSession, failPending, type PendingRequest, type PendingStream } from './client-session.js';
import {
  type CallOptions,
  type DialOptions,
  headOnly,
  type Message,
  type MovableWireClient,
  type WireContext,
  WireError,
  type WireStream,
} from './contract.js';
import { DeadlineTimer } from './deadline-timer.js';
import { requestLabel } from './labels.js';
import { limits } from './limits.js';
import { currentValueOf, onChange } from './live-value.js';
import { MachineDownError } from './machine-down.js';
import type { DatagramMethod, StreamMethod, UnaryMethod } from './methods.js';
import { raceConnections } from './race-connections.js';
import { StreamEndpoint } from './stream.js';

/**
 * Creates a client for kubelab's RPC protocol between components. The client connects in the background to
 * one of the addresses, and reconnects after failures.
 */
export function dialWire(context: WireContext, options: DialOptions): MovableWireClient {
  const client = new Client(context, options);
  client.start();
  return client;
}

/**
 * Requests and streams stay in `#queuedCalls` until a connection is available. If a connection breaks, only
 * the calls already sent on it fail. If a server announces its shutdown, its requests in progress complete
 * while the client opens a new connection.
 */
class Client implements MovableWireClient {
  readonly #context: WireContext;
  readonly #options: DialOptions;
  #nextAddressIndex: number;
  /** The address of the latest attempt to connect. */
  #address: Address | undefined;
  readonly #unsubscribe: () => void;
  /** The connection for new requests. Set only after the server's hello frame has arrived. */
  #session: ClientSession | undefined;
  /**
   * All connections that are not closed, including those that are being opened and those
   * that only complete their requests.
   */
  readonly #openSessions = new Set<ClientSession>();
  #dialController: AbortController | undefined;
  #redialTimer: Timer | undefined;
  /** The failures since the last stable connection. They determine the backoff. */
  #backoffFailures = 0;
  /** The failures since the last connection of any length. Callers read this count. */
  #dialFailures = 0;
  /** The servers that were skipped since the last connection, because they cannot serve. */
  #skippedServers = 0;
  dialError: NetworkErrorCode | undefined;
  /** The last connection closed without a close message. */
  #closedAbruptly = false;
  #closed = false;
  readonly #queuedCalls = new Set<PendingRequest | PendingStream>();
  readonly #queueDeadlines: DeadlineTimer;
  #lastFailure = 'not connected yet';

  constructor(context: WireContext, options: DialOptions) {
    this.#context = context;
    this.#options = options;
    this.#queueDeadlines = new DeadlineTimer(context.world, (nowMs) => this.#expireQueuedCalls(nowMs));
    this.#nextAddressIndex = context.world.random.int(this.#attemptsPerRound);
    this.#unsubscribe = onChange(options.addresses, () => this.#onAddressesChanged());
  }

  /** A round tries each address once. */
  get #attemptsPerRound(): number {
    return Math.max(1, currentValueOf(this.#options.addresses).length);
  }

  get connected(): boolean {
    return this.#session !== undefined;
  }

  get server(): string | undefined {
    return this.#session?.peerName;
  }

  get silentMs(): number {
    return this.#session?.silentMs ?? 0;
  }

  get dialFailures(): number {
    return this.#dialFailures;
  }

  get address(): Address | undefined {
    return this.#address;
  }

  start(): void {
    void this.#dial();
  }

  redial(): void {
    if (this.#redialTimer === undefined) return;
    this.dialError = undefined;
    this.#scheduleDial(0);
  }

  moveTo(address: Address): void {
    const session = this.#session;
    if (session === undefined) return;
    this.#session = undefined;
    this.#abandon(session, this.#indexOf(address));
  }

  async call<Request, Response>(
    method: UnaryMethod<Request, Response>,
    head: Request,
    options?: CallOptions,
  ): Promise<Response> {
    return (await this.request(method, headOnly(head), options)).head;
  }

  // The overloads give the declared types to heads from the server, whose certificate has been verified.
  request<Request, Response>(
    method: UnaryMethod<Request, Response>,
    message: Message<Request>,
    options?: CallOptions,
  ): Promise<Message<Response>>;
  request(method: UnaryMethod, message: Message, options: CallOptions = {}): Promise<Message> {
    return new Promise((resolve, reject) => {
      const { signal, trace } = options;
      const admissionError = this.#admissionError(signal);
      if (admissionError !== undefined) return reject(admissionError);
      const label = requestLabel(method, message, trace);
      const deadlineAtMs = this.#deadlineAtMs(options);
      const pendingCall: PendingRequest = {
        method,
        message,
        label,
        deadlineAtMs,
        sentOn: undefined,
        resolve,
        reject,
      };
      return this.#send(signal === undefined ? pendingCall : this.#withAbortSignal(pendingCall, signal));
    });
  }

  openStream<Request, FromServer, FromClient>(
    method: StreamMethod<Request, FromServer, FromClient>,
    message: Message<Request>,
    options?: CallOptions,
  ): WireStream<FromServer, FromClient>;
  openStream(method: StreamMethod, message: Message, options: CallOptions = {}): WireStream {
    const { signal, trace } = options;
    const abort = () => end.fail(canceledError());
    const end: StreamEndpoint = new StreamEndpoint(() => {
      signal?.removeEventListener('abort', abort);
      this.#queuedCalls.delete(pendingCall);
      pendingCall.sentOn?.session.forgetStream(pendingCall.sentOn.id);
    });
    const label = requestLabel(method, message, trace);
    const deadlineAtMs = this.#deadlineAtMs(options);
    const pendingCall: PendingStream = { method, message, label, deadlineAtMs, sentOn: undefined, end };
    const admissionError = this.#admissionError(signal);
    if (admissionError !== undefined) end.failLocally(admissionError);
    else {
      signal?.addEventListener('abort', abort, { once: true });
      this.#send(pendingCall);
    }
    return end;
  }

  sendDatagram(
    method: DatagramMethod,
    message: Message,
    options: { readonly trace?: CallOptions['trace'] } = {},
  ): boolean {
    const session = this.#session;
    if (session === undefined || session.bufferedBytes > limits.datagramBufferBytesMax) return false;
    session.sendDatagram(method, message, options.trace);
    return true;
  }

  close(): Promise<void> {
    this.#closed = true;
    this.#unsubscribe();
    this.#redialTimer?.cancel();
    this.#queueDeadlines.stop();
    this.#dialController?.abort();
    const closedError = new WireError('canceled', 'the client was closed');
    for (const pendingCall of this.#queuedCalls) failPending(pendingCall, closedError);
    this.#queuedCalls.clear();
    // 1000 is WebSocket's code for a normal closure.
    for (const session of [...this.#openSessions]) session.close(1000, 'done');
    return Promise.resolve();
  }

  #admissionError(signal: AbortSignal | undefined): WireError | undefined {
    if (this.#closed) return new WireError('canceled', 'the client was closed');
    if (signal?.aborted === true) return canceledError();
    const pendingCount = this.#queuedCalls.size + (this.#session?.inFlightCount ?? 0);
    if (pendingCount < limits.pendingCallsMax) return undefined;
    const text = `${pendingCount} requests wait for ${this.#options.to}`;
    return new WireError('resourceExhausted', text, { retryable: true });
  }

  #deadlineAtMs(options: CallOptions): number {
    return this.#context.world.clock.monotonicMs() + (options.deadlineMs ?? limits.requestDeadlineMs);
  }

  #send(pendingCall: PendingRequest | PendingStream): void {
    if (this.#session !== undefined) {
      this.#session.send(pendingCall);
      return;
    }
    this.#queuedCalls.add(pendingCall);
    this.#queueDeadlines.register(pendingCall.deadlineAtMs);
  }

  #withAbortSignal(pendingCall: PendingRequest, signal: AbortSignal): PendingRequest {
    const removeAbortListener = () => signal.removeEventListener('abort', abort);
    const abortableRequest: PendingRequest = {
      ...pendingCall,
      resolve: (response) => {
        removeAbortListener();
        pendingCall.resolve(response);
      },
      reject: (error) => {
        removeAbortListener();
        pendingCall.reject(error);
      },
    };
    const abort = () => this.#cancelRequest(abortableRequest);
    signal.addEventListener('abort', abort, { once: true });
    return abortableRequest;
  }

  #cancelRequest(pendingCall: PendingRequest): void {
    this.#queuedCalls.delete(pendingCall);
    pendingCall.sentOn?.session.cancel(pendingCall.sentOn.id);
    failPending(pendingCall, canceledError());
  }

  /* ------------------------------------------------------------ connection */

  async #dial(): Promise<void> {
    const { tls, serverName } = this.#options;
    const addresses = currentValueOf(this.#options.addresses);
    const address = addresses[this.#nextAddressIndex % addresses.length];
    this.#address = address;
    if (address === undefined || this.#closed) return;
    this.#nextAddressIndex = (this.#nextAddressIndex + 1) % addresses.length;
    const controller = new AbortController();
    this.#dialController = controller;
    try {
      const { world } = this.#context;
      const options = {
        tls,
        serverName,
        messageBytesMax: limits.messageBytesMax,
        timeoutMs: this.#options.connectTimeoutMs ?? limits.connectTimeoutMs,
        signal: controller.signal,
      };
      const dialResult = this.#options.overlapsAttempts
        ? await raceConnections(world, [...new Set([address, ...addresses])], options)
        : { address, connection: await world.network.connect({ address, ...options }) };
      this.#address = dialResult.address;
      this.dialError = undefined;
      this.#startSession(dialResult.connection);
    } catch (error) {
      if (!(error instanceof NetworkError)) throw error;
      this.dialError = error.code;
      this.#retryAfterFailure(error.message, error.code === 'refused');
      const machine = error instanceof MachineDownError ? error.machine : undefined;
      if (error.code === 'refused' || this.#closedAbruptly)
        this.#options.onRefused?.(machine, error.code === 'timeout');
    } finally {
      this.#dialController = undefined;
    }
  }

  /**
   * Tries all addresses one after the other without a delay, and waits only after a whole round of failures.
   */
  #retryAfterFailure(reason: string, wasRefused = false): void {
    this.#lastFailure = reason;
    this.#backoffFailures += 1;
    this.#dialFailures += 1;
    this.#scheduleDial(
      this.#backoffFailures % this.#attemptsPerRound === 0 ? this.#backoffMs(wasRefused) : 0,
    );
  }

  #backoffMs(wasRefused: boolean): number {
    const round = Math.floor(this.#backoffFailures / this.#attemptsPerRound);
    const mayBeStarting = wasRefused && round <= limits.refusedRoundsMax;
    const delayMaxMs = mayBeStarting ? limits.refusedDelayMaxMs : limits.redialDelayMaxMs;
    const ceilingMs = exponentialBackoffMs(round, { initialMs: limits.redialDelayMinMs, maxMs: delayMaxMs });
    return this.#context.world.random.next() * ceilingMs;
  }

  #scheduleDial(delayMs: number): void {
    if (this.#closed) return;
    this.#redialTimer?.cancel();
    this.#redialTimer = this.#context.world.timers.setTimeout(() => {
      this.#redialTimer = undefined;
      void this.#dial();
    }, delayMs);
  }

  #startSession(connection: Connection): void {
    const openedAtMs = this.#context.world.clock.monotonicMs();
    const session: ClientSession = new ClientSession(this.#context, connection, this.#options, {
      onOpen: () => this.#onOpened(session),
      onGoAway: () => this.#onGoAway(session, openedAtMs),
      onServingChanged: () => {
        if (this.#session === session) this.#options.onServingKnown?.(session.isServing);
      },
      onClose: (reason, wasAbrupt) => {
        this.#closedAbruptly = wasAbrupt;
        this.#onDisconnected(session, reason, openedAtMs);
      },
    });
    this.#openSessions.add(session);
    session.start();
    if (this.#closed) session.close(1000, 'done');
  }

  #onOpened(session: ClientSession): void {
    if (!this.#isAddressConfigured()) {
      this.#leaveRemovedServer(session);
      return;
    }
    if (!session.isServing && this.#skippedServers < this.#attemptsPerRound - 1) {
      this.#skippedServers += 1;
      this.#abandon(session, this.#indexOf(this.#address) + 1);
      return;
    }
    this.#session = session;
    this.#dialFailures = 0;
    this.#skippedServers = 0;
    this.#options.onOpen?.();
    this.#options.onServingKnown?.(session.isServing);
    for (const pendingCall of this.#queuedCalls) {
      if (session.isClosed) return; // The remaining calls wait for the next connection.
      this.#queuedCalls.delete(pendingCall);
      session.send(pendingCall);
    }
  }

  /** Closes the connection to a server that cannot serve, and dials the address with this index. */
  #abandon(session: ClientSession, addressIndex: number): void {
    this.#lastFailure = `${session.peerName} cannot serve requests`;
    this.#nextAddressIndex = Math.max(0, addressIndex);
    this.#scheduleDial(0);
    session.retire();
    session.close(1000, 'the server cannot serve requests');
  }

  #indexOf(address: Address | undefined): number {
    return currentValueOf(this.#options.addresses).findIndex(
      ({ host, port }) => host === address?.host && port === address.port,
    );
  }

  #isAddressConfigured(): boolean {
    return this.#indexOf(this.#address) >= 0;
  }

  /**
   * Disconnects if the current server is no longer in the address list. A connection that is still opening is
   * checked once it is open.
   */
  #onAddressesChanged(): void {
    const isWaitingToDial = this.#redialTimer !== undefined || this.#address === undefined;
    if (this.#session !== undefined && !this.#isAddressConfigured()) this.#leaveRemovedServer(this.#session);
    else if (isWaitingToDial) this.#scheduleDial(0);
  }

  /**
   * Disconnects from a server that was removed from the address list. The removal is planned, so it is not
   * reported as a lost connection.
   */
  #leaveRemovedServer(session: ClientSession): void {
    const text = `${session.peerName} is being removed from the cluster`;
    this.#session = undefined;
    this.#lastFailure = text;
    this.#nextAddressIndex = this.#context.world.random.int(this.#attemptsPerRound);
    this.#scheduleDial(0);
    session.retire();
    session.failStreams(new WireError('unavailable', text, { retryable: true }));
  }

  /** The server is stopping. It completes its requests, and new ones go to another server. */
  #onGoAway(session: ClientSession, openedAtMs: number): void {
    if (this.#session !== session) return;
    this.#session = undefined;
    this.#options.onLost?.(session.peerName, 'leaving', 0);
    if (this.#context.world.clock.monotonicMs() - openedAtMs >= limits.stableAfterMs)
      this.#backoffFailures = 0;
    // The server may be back in a moment, so the backoff is as short as after a refusal.
    this.#retryAfterFailure(`${session.peerName} stops`, true);
    session.retire();
  }

  #onDisconnected(session: ClientSession, reason: string, openedAtMs: number): void {
    this.#openSessions.delete(session);
    const wasRetired = this.#session !== session && session.isRetiring;
    if (this.#session === session) {
      this.#session = undefined;
      const isUnresponsive = session.silentMs >= limits.silenceMaxMs;
      if (!this.#closed)
        this.#options.onLost?.(
          session.peerName,
          isUnresponsive ? 'silent' : 'cut',
          session.sinceLastMessageMs,
        );
    }
    this.#options.onClose?.();
    if (wasRetired) return;
    const lifetimeMs = this.#context.world.clock.monotonicMs() - openedAtMs;
    if (lifetimeMs < limits.stableAfterMs) {
      this.#retryAfterFailure(reason);
      return;
    }
    this.#lastFailure = reason;
    this.#backoffFailures = 0;
    this.#scheduleDial(0);
  }

  /** Without a connection, requests whose deadline has passed fail. They were certainly not sent. */
  #expireQueuedCalls(nowMs: number): number {
    const text = `${this.#options.to} cannot be reached: ${this.#lastFailure}`;
    let earliestMs = Number.POSITIVE_INFINITY;
    for (const pendingCall of this.#queuedCalls) {
      if (pendingCall.deadlineAtMs > nowMs) {
        earliestMs = Math.min(earliestMs, pendingCall.deadlineAtMs);
        continue;
      }
      this.#queuedCalls.delete(pendingCall);
      failPending(pendingCall, new WireError('unavailable', text, { retryable: true }));
    }
    return earliestMs;
  }
}

function canceledError(): WireError {
  return new WireError('canceled', 'the caller canceled the request');
}
