import {
  type SocketOption,
  SocketTable,
  setSocketOptions,
  tcpLookupRequest,
  tcpSocketsRequest,
} from '@kubelab/launcher/sockets';
import type { Logger } from '@kubelab/telemetry';
import type { StallCause } from '@kubelab/telemetry/connections';
import type { Timer, Timers } from '@kubelab/world';
import { PeerState } from './peer-state.js';
import type { TcpStream } from './tcp-stream.js';

/**
 * The base interval between checks. To bound their cost, it is added once more for every
 * `connectionsPerCheck` connections.
 */
const checkIntervalMs = 250;
const connectionsPerCheck = 256;
/** Only this many connections, the oldest, are probed. Injected faults still apply to all. */
const probedConnectionsMax = 2_048;
const retryMs = 10_000;
/** About the time after which Linux gives up on unacknowledged data (`tcp_retries2`). */
const giveUpMs = 15 * 60_000;

export interface MonitoredConnection {
  /** Whether an injected fault separates the client from the backend. */
  isPartitioned(): boolean;
  /** Called after each check with the current cause, or undefined if packets can pass. */
  setStall(cause: StallCause | undefined): void;
}

/** `waiting`: the unreachable peer is probed until it returns. `muted`: incoming packets are dropped. */
type Mode = 'normal' | 'waiting' | 'muted';

class ConnectionSide {
  readonly stream: TcpStream;
  readonly peer = new PeerState();
  mode: Mode = 'normal';
  hasPeerClosed = false;
  #isProbing = false;
  #lookupRequest: Uint8Array | undefined;

  constructor(stream: TcpStream) {
    this.stream = stream;
  }

  get lookupRequest(): Uint8Array {
    this.#lookupRequest ??= tcpLookupRequest({
      local: this.stream.localAddress(),
      remote: this.stream.remoteAddress(),
    });
    return this.#lookupRequest;
  }

  setProbing(isOn: boolean): void {
    if (isOn !== this.#isProbing) this.stream.setKeepAlive(isOn);
    this.#isProbing = isOn;
  }

  optionsFor(mode: Mode): SocketOption[] {
    const isIpv4 = this.stream.localAddress().address.includes('.');
    return [
      // A minimum TTL of 255 makes the kernel silently drop all incoming packets, whose TTL starts at 64 or
      // 128 (RFC 5082).
      { name: isIpv4 ? 'IP_MINTTL' : 'IPV6_MINHOPCOUNT', value: mode === 'muted' ? 255 : 0 },
      // Without this, ten unanswered keepalives would close the connection.
      { name: 'TCP_USER_TIMEOUT', value: mode === 'waiting' ? giveUpMs : 0 },
      // Keeps the proxy's backoff from adding to that of the client. It needs Linux 6.15.
      { name: 'TCP_RTO_MAX_MS', value: mode === 'waiting' ? 1_000 : 120_000, isOptional: true },
    ];
  }
}

interface Entry {
  /** The client, then the backend if it is connected. */
  readonly sides: ConnectionSide[];
  /**
   * True after the first check. Only long-lived connections are probed, so short ones cost no system call.
   */
  isLongLived: boolean;
}

/**
 * Propagates an unreachable peer through the TCP proxy. Normally the proxy's kernel would keep acknowledging
 * packets for a dead backend or client. While one side is unreachable, this class mutes the socket to the
 * other side, so that its keepalives and timeouts fire as on a direct connection. All state is in socket
 * options, which disappear with the sockets.
 */
export class StallPropagator {
  readonly #timers: Timers;
  readonly #log: Logger;
  readonly #socketTable = new SocketTable();
  readonly #entries = new Map<MonitoredConnection, Entry>();
  #timer: Timer | undefined;
  #hasSockDiag = false;
  #isStopped = false;
  #lastWarning = '';

  constructor(timers: Timers, log: Logger) {
    this.#timers = timers;
    this.#log = log;
  }

  /**
   * Starts monitoring a stream. Call this for the client's stream first, and for the backend's once it is
   * connected.
   */
  add(connection: MonitoredConnection, stream: TcpStream): void {
    const entry = this.#entries.get(connection) ?? { sides: [], isLongLived: false };
    entry.sides.push(new ConnectionSide(stream));
    this.#entries.set(connection, entry);
    this.#schedule(checkIntervalMs);
  }

