import { createSocket, type Socket } from 'node:dgram';
import { socketText } from '@kubelab/telemetry/connections';
import type { Clock } from '@kubelab/world';
import { codeOf } from '@kubelab/world/helpers';
import type { Backend } from '../rules/endpoints.js';
import type { FlowReport } from './flow-report.js';
import type { Link, TrafficDirection } from './link.js';

/** The idle timeouts of flows, which match those of Linux conntrack. */
const unrepliedIdleMs = 30_000;
const streamIdleMs = 120_000;
/**
 * The idle timeout after a single request and reply, as in DNS. The client will probably use another port
 * next time.
 */
const repliedIdleMs = 10_000;
/** A flow is a stream if its client still sends after this time. */
const streamAfterMs = 2_000;
/**
 * An endpoint refuses a datagram within this time, if at all. Until then the datagram is kept, to send it to
 * another endpoint if this one refuses it or exits.
 */
const resendWindowMs = 250;
/** The maximum number and size of the datagrams that a flow buffers for resending. */
const pendingDatagramsMax = 4;
const pendingDatagramBytesMax = 2_048;

export interface Client {
  readonly address: string;
  readonly port: number;
}

export interface UdpFlowOptions {
  readonly client: Client;
  readonly clock: Clock;
  readonly report: FlowReport | undefined;
  /**
   * Returns the backend to use. `refusedBackends` lists the backends that rejected the client's latest
   * datagrams.
   */
  readonly chooseBackend: (refusedBackends: readonly Backend[]) => Backend | undefined;
  /**
   * Returns the link, which applies injected network faults to the flow. Undefined while there are no faults.
   */
  readonly openLink?: ((client: Client, backend: Backend) => Link | undefined) | undefined;
  /** Sends the backend's response to the client. */
  readonly sendResponse: (data: Uint8Array, flow: UdpFlow) => void;
  /** Called when no backend is left to try. The callback must close the flow. */
  readonly onFailed: (flow: UdpFlow) => void;
}

/**
 * Forwards datagrams between one client and one backend. If the backend refuses a datagram or exits, recent
 * datagrams are resent to another backend.
 */
export class UdpFlow {
  readonly #options: UdpFlowOptions;
  readonly #startedAtMs: number;
  #backend: Backend | undefined;
  #link: Link | undefined;
  #refusedBackends: Backend[] = [];
  #socket: Socket | undefined;
  #isConnected = false;
  /** The client's latest datagrams, without a response so far. */
  #pendingDatagrams: { readonly data: Uint8Array; readonly atMs: number }[] = [];
  #lastActiveAtMs: number;
  #isStream = false;
  hasResponse = false;

  constructor(options: UdpFlowOptions) {
    this.#options = options;
    this.#startedAtMs = options.clock.monotonicMs();
    this.#lastActiveAtMs = this.#startedAtMs;
  }

  get client(): Client {
    return this.#options.client;
  }

  get backend(): Backend | undefined {
    return this.#backend;
  }

  isIdle(nowMs: number): boolean {
    const limitMs = this.#isStream ? streamIdleMs : this.hasResponse ? repliedIdleMs : unrepliedIdleMs;
    return nowMs - this.#lastActiveAtMs > limitMs;
  }

