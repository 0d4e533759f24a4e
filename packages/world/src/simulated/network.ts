import {
  type Address,
  type Connection,
  type ConnectionHandlers,
  type Identity,
  type Listener,
  type ListenOptions,
  type Network,
  NetworkError,
  type Random,
} from '../world.js';
import type { SimulationKernel } from './kernel.js';

/** Faults of the link from one host to another (one direction). */
export interface WireFaults {
  /** Nothing passes. A connection with waiting messages breaks after `stallTimeoutMs`. */
  blocked?: boolean;
  delayMs?: number;
  jitterMs?: number;
  /** Applies to datagrams; other messages are late instead. */
  lossRate?: number;
  duplicateRate?: number;
  reorderRate?: number;
}

/** A message that has been sent but not yet delivered, as passed to `onSend`. */
export interface InFlightMessage {
  readonly from: string;
  readonly to: string;
  readonly data: Uint8Array;
  readonly isDatagram: boolean;
  readonly sentAtMs: number;
  readonly arrivesAtMs: number;
  /**
   * Drops the message. Dropping anything but a datagram also breaks its connection, because connections are
   * reliable.
   */
  drop(): void;
}

const baseDelayMs = 0.1;
const baseJitterMs = 0.3;
/** Longest additional delay of a reordered or duplicated datagram. */
const reorderDelayMaxMs = 40;
/** A connection breaks if a message waits for longer than this, as with TCP's timeout. */
const stallTimeoutMs = 8_000;
const stallCheckMs = 20;

interface HostListener {
  readonly options: ListenOptions;
  readonly host: string;
  /** Connections refer to this instead of the listener, whose options keep its whole process in memory. */
  readonly id: symbol;
  isOpen: boolean;
}

/** All connections between simulated hosts. Host names are addresses. */
export class SimulatedNetwork {
  readonly #kernel: SimulationKernel;
  readonly #listeners = new Map<string, HostListener>();
  readonly #pipes = new Set<Pipe>();
  readonly #faults = new Map<string, WireFaults>();
  readonly #aliases = new Map<string, string>();
  #nextPort = 40_000;

  /** Called for each message that is sent. */
  onSend: ((message: InFlightMessage) => void) | undefined;
  /** Returns the generator for the delays and losses of a link. */
  readonly randomOf: (from: string, to: string) => Random;

  constructor(kernel: SimulationKernel, randomOf: SimulatedNetwork['randomOf'] = () => kernel.random) {
    this.#kernel = kernel;
    this.randomOf = randomOf;
  }

  /** Connections to `address` reach `host`. A Node's InternalIP needs this. */
  alias(address: string, host: string): void {
    this.#aliases.set(address, host);
  }

  hostOf(address: string): string {
    return this.#aliases.get(address) ?? address;
  }

  setFaults(from: string, to: string, faults: WireFaults | undefined): void {
    if (faults === undefined) this.#faults.delete(`${from}>${to}`);
    else this.#faults.set(`${from}>${to}`, faults);
  }

  faults(from: string, to: string): WireFaults {
    return this.#faults.get(`${from}>${to}`) ?? {};
  }

  heal(): void {
    this.#faults.clear();
  }