  delete(connection: MonitoredConnection): void {
    this.#entries.delete(connection);
  }

  /** Whether the client had sent a FIN or a reset at the latest check, even if its data is still unread. */
  hasClientClosed(connection: MonitoredConnection): boolean {
    return this.#entries.get(connection)?.sides[0]?.hasPeerClosed ?? true;
  }

  /** Synchronously mutes and unmutes sockets according to the faults and the latest socket states. */
  sync(): void {
    const changes: { side: ConnectionSide; mode: Mode; descriptor: number; options: SocketOption[] }[] = [];
    for (const [connection, { sides }] of this.#entries) {
      const cause = stallCauseOf(connection, sides);
      connection.setStall(cause);
      for (const side of sides) {
        const mode = modeOf(side, cause);
        const descriptor = mode === side.mode ? undefined : side.stream.descriptor();
        if (descriptor !== undefined)
          changes.push({ side, mode, descriptor, options: side.optionsFor(mode) });
      }
    }
    try {
      setSocketOptions(changes);
    } catch (error) {
      this.#warn(error);
      return;
    }
    for (const { side, mode } of changes) {
      side.mode = mode;
      if (mode !== 'muted') continue;
      // Stop keepalives, which would show the peer that this socket is still reachable.
      side.setProbing(false);
      side.peer.onMuted();
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#socketTable.close();
  }

  #schedule(delayMs: number): void {
    if (this.#isStopped || this.#entries.size === 0) return;
    this.#timer ??= this.#timers.setTimeout(() => void this.#check(), delayMs);
  }

  async #check(): Promise<void> {
    const longLivedEntries = [...this.#entries.values()].filter(({ isLongLived }) => isLongLived);
    for (const entry of this.#entries.values()) entry.isLongLived = true;
    if (longLivedEntries.splice(probedConnectionsMax).length > 0)
      this.#warn(new Error(`over ${probedConnectionsMax} connections are open`));
    const probedSides = longLivedEntries.flatMap(({ sides }) => sides).filter(({ mode }) => mode !== 'muted');
    let delayMs = checkIntervalMs * (1 + Math.floor(longLivedEntries.length / connectionsPerCheck));
    try {
      if (probedSides.length > 0) await this.#readSocketStates(probedSides);
    } catch (error) {
      this.#warn(error);
      delayMs = retryMs;
      // Without readings a recovery would go unnoticed, so no socket may stay muted.
      for (const side of probedSides) {
        side.setProbing(false);
        side.peer.update(undefined);
      }
    }
    this.sync();
    this.#timer = undefined;
    this.#schedule(delayMs);
  }

  async #readSocketStates(sides: readonly ConnectionSide[]): Promise<void> {
    // Test for sock_diag support with a list request, because a lookup fails in the same way for a closed
    // socket as for missing support.
    if (!this.#hasSockDiag) await this.#socketTable.list(tcpSocketsRequest('listening'));
    this.#hasSockDiag = true;
    const sockets = await this.#socketTable.lookUp(sides.map(({ lookupRequest }) => lookupRequest));
    for (const [index, side] of sides.entries()) {
      if (side.mode === 'muted') continue;
      side.peer.update(sockets[index]);
      side.hasPeerClosed = sockets[index] === undefined || sockets[index].hasPeerClosed === true;
      side.setProbing(sockets[index] !== undefined);
    }
  }

  #warn(error: unknown): void {
    if (this.#isStopped || String(error) === this.#lastWarning) return;
    this.#lastWarning = String(error);
    this.#log.warn(
      { error },
      'TCP keepalives and timeouts may not detect a dead pod through this proxy; use --proxy-mode nftables',
    );
  }
}

function stallCauseOf(
  connection: MonitoredConnection,
  [client, backend]: readonly ConnectionSide[],
): StallCause | undefined {
  if (connection.isPartitioned()) return 'fault';
  if (backend?.peer.isUnreachable) return 'backend';
  return client?.peer.isUnreachable ? 'client' : undefined;
}

function modeOf({ peer }: ConnectionSide, cause: StallCause | undefined): Mode {
  if (cause === undefined) return 'normal';
  return cause !== 'fault' && peer.isUnreachable ? 'waiting' : 'muted';
}