  send(data: Uint8Array, nowMs: number): void {
    this.#lastActiveAtMs = nowMs;
    this.#isStream ||= nowMs - this.#startedAtMs > streamAfterMs;
    this.#options.report?.trace?.countBytes('sent', data.byteLength);
    this.#keepForResend(data, nowMs);
    if (this.#isConnected) this.#transmit(data);
    else if (this.#socket === undefined) this.#connect();
  }

  /**
   * Call this when the backend is removed. Resends recent datagrams that have no response to another backend.
   * Returns false if there are none.
   */
  failOver(): boolean {
    const sinceMs = this.#options.clock.monotonicMs() - resendWindowMs;
    if (this.#socket === undefined || !this.#pendingDatagrams.some(({ atMs }) => atMs >= sinceMs))
      return false;
    this.#switchBackend(this.#socket, 'removed');
    return true;
  }

  close(): void {
    this.#options.report?.onNoResponse();
    this.#socket?.close();
    this.#socket = undefined;
    this.#isConnected = false;
    this.#pendingDatagrams = [];
  }

  #connect(): void {
    const backend = this.#options.chooseBackend(this.#refusedBackends);
    this.#backend = backend;
    this.#link = undefined;
    if (backend === undefined) {
      this.#options.onFailed(this);
      return;
    }
    const isIpv6 = backend.host.includes(':');
    const socket = createSocket({
      type: isIpv6 ? 'udp6' : 'udp4',
      // Skip the resolver, because backends are always IP addresses.
      lookup: (host, _options, callback) => callback(null, host, isIpv6 ? 6 : 4),
    });
    this.#socket = socket;
    this.#isConnected = false;
    socket.on('error', () => this.#switchBackend(socket));
    socket.on('message', (data) => {
      this.#lastActiveAtMs = this.#options.clock.monotonicMs();
      // A reply settles only one datagram. Several may be pending, such as a resolver's A and AAAA queries.
      this.#pendingDatagrams.shift();
      this.#refusedBackends = [];
      this.#sendThroughLink('toClient', data, () => {
        this.#options.sendResponse(data, this);
        this.hasResponse = true;
      });
    });
    socket.once('connect', () => {
      if (this.#socket !== socket) return;
      this.#isConnected = true;
      const trace = this.#options.report?.trace;
      if (trace?.isRecorded) trace.recordDial(socketText(socket.address()));
      for (const { data } of this.#pendingDatagrams) this.#transmit(data);
      this.#pendingDatagrams = this.#pendingDatagrams.filter(
        ({ data }) => data.byteLength <= pendingDatagramBytesMax,
      );
    });
    socket.connect(backend.port, backend.host);
  }

  /** Calls `send` when the faults between the client and the backend allow it. */
  #sendThroughLink(direction: TrafficDirection, data: Uint8Array, send: () => void): void {
    if (this.#backend !== undefined) this.#link ??= this.#options.openLink?.(this.client, this.#backend);
    if (this.#link === undefined) send();
    else if (!this.#link.forwardDatagram(direction, data.byteLength, send))
      this.#options.report?.onPartitioned();
  }

  #transmit(data: Uint8Array): void {
    const socket = this.#socket;
    // The flow may end, or choose another backend, while the datagram waits.
    this.#sendThroughLink('toBackend', data, () => this.#socket === socket && this.#sendToBackend(data));
  }

  #sendToBackend(data: Uint8Array): void {
    const socket = this.#socket;
    socket?.send(data, (error) => {
      // The system reports the refusal of an earlier datagram here, and does not send this one. Other errors
      // concern only this datagram, like one that is too long.
      if (codeOf(error) === 'ECONNREFUSED') this.#switchBackend(socket);
    });
  }

  /** Moves to another backend, because this one does not listen, cannot be reached, or no longer serves. */
  #switchBackend(socket: Socket, result: 'refused' | 'removed' = 'refused'): void {
    if (this.#socket !== socket) return;
    socket.close();
    this.#socket = undefined;
    if (this.#backend !== undefined) {
      this.#refusedBackends.push(this.#backend);
      this.#options.report?.trace?.recordAttempt(this.#backend, result);
    }
    const nowMs = this.#options.clock.monotonicMs();
    this.#pendingDatagrams = this.#pendingDatagrams.filter(({ atMs }) => nowMs - atMs <= resendWindowMs);
    this.#connect();
  }

  #keepForResend(data: Uint8Array, atMs: number): void {
    // No size limit applies before the socket is connected, because the buffered datagrams have not been sent
    // yet.
    if (this.#isConnected && data.byteLength > pendingDatagramBytesMax) return;
    if (this.#pendingDatagrams.length >= pendingDatagramsMax) this.#pendingDatagrams.shift();
    this.#pendingDatagrams.push({ data, atMs });
  }
}