  /** Crashes a host without closing its connections; the other ends notice later. */
  crash(host: string): void {
    for (const [key, listener] of [...this.#listeners])
      if (listener.host === host) this.#listeners.delete(key);
    for (const pipe of [...this.#pipes]) pipe.onHostCrash(host);
  }

  removePipe(pipe: Pipe): void {
    this.#pipes.delete(pipe);
  }

  delayMs(from: string, to: string): number {
    const { delayMs = 0, jitterMs = 0 } = this.faults(from, to);
    return baseDelayMs + this.randomOf(from, to).next() * (baseJitterMs + jitterMs) + delayMs;
  }

  /** The network as one host sees it. */
  view(host: string): Network {
    return {
      listen: (options) => this.#listen(host, options),
      connect: async ({ address: requestedAddress, tls, messageBytesMax, timeoutMs, signal }) => {
        const address = { host: this.hostOf(requestedAddress.host), port: requestedAddress.port };
        const kernel = this.#kernel;
        await kernel.delayOn(host, this.delayMs(host, address.host));
        const isBlocked =
          this.faults(host, address.host).blocked === true ||
          this.faults(address.host, host).blocked === true;
        if (isBlocked) {
          await kernel.delayOn(host, timeoutMs);
          throw new NetworkError('timeout', `no answer from ${address.host}:${address.port}`);
        }
        if (signal?.aborted === true) throw new NetworkError('aborted', 'given up');
        const listener = this.#listeners.get(keyOf(address));
        if (listener === undefined || !listener.isOpen || !kernel.isUp(listener.host)) {
          throw new NetworkError('refused', `nothing is listening on ${address.host}:${address.port}`);
        }
        const pipe = new Pipe(kernel, this, { host, identity: tls.identity, messageBytesMax }, listener);
        this.#pipes.add(pipe);
        kernel.scheduleOn(listener.host, this.delayMs(host, listener.host), () => {
          if (listener.isOpen) listener.options.accept(pipe.server);
          else pipe.server.close(1001, 'not listening');
        });
        await kernel.delayOn(host, 2 * this.delayMs(host, address.host));
        return pipe.client;
      },
    };
  }

  async #listen(host: string, options: ListenOptions): Promise<Listener> {
    this.#nextPort += options.address.port === 0 ? 1 : 0;
    const port = options.address.port === 0 ? this.#nextPort : options.address.port;
    const address = { host, port };
    await this.#kernel.delayOn(host, 0.05);
    if (this.#listeners.has(keyOf(address)))
      throw new NetworkError('addressInUse', `${host}:${port} is in use`);
    const listener: HostListener = { options, host, id: Symbol(), isOpen: true };
    this.#listeners.set(keyOf(address), listener);
    return {
      address,
      close: async () => {
        listener.isOpen = false;
        if (this.#listeners.get(keyOf(address)) === listener) this.#listeners.delete(keyOf(address));
        for (const pipe of [...this.#pipes])
          if (pipe.listenerId === listener.id) pipe.server.close(1001, 'the listener closed');
      },
    };
  }
}

function keyOf({ host, port }: Address): string {
  return `${host}:${port}`;
}

interface EndpointInfo {
  readonly host: string;
  readonly identity: Identity;
  readonly messageBytesMax: number;
}

/** The two ends of one connection. */
class Pipe {
  readonly client: ConnectionEnd;
  readonly server: ConnectionEnd;
  readonly listenerId: symbol;

  constructor(
    kernel: SimulationKernel,
    network: SimulatedNetwork,
    client: EndpointInfo,
    listener: HostListener,
  ) {
    const { tls, messageBytesMax } = listener.options;
    const server = { host: listener.host, identity: tls.identity, messageBytesMax };
    this.listenerId = listener.id;
    this.client = new ConnectionEnd(kernel, network, this, client, server);
    this.server = new ConnectionEnd(kernel, network, this, server, client);
  }

  otherEnd(end: ConnectionEnd): ConnectionEnd {
    return end === this.client ? this.server : this.client;
  }

  onHostCrash(host: string): void {
    for (const end of [this.client, this.server]) {
      if (end.host !== host) continue;
      end.closeSilently();
      this.otherEnd(end).scheduleAbruptClose();
    }
  }
}

/**
 * One end of a simulated connection. It uses WebSocket's close codes, where 1006 means a broken connection.
 */
class ConnectionEnd implements Connection {
  readonly peer: Identity;
  readonly remote: string;
  readonly host: string;
  readonly #messageBytesMax: number;
  readonly #kernel: SimulationKernel;
  readonly #network: SimulatedNetwork;
  readonly #pipe: Pipe;
  readonly #otherHost: string;
  readonly #random: Random;
  #handlers: ConnectionHandlers | undefined;
  #receivedBeforeStart: Uint8Array[] = [];
  #closeStatus: { readonly code: number; readonly reason: string } | undefined;
  #closeReported = false;
  /** Arrival time of the last ordered message; later ones arrive no earlier. */
  #lastArrivalAtMs = 0;
  #stalledSinceMs: number | undefined;
  #stalledMessages: Uint8Array[] = [];
  #pendingClose: { readonly code: number; readonly reason: string } | undefined;

  constructor(
    kernel: SimulationKernel,
    network: SimulatedNetwork,
    pipe: Pipe,
    local: EndpointInfo,
    remoteParty: EndpointInfo,
  ) {
    this.#kernel = kernel;
    this.#network = network;
    this.#pipe = pipe;
    this.host = local.host;
    this.#messageBytesMax = local.messageBytesMax;
    this.#otherHost = remoteParty.host;
    this.#random = network.randomOf(local.host, remoteParty.host);
    this.peer = remoteParty.identity;
    this.remote = remoteParty.host;
  }

  get bufferedBytes(): number {
    return this.#stalledMessages.reduce((sum, data) => sum + data.byteLength, 0);
  }

  start(handlers: ConnectionHandlers): void {
    this.#handlers = handlers;
    for (const data of this.#receivedBeforeStart.splice(0)) handlers.message(data);
    if (this.#closeStatus !== undefined) this.#reportClose();
  }

  send(parts: readonly Uint8Array[], options?: { readonly datagram?: boolean }): void {
    if (this.#closeStatus !== undefined || this.#pendingClose !== undefined) return;
    const data = new Uint8Array(Buffer.concat(parts));
    if (options?.datagram === true) this.#sendDatagram(data);
    else this.#sendOrdered(data);
  }

  #sendDatagram(data: Uint8Array): void {
    const random = this.#random;
    const faults = this.#network.faults(this.host, this.#otherHost);
    if (faults.blocked === true || random.next() < (faults.lossRate ?? 0)) return;
    const copyCount = random.next() < (faults.duplicateRate ?? 0) ? 2 : 1;
    for (let copy = 0; copy < copyCount; copy += 1) {
      const extraDelayMs =
        copy > 0 || random.next() < (faults.reorderRate ?? 0) ? random.next() * reorderDelayMaxMs : 0;
      this.#deliver(data, this.#network.delayMs(this.host, this.#otherHost) + extraDelayMs, true);
    }
  }

  /** Sends in order. Loss only delays such a message; a blocked link makes it wait. */
  #sendOrdered(data: Uint8Array): void {
    if (
      this.#network.faults(this.host, this.#otherHost).blocked === true ||
      this.#stalledMessages.length > 0
    ) {
      this.#stalledMessages.push(data);
      this.#stall();
      return;
    }
    const { nowMs } = this.#kernel;
    const isLost = this.#random.next() < (this.#network.faults(this.host, this.#otherHost).lossRate ?? 0);
    const delayMs = this.#network.delayMs(this.host, this.#otherHost) + (isLost ? reorderDelayMaxMs : 0);
    this.#lastArrivalAtMs = Math.max(this.#lastArrivalAtMs, nowMs + delayMs);
    this.#deliver(data, this.#lastArrivalAtMs - nowMs, false);
  }

  #stall(): void {
    if (this.#stalledSinceMs !== undefined) return;
    this.#stalledSinceMs = this.#kernel.nowMs;
    const checkLink = () => {
      if (this.#closeStatus !== undefined || this.#stalledSinceMs === undefined) return;
      if (this.#network.faults(this.host, this.#otherHost).blocked !== true) {
        this.#stalledSinceMs = undefined;
        const stalledMessages = this.#stalledMessages.splice(0);
        for (const data of stalledMessages) this.#sendOrdered(data);
        this.#kernel.scheduleOn(this.host, 0, () => this.#handlers?.drain());
        return;
      }
      if (this.#kernel.nowMs - this.#stalledSinceMs > stallTimeoutMs) {
        this.#finishClose(1006, 'the link is broken');
        this.#pipe.otherEnd(this).scheduleAbruptClose();
        return;
      }
      this.#kernel.schedule(stallCheckMs, checkLink);
    };
    this.#kernel.schedule(stallCheckMs, checkLink);
  }

  #deliver(data: Uint8Array, delayMs: number, isDatagram: boolean): void {
    const otherEnd = this.#pipe.otherEnd(this);
    let isDropped = false;
    const arrive = () => {
      if (!isDropped) otherEnd.receive(data);
      else if (!isDatagram) {
        otherEnd.endFromPeer(1006, '');
        this.scheduleAbruptClose();
      }
    };
    this.#kernel.scheduleOn(this.#otherHost, delayMs, arrive, data);
    this.#network.onSend?.({
      from: this.host,
      to: this.#otherHost,
      data,
      isDatagram,
      sentAtMs: this.#kernel.nowMs,
      arrivesAtMs: this.#kernel.nowMs + delayMs,
      drop: () => {
        isDropped = true;
      },
    });
  }

  receive(data: Uint8Array): void {
    if (this.#closeStatus !== undefined) return;
    if (data.byteLength > this.#messageBytesMax) this.close(1009, 'message too big');
    else if (this.#handlers === undefined) this.#receivedBeforeStart.push(data);
    else this.#handlers.message(data);
  }

  close(code: number, reason: string): void {
    if (this.#closeStatus !== undefined || this.#pendingClose !== undefined) return;
    this.#pendingClose = { code, reason };
    const otherEnd = this.#pipe.otherEnd(this);
    const delayMs = Math.max(
      this.#network.delayMs(this.host, this.#otherHost),
      this.#lastArrivalAtMs - this.#kernel.nowMs,
    );
    this.#kernel.scheduleOn(this.#otherHost, delayMs, () => otherEnd.endFromPeer(code, reason));
    this.#kernel.scheduleOn(this.host, 0, () => this.#finishClose(code, reason));
  }

  endFromPeer(code: number, reason: string): void {
    this.#finishClose(code, reason);
  }

  /** The other host disappeared without closing the connection. */
  scheduleAbruptClose(): void {
    this.#kernel.scheduleOn(
      this.host,
      this.#network.delayMs(this.#otherHost, this.host) + this.#random.next() * 50,
      () => this.#finishClose(1006, ''),
    );
  }

  /** The host of this end is gone: no handler is called any more. */
  closeSilently(): void {
    this.#closeStatus = { code: 1006, reason: '' };
    this.#closeReported = true;
    this.#handlers = undefined;
    this.#network.removePipe(this.#pipe);
  }

  #finishClose(code: number, reason: string): void {
    if (this.#closeStatus !== undefined) return;
    this.#closeStatus = { code, reason };
    this.#stalledMessages = [];
    this.#network.removePipe(this.#pipe);
    if (this.#handlers !== undefined) this.#reportClose();
  }

  #reportClose(): void {
    if (this.#closeReported || this.#closeStatus === undefined) return;
    this.#closeReported = true;
    this.#handlers?.close(this.#closeStatus.code, this.#closeStatus.reason);
    // Release the handlers for garbage collection, because the other host may reference this connection for a
    // long time, for example from an error's stack trace.
    this.#handlers = undefined;
  }
}
