import {
  type Address,
  type Connection,
  type ConnectionHandlers,
  type Identity,
  type Listener,
  type ListenOptions,
  type Network,
  NetworkError,
  type Timers,
} from '../world.js';

/** Limit of open connections per network; further ones are refused. */
const connectionsMax = 10_000;
const firstFreePort = 1_024;
const portMax = 65_535;

interface OpenListener {
  readonly options: ListenOptions;
  readonly address: Address;
  readonly serverEnds: Set<ConnectionEnd>;
}

/**
 * A network within this process: no sockets, ports or cryptography. A client's identity is the one in its
 * TlsMaterial, and both sides must name the same CA. Each call creates an isolated network. Like the real
 * network it is reliable and ordered, and it never delivers a message in the event loop turn in which it was
 * sent.
 */
export function createInProcessNetwork(timers: Pick<Timers, 'setImmediate'>): Network {
  const listeners = new Map<string, OpenListener>();
  let connectionCount = 0;
  let nextPort = firstFreePort;
  const findFreePort = (host: string): number => {
    for (let attempt = firstFreePort; attempt <= portMax; attempt += 1) {
      const port = nextPort;
      nextPort = nextPort === portMax ? firstFreePort : nextPort + 1;
      if (!listeners.has(addressKey({ host, port }))) return port;
    }
    throw new NetworkError('addressInUse', `every port of ${host} is in use`);
  };
  return {
    listen: async (options): Promise<Listener> => {
      const { host } = options.address;
      const port = options.address.port === 0 ? findFreePort(host) : options.address.port;
      const key = addressKey({ host, port });
      if (listeners.has(key)) throw new NetworkError('addressInUse', `${key} is in use`);
      const listener: OpenListener = { options, address: { host, port }, serverEnds: new Set() };
      listeners.set(key, listener);
      return {
        address: listener.address,
        close: async () => {
          if (listeners.get(key) === listener) listeners.delete(key);
          // The close codes are WebSocket's: 1001 is "going away", and 1009 is "message too big".
          for (const end of [...listener.serverEnds]) end.close(1001, 'the listener closed');
        },
      };
    },
    connect: async ({ address, tls, messageBytesMax, signal }) => {
      await new Promise<void>((resolve) => timers.setImmediate(resolve));
      if (signal?.aborted === true) throw new NetworkError('aborted', 'given up');
      const listener = listeners.get(addressKey(address));
      if (listener === undefined || connectionCount >= connectionsMax)
        throw new NetworkError('refused', `nothing is listening on ${addressKey(address)}`);
      const { options } = listener;
      if (options.tls.caPem !== tls.caPem)
        throw new NetworkError(
          'tls',
          `${addressKey(address)} trusts a different CA than ${tls.identity.commonName}`,
        );
      connectionCount += 1;
      const onClosed = (end: ConnectionEnd) => {
        connectionCount -= 1;
        listener.serverEnds.delete(end);
      };
      const server: ConnectionEnd = new ConnectionEnd(
        timers,
        tls.identity,
        'in-process:0',
        options.messageBytesMax,
        onClosed,
      );
      const client = new ConnectionEnd(
        timers,
        options.tls.identity,
        addressKey(address),
        messageBytesMax,
        () => {},
      );
      server.otherEnd = client;
      client.otherEnd = server;
      listener.serverEnds.add(server);
      options.accept(server);
      return client;
    },
  };
}

function addressKey({ host, port }: Address): string {
  return `${host}:${port}`;
}

type Delivery =
  | { readonly type: 'message'; readonly data: Uint8Array }
  | { readonly type: 'close'; readonly code: number; readonly reason: string };

/** One end of a connection. `#inbox` holds messages from the other end that are not delivered yet. */
class ConnectionEnd implements Connection {
  readonly peer: Identity;
  readonly remote: string;
  otherEnd: ConnectionEnd | undefined;
  readonly #timers: Pick<Timers, 'setImmediate'>;
  readonly #messageBytesMax: number;
  readonly #onClosed: (end: ConnectionEnd) => void;
  #handlers: ConnectionHandlers | undefined;
  #inbox: Delivery[] = [];
  #inboxBytes = 0;
  #isDeliveryScheduled = false;
  /** Either side closed the connection: nothing more is sent. */
  #isClosed = false;
  #closeReported = false;

  constructor(
    timers: Pick<Timers, 'setImmediate'>,
    peer: Identity,
    remote: string,
    messageBytesMax: number,
    onClosed: (end: ConnectionEnd) => void,
  ) {
    this.#timers = timers;
    this.peer = peer;
    this.remote = remote;
    this.#messageBytesMax = messageBytesMax;
    this.#onClosed = onClosed;
  }

  get bufferedBytes(): number {
    return this.otherEnd?.inboxBytes ?? 0;
  }

  get inboxBytes(): number {
    return this.#inboxBytes;
  }

  start(handlers: ConnectionHandlers): void {
    this.#handlers = handlers;
    if (this.#inbox.length > 0) this.#scheduleDelivery();
  }

  send(parts: readonly Uint8Array[]): void {
    if (this.#isClosed) return;
    this.otherEnd?.enqueue({ type: 'message', data: new Uint8Array(Buffer.concat(parts)) });
  }

  close(code: number, reason: string): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.otherEnd?.enqueue({ type: 'close', code, reason });
    // Drop messages that are still on their way to this end.
    this.#clearInbox();
    this.enqueue({ type: 'close', code, reason });
  }

  enqueue(delivery: Delivery): void {
    if (this.#closeReported) return;
    if (delivery.type === 'message') {
      if (this.#isClosed) return;
      if (delivery.data.byteLength > this.#messageBytesMax) {
        this.close(1009, 'message too big');
        return;
      }
      this.#inboxBytes += delivery.data.byteLength;
    }
    this.#inbox.push(delivery);
    if (this.#handlers !== undefined) this.#scheduleDelivery();
  }

  /** Called when the other end has delivered all messages in its inbox. */
  notifyDrained(): void {
    if (!this.#closeReported) this.#handlers?.drain();
  }

  #clearInbox(): void {
    this.#inbox = [];
    this.#inboxBytes = 0;
  }

  #scheduleDelivery(): void {
    if (this.#isDeliveryScheduled) return;
    this.#isDeliveryScheduled = true;
    this.#timers.setImmediate(() => this.#deliver());
  }

  #deliver(): void {
    this.#isDeliveryScheduled = false;
    const inbox = this.#inbox;
    this.#inbox = [];
    for (const delivery of inbox) {
      if (delivery.type === 'message') {
        if (this.#isClosed) continue;
        this.#inboxBytes -= delivery.data.byteLength;
        this.#handlers?.message(delivery.data);
      } else if (!this.#closeReported) {
        this.#isClosed = true;
        this.#closeReported = true;
        this.#onClosed(this);
        this.#handlers?.close(delivery.code, delivery.reason);
      }
    }
    const hadMessages = inbox.some(({ type }) => type === 'message');
    if (this.#inbox.length === 0 && hadMessages && !this.#isClosed) this.otherEnd?.notifyDrained();
  }
}
