import {
  type CountedOutcome,
  type HopTrace,
  type StallCause,
  socketText,
} from '@kubelab/telemetry/connections';
import type { Timer, Timers } from '@kubelab/world';
import type { ProxiedConnection } from '../policy/policy-check.js';
import type { Backend } from '../rules/endpoints.js';
import { DelayLine } from './delay-line.js';
import type { Link, OpenLink, TrafficDirection } from './link.js';
import { ResponseWatch } from './response-watch.js';
import type { MonitoredConnection, StallPropagator } from './stall-propagator.adapter.js';
import type { ConnectStream, StreamReader, TcpStream } from './tcp-stream.js';

const connectTimeoutMs = 2_000;
/** How long a new connection waits for a partition to heal before the connection is reset. */
const partitionedMsMax = 30_000;
/**
 * Data is held for up to this long, so that a short-lived client does not exit before its process is
 * identified.
 */
const clientLookupMsMax = 100;

export interface TcpConnectionOptions {
  readonly timers: Timers;
  readonly connect: ConnectStream;
  readonly openLink?: OpenLink | undefined;
  readonly stallPropagator?: Pick<StallPropagator, 'add' | 'delete'> | undefined;
  /**
   * Whether to extend the connect timeout, so that the attempt continues until the client or the kernel gives
   * up.
   */
  readonly shouldKeepConnecting?: (connection: TcpConnection) => boolean;
  /** Called repeatedly while an open connection cannot reach its backend. */
  readonly onStalled?: (backend: Backend) => void;
  /** The client is reset if the result is undefined, or `denied` because of a NetworkPolicy. */
  readonly chooseBackend: (client: TcpStream, trace: HopTrace | undefined) => Backend | 'denied' | undefined;
  /**
   * Whether the connection counts as failed, now that it has ended without a response from this backend. If
   * this is absent, a connection succeeds as soon as a backend accepts it.
   */
  readonly isSilenceFailure?: ((backend: Backend) => boolean) | undefined;
  /** The backends count each connection that they accept, so one that they reset is no failure here. */
  readonly hasCountingBackends?: boolean | undefined;
  /** Called once, when the connection has succeeded or is given up. A stale connection has no outcome. */
  readonly onOutcome: (outcome: CountedOutcome, openedAtMs: number) => void;
  /** A backend has accepted the connection. Returns a function to call when it sends its first byte. */
  readonly onConnected: (backend: Backend) => (() => void) | undefined;
  /**
   * For protocols in which the client sends first. Called for the attempt to connect, and at the client's
   * first bytes. The returned function is called at most once: when the attempt fails, at the backend's first
   * bytes, or when either side closes before them. A backend that refuses or closes has responded.
   */
  readonly beginResponseWait?:
    | ((backend: Backend, firstBytes?: Uint8Array) => ((hasResponse: boolean) => void) | undefined)
    | undefined;
  readonly onClosed: (connection: TcpConnection) => void;
}

export function describeConnection(client: TcpStream, backend: Backend): ProxiedConnection {
  return { client: client.remoteAddress(), service: client.localAddress(), backend, protocol: 'TCP' };
}

/**
 * A proxied TCP connection, which consists of a client stream and a backend stream. A half-close is
 * forwarded, and the other direction stays open. If either connection breaks, the other one is reset.
 */
export class TcpConnection implements MonitoredConnection {
  readonly trace: HopTrace | undefined;
  readonly #options: TcpConnectionOptions;
  readonly #client: TcpStream;
  /** The timestamp that the connection counter records for this connection. */
  #openedAtMs: number;
  #target: Backend | undefined;
  #backendStream: TcpStream | undefined;
  #timeout: Pick<Timer, 'cancel'> | undefined;
  #describeConnection: (() => ProxiedConnection) | undefined;
  #link: Link | undefined;
  #pipes: readonly Pipe[] = [];
  #onResponse: ((hasResponse: boolean) => void) | undefined;
  #responseWatch: ResponseWatch | undefined;
  /** Directions that have not closed. */
  #openDirections = 2;

  constructor(client: TcpStream, options: TcpConnectionOptions, openedAtMs: number, trace?: HopTrace) {
    this.trace = trace;
    this.#openedAtMs = openedAtMs;
    this.#client = client;
    this.#options = options;
    options.stallPropagator?.add(this, client);
  }

  /** Connects to a backend. If it does not accept the connection, resets the client. */
  dial(): void {
    const client = this.#client;
    const target = this.#options.chooseBackend(client, this.trace);
    if (target === undefined || target === 'denied') {
      this.#reject(target ?? 'failed');
      return;
    }
    this.#target = target;
    this.#describeConnection = () => describeConnection(client, target);
    const link = this.getLink();
    if (link === undefined) this.#connect(target);
    else this.#connectAfterPartition(target, link, link.monotonicMs() + partitionedMsMax);
  }

  #reject(outcome: CountedOutcome): void {
    this.#options.onOutcome(outcome, this.#openedAtMs);
    this.trace?.giveUp();
    this.#client.reset(); // The client notices the rejection immediately, as with a packet filter.
    this.destroy();
  }

  /**
   * Returns the link, which applies injected network faults to this connection. Undefined until there are
   * faults.
   */
  getLink(): Link | undefined {
    if (this.#describeConnection !== undefined)
      this.#link ??= this.#options.openLink?.(this.#describeConnection);
    return this.#link;
  }

  isPartitioned(): boolean {
    return this.getLink()?.delayMs('toBackend') === Number.POSITIVE_INFINITY;
  }

  setStall(cause: StallCause | undefined): void {
    const target = this.#target;
    if (cause === undefined || target === undefined) {
      this.trace?.markResumed();
      return;
    }
    const reasons = {
      fault: `a fault cuts the connection to ${target.name}`,
      backend: `${target.name} is not responding`,
      client: 'the client is not responding',
    };
    this.trace?.markStalled(cause, reasons[cause]);
    if (cause !== 'client') this.#options.onStalled?.(target);
  }

  #connectAfterPartition(target: Backend, link: Link, untilMs: number): void {
    const remainingMs = untilMs - link.monotonicMs();
    if (Number.isFinite(link.delayMs('toBackend'))) {
      // Add the waiting time to the timestamp, so that a success is not recorded as having happened during
      // the partition.
      this.#openedAtMs += Math.round(partitionedMsMax - remainingMs);
      this.#connect(target);
    } else if (remainingMs <= 0) {
      this.#options.onOutcome('failed', this.#openedAtMs);
      this.trace?.recordAttempt(target, 'partitioned');
      this.trace?.giveUp();
      this.forwardReset(this.#client);
    } else this.#timeout = link.wait(remainingMs, () => this.#connectAfterPartition(target, link, untilMs));
  }

  #connect(target: Backend): void {
    const { timers, connect, beginResponseWait, hasCountingBackends } = this.#options;
    const endWait = beginResponseWait?.(target);
    let waitedMs = 0;
    const onConnectResult = (
      isConnected: boolean,
      wasReset = false,
      failure: 'refused' | 'timeout' = 'refused',
    ) => {
      this.#timeout?.cancel();
      this.trace?.recordAttempt(target, isConnected ? 'connected' : failure);
      if (isConnected) {
        // As after a partition, a late success must not be recorded as having happened during the outage.
        this.#openedAtMs += waitedMs;
        this.#relay(backend, target);
        return;
      }
      endWait?.(failure === 'refused');
      this.#reject(wasReset && hasCountingBackends ? 'succeeded' : 'failed');
    };
    const onTimeout = () => {
      waitedMs += connectTimeoutMs;
      if (this.#options.shouldKeepConnecting?.(this))
        this.#timeout = timers.setTimeout(onTimeout, connectTimeoutMs);
      else onConnectResult(false, false, 'timeout');
    };
    this.#timeout = timers.setTimeout(onTimeout, connectTimeoutMs);
    const backend = connect(target, onConnectResult);
    this.#backendStream = backend;
    if (this.trace?.isRecorded) this.trace.recordDial(socketText(backend.localAddress()));
  }

  destroy(): void {
    this.#responseWatch?.onClosed();
    this.#endResponseWait(false);
    this.trace?.end('reset', 'the proxy stopped serving this address');
    this.#timeout?.cancel();
    for (const direction of this.#pipes) direction.close();
    this.#options.stallPropagator?.delete(this);
    this.#client.close();
    this.#backendStream?.close();
    this.#options.onClosed(this);
  }

  #relay(backend: TcpStream, target: Backend): void {
    const client = this.#client;
    const onFirstByte = this.#options.onConnected(target);
    const onRequest = (firstBytes: Uint8Array): void => {
      this.#responseWatch?.onRequest(firstBytes);
      this.#onResponse = this.#options.beginResponseWait?.(target, firstBytes);
    };
    const onResponse = (): void => {
      onFirstByte?.();
      this.#responseWatch?.onResponse();
      this.#endResponseWait(true);
    };
    this.#watchOutcome(target);
    this.#options.stallPropagator?.add(this, backend);
    const toClient = new Pipe(this, {
      direction: 'toClient',
      from: backend,
      to: client,
      onFirstBytes: onResponse,
    });
    const toBackend = new Pipe(this, {
      direction: 'toBackend',
      from: client,
      to: backend,
      onFirstBytes: onRequest,
    });
    this.#pipes = [toClient, toBackend];
    this.#afterClientLookup(() => {
      backend.start(toClient);
      client.start(toBackend);
    });
  }

  #watchOutcome(target: Backend): void {
    const { timers, isSilenceFailure, hasCountingBackends, onOutcome } = this.#options;
    // Under a reset fault, the connection is reset before it has carried a request and a response.
    const willBeReset = this.#link?.shouldReset('toBackend') || this.#link?.shouldReset('toClient');
    if (willBeReset || isSilenceFailure === undefined) {
      onOutcome(willBeReset ? 'failed' : 'succeeded', this.#openedAtMs);
      return;
    }
    this.#responseWatch = new ResponseWatch(timers, (result, waitedMs) => {
      if (result === 'stale') return;
      const isAbandoned = result === 'abandoned';
      if (isAbandoned) this.trace?.end('timeout', `${target.name} did not respond, and the client gave up`);
      const isUnserved = isAbandoned || (result === 'dropped' && !hasCountingBackends);
      if (isUnserved && isSilenceFailure(target)) onOutcome('failed', this.#openedAtMs);
      else onOutcome('succeeded', this.#openedAtMs + waitedMs);
    });
  }

  #endResponseWait(hasResponse: boolean): void {
    this.#onResponse?.(hasResponse);
    this.#onResponse = undefined;
  }

  /** The side opposite to `remaining` has closed or reset its connection. */
  #onPeerLeft(remaining: TcpStream, isReset: boolean): void {
    if (remaining === this.#client) this.#responseWatch?.onBackendLeft({ isReset });
    else this.#responseWatch?.onClientLeft();
    this.#endResponseWait(remaining === this.#client);
  }

  #afterClientLookup(callback: () => void): void {
    const search = this.trace?.clientLookup;
    if (search === undefined) {
      callback();
      return;
    }
    let isWaiting = true;
    const cancel = () => {
      isWaiting = false;
      timer.cancel();
    };
    const proceed = () => {
      if (!isWaiting) return;
      cancel();
      callback();
    };
    const timer = this.#options.timers.setTimeout(proceed, clientLookupMsMax);
    this.#timeout = { cancel };
    void search.then(proceed);
  }

  forwardEnd(to: TcpStream): void {
    this.#onPeerLeft(to, false);
    this.#openDirections -= 1;
    if (this.#openDirections === 0) this.trace?.end('ok');
    else if (to === this.#client && this.trace?.awaitsResponse)
      this.trace.recordBackendFailure('closed the connection without a response');
    if (this.#openDirections > 0) to.end();
    else this.destroy();
  }

  forwardReset(to: TcpStream): void {
    this.#onPeerLeft(to, true);
    this.#responseWatch?.onClosed();
    if (to === this.#client) this.trace?.recordBackendFailure('reset the connection');
    else this.trace?.end('reset', 'the client reset the connection');
    to.reset();
    this.destroy();
  }
}

interface PipeOptions {
  readonly direction: TrafficDirection;
  readonly from: TcpStream;
  readonly to: TcpStream;
  /** Called once, when the first bytes arrive. */
  readonly onFirstBytes: (bytes: Uint8Array) => void;
}

/**
 * Forwards the bytes of one direction. It pauses reading until the kernel has accepted the previous write. So
 * a slow receiver costs one buffer, and slows down the sender.
 */
class Pipe implements StreamReader {
  readonly #connection: TcpConnection;
  readonly #from: TcpStream;
  readonly #to: TcpStream;
  readonly #direction: TrafficDirection;
  #onFirstBytes: PipeOptions['onFirstBytes'] | undefined;
  /** Once a fault affects this direction, all further data goes through this queue. */
  #activeDelayLine: DelayLine | undefined;

  constructor(connection: TcpConnection, { direction, from, to, onFirstBytes }: PipeOptions) {
    this.#connection = connection;
    this.#direction = direction;
    this.#from = from;
    this.#to = to;
    this.#onFirstBytes = onFirstBytes;
  }

  onData(bytes: Uint8Array): void {
    this.#connection.trace?.countBytes(this.#direction === 'toBackend' ? 'sent' : 'received', bytes.length);
    if (this.#onFirstBytes !== undefined) {
      this.#onFirstBytes(bytes);
      this.#onFirstBytes = undefined;
    }
    const delayLine = this.#getDelayLine();
    if (delayLine !== undefined) delayLine.onData(bytes);
    else if (!this.#to.write(bytes, this.#onWritten)) this.#from.pause();
  }

  onEnd(): void {
    const delayLine = this.#getDelayLine();
    if (delayLine !== undefined) delayLine.onEnd();
    else this.#connection.forwardEnd(this.#to);
  }

  onError(): void {
    const delayLine = this.#getDelayLine();
    if (delayLine !== undefined) delayLine.onError();
    else this.#connection.forwardReset(this.#to);
  }

  close(): void {
    this.#activeDelayLine?.close();
  }

  #getDelayLine(): DelayLine | undefined {
    if (this.#activeDelayLine !== undefined) return this.#activeDelayLine;
    const link = this.#connection.getLink();
    if (link === undefined || link.isUnaffected(this.#direction)) return undefined;
    this.#activeDelayLine = new DelayLine({
      link,
      direction: this.#direction,
      from: this.#from,
      to: this.#to,
      onEnd: () => this.#connection.forwardEnd(this.#to),
      onError: () => this.#connection.forwardReset(this.#to),
    });
    return this.#activeDelayLine;
  }

  readonly #onWritten = () => this.#from.resume();
}
