// The interfaces of the wire protocol, which kubelab's components use to call each other: requests, streams
// and datagrams over mutual TLS, with optional injected faults.

import type { MessageCollector, Telemetry, Traceparent } from '@kubelab/telemetry';
import type {
  Address,
  HttpGetResponse,
  Identity,
  Network,
  NetworkErrorCode,
  TlsMaterial,
  World,
} from '@kubelab/world';
import type { LiveValue, MaybeLive } from './live-value.js';
import type { Message, WireError } from './message.js';
import type {
  Callers,
  DatagramMethod,
  Method,
  MethodTable,
  StreamMethod,
  UnaryMethod,
  Unchecked,
} from './methods.js';

export * from './message.js';

/** The dependencies that all wire clients and servers of a component share. */
export interface WireContext {
  readonly world: World;
  readonly telemetry: Telemetry;
  /** Faults on this component's outgoing links; they can be changed at any time. */
  readonly links: Links;
}

/* ---------------------------------------------------------------- serving */

export interface RequestContext {
  readonly method: string;
  readonly peer: Identity;
  /** Name by which the caller introduced itself. Only for display; never use it for authorization. */
  readonly from: string;
  /** The other end of the connection, as HOST:PORT. Datagrams have none. */
  readonly remote?: string;
  readonly trace: Traceparent | undefined;
  /** Aborts on cancel, at the deadline, or when the connection breaks. */
  readonly signal: AbortSignal;
}

export type UnaryHandler<Request = unknown, Response = unknown> = (
  request: Message<Request>,
  context: RequestContext,
) => Promise<Message<Response>> | Message<Response>;
export type StreamHandler<Request = unknown, FromServer = unknown, FromClient = unknown> = (
  stream: WireStream<FromClient, FromServer>,
  request: Message<Request>,
  context: RequestContext,
) => Promise<void> | void;
/** Errors are logged, because nobody waits for a response. */
export type DatagramHandler<Request = unknown> = (
  message: Message<Request>,
  context: Omit<RequestContext, 'signal'>,
) => void;

type SentByClient<Head> = unknown extends Head ? unknown : Unchecked<Head> | null;

export type HandlerOf<M extends Method> =
  M extends UnaryMethod<infer Request, infer Response>
    ? UnaryHandler<Unchecked<Request>, Response>
    : M extends StreamMethod<infer Request, infer FromServer, infer FromClient>
      ? StreamHandler<Unchecked<Request>, FromServer, SentByClient<FromClient>>
      : M extends DatagramMethod<infer Request>
        ? DatagramHandler<Unchecked<Request>>
        : never;

export type Handlers<Table extends MethodTable> = { readonly [Key in keyof Table]: HandlerOf<Table[Key]> };

export interface Served<M extends Method> {
  readonly method: M;
  readonly handler: HandlerOf<M>;
}

export type ServedMethod = Served<UnaryMethod> | Served<StreamMethod> | Served<DatagramMethod>;

/** Answers GET requests over HTTPS on the server's port. */
export interface ServedPage {
  readonly path: string;
  readonly callers: Callers;
  get(): HttpGetResponse | Promise<HttpGetResponse>;
}

/**
 * The result of `implement()`. A handler's WireError is sent to the caller unchanged; any other error is
 * logged and sent as `internal`. The exchange ends when a unary handler resolves or a stream handler returns.
 */
export interface WireService {
  readonly methods?: readonly ServedMethod[];
  /** Paths such as `/metrics`, for GET requests over HTTPS on the same port. */
  readonly httpPages?: readonly ServedPage[];
}

/** The state of a server that can run without being able to serve, such as an apiserver without etcd. */
export interface ServerHealth {
  /** Announced to all clients. The server still handles requests while this is false. */
  readonly isServing: LiveValue<boolean>;
  /** Tests now whether the server can serve. Every client may call this, as `health.check`. */
  check(): Promise<boolean>;
}

export interface ServeOptions {
  readonly address: Address;
  readonly tls: TlsMaterial;
  /** Services on the same port; their method names must differ. */
  readonly services: readonly WireService[];
  readonly health?: ServerHealth | undefined;
  /** Replaces the world's listener, to share the port of another server. */
  readonly listen?: Network['listen'];
}

export interface WireServer {
  readonly address: Address;
  /**
   * Tells the clients in `group` to use another server, refuses their new requests and ends their streams
   * with `unavailable` (retryable). Then waits up to graceMs for them to disconnect, which they do once
   * their requests have finished. Other clients are served as before. The wait also ends when
   * `canFinish` returns false.
   */
  drain(group: string, graceMs: number, canFinish?: () => boolean): Promise<void>;
  /** Drains all clients, waits for running requests as drain() does, and closes. */
  close(graceMs?: number, canFinish?: () => boolean): Promise<void>;
}

/* ---------------------------------------------------------------- calling */

/**
 * `cut`: closed without a close message, as by a process that exited. `silent`: the server stopped
 * responding. `leaving`: the server announced its shutdown.
 */
export type ConnectionLoss = 'cut' | 'silent' | 'leaving';

export interface DialOptions {
  /**
   * Tried in turn, starting at a random one. After each round of failures there is a delay with
   * exponential backoff and full jitter. If the connected server is taken off the list, its requests are
   * completed, its streams fail with `unavailable`, and the client continues with another one. A server
   * that cannot serve (`ServerHealth`) is used for a new connection only after the others have been tried.
   */
  readonly addresses: MaybeLive<readonly Address[]>;
  readonly tls: TlsMaterial;
  /** Name of the called component for links and traces, until it introduces itself. */
  readonly to: string;
  /** The name that the server's certificate must have. Default: the host of its address. */
  readonly serverName?: string | undefined;
  /** Tries the next address while an attempt is still pending. CLI commands use this to connect faster. */
  readonly overlapsAttempts?: boolean | undefined;
  /** Replaces `limits.connectTimeoutMs`, for callers that have no other server to try. */
  readonly connectTimeoutMs?: number | undefined;
  /** Replaces `limits.silenceMaxMs`, for long work that no other server could take over. */
  readonly silenceMaxMs?: number | undefined;
  /**
   * Called when a failed connection attempt indicates that the server process has exited. That is the case if
   * the connection is refused, or if the previous connection closed abruptly, as with a killed container. An
   * unresponsive server alone does not trigger the call. `machine` is given if the server's whole machine is
   * known to be down. `hasTimedOut`: this attempt got no response, so a new process may be running behind a
   * partition.
   */
  readonly onRefused?: ((machine: string | undefined, hasTimedOut: boolean) => void) | undefined;
  /** Called after each connection, once the server has introduced itself. */
  readonly onOpen?: (() => void) | undefined;
  /** Called after each connection, and whenever its server announces a change of its `ServerHealth`. */
  readonly onServingKnown?: ((isServing: boolean) => void) | undefined;
  /** Called when the connection for new requests is lost, unless this side closed it. */
  readonly onLost?:
    | ((server: string, lossReason: ConnectionLoss, sinceLastMessageMs: number) => void)
    | undefined;
  /** Called when a connection has closed, for any reason. */
  readonly onClose?: (() => void) | undefined;
}

export interface CallOptions {
  /**
   * Time from the call. Default 10,000. It includes the wait for a connection.
   * Infinity is only allowed for streams.
   */
  readonly deadlineMs?: number;
  readonly signal?: AbortSignal | undefined;
  readonly trace?: Traceparent | undefined;
}

export interface WireClient {
  /** True if connected to a server that has introduced itself. */
  readonly connected: boolean;
  /** Name by which the server introduced itself; undefined while not connected. */
  readonly server: string | undefined;
  /**
   * Approximate time for which the other side has not responded, in steps of 500 ms of this process's event
   * loop. A live server stays below 1,500. 0 while no response is pending, or while not connected.
   */
  readonly silentMs: number;
  /** Number of failed attempts since the last connection. Above 0, callers may turn to another server. */
  readonly dialFailures: number;
  /** The error of the latest attempt to connect, if it failed. */
  readonly dialError?: NetworkErrorCode | undefined;
  /** Skips the rest of a backoff, and clears `dialError` for the new attempt. */
  redial?(): void;
  /** Rejects only with WireError. Waits for a connection within the deadline. Never sends a request twice. */
  request<Request, Response>(
    method: UnaryMethod<Request, Response>,
    message: Message<NoInfer<Request>>,
    options?: CallOptions,
  ): Promise<Message<Response>>;
  /** Like request(), for a method without payloads. */
  call<Request, Response>(
    method: UnaryMethod<Request, Response>,
    head: NoInfer<Request>,
    options?: CallOptions,
  ): Promise<Response>;
  /** Never throws; failures appear when reading the stream. */
  openStream<Request, FromServer, FromClient>(
    method: StreamMethod<Request, FromServer, FromClient>,
    message: Message<NoInfer<Request>>,
    options?: CallOptions,
  ): WireStream<FromServer, FromClient>;
  /**
   * Sends best-effort: the datagram is dropped if there is no connection, or if more than 4 MiB wait to be
   * sent. Returns whether it was passed to the connection.
   */
  sendDatagram<Request>(
    method: DatagramMethod<Request>,
    message: Message<NoInfer<Request>>,
    options?: { readonly trace?: Traceparent | undefined },
  ): boolean;
  close(): Promise<void>;
}

export interface MovableWireClient extends WireClient {
  /** The address of the current connection, or of the latest attempt. */
  readonly address: Address | undefined;
  /** Closes the connection, and connects to `address` first. Calls in progress fail with `unavailable`. */
  moveTo(address: Address): void;
}

/** A received message with its sender's trace context. */
export interface StreamMessage<Head = unknown> extends Message<Head> {
  readonly trace: Traceparent | undefined;
}

/**
 * A stream of messages in both directions. Read it with `for await (const message of stream)`. The loop ends
 * when the other side ends the stream, and throws a WireError when the stream fails: `resourceExhausted` if
 * this side read too slowly, `unavailable` if the connection broke.
 *
 * Flow control: the receiver accepts 1 MiB of unread payload; a larger message is allowed if it is alone. The
 * sender queues up to `streamQueueBytesMax` (8 MiB) more. A send() beyond that ends the stream with
 * `resourceExhausted`, so memory is limited, and the reader can resume.
 */
export interface WireStream<Received = unknown, Sent = unknown>
  extends AsyncIterable<StreamMessage<Received>> {
  /** Returns false once the stream has ended. Never blocks; use `waitUntilWritable` to limit the speed. */
  send(message: Message<Sent>, options?: { readonly trace?: Traceparent | undefined }): boolean;
  /** Resolves when the queue is empty, or when the stream has ended. */
  waitUntilWritable(): Promise<void>;
  /** Bytes that wait until the receiver accepts more. */
  readonly queuedBytes: number;
  /** Ends the stream in this direction. */
  end(): void;
  /** Ends both directions; the other side's reader gets this error. */
  fail(error: WireError): void;
  /** Aborts when the stream ends for any reason. */
  readonly signal: AbortSignal;
}

/* ---------------------------------------------------------------- faults on links */

/** A fault of a link. Omitted fields mean no fault. */
export interface LinkFault {
  /**
   * Nothing passes. Connections stall, and then break by keep-alive. With `kinds`, requests,
   * responses and datagrams of these kinds are lost, and all others pass. Losing a message of a
   * stream still breaks its connection.
   */
  readonly blocked?: boolean;
  readonly delayMs?: number;
  /** Added to delayMs; uniform in [0, jitterMs). */
  readonly jitterMs?: number;
  /**
   * Probabilities in [0, 1]. A lost datagram is gone. Other messages are late, because TCP sends lost data
   * again. Duplication and reordering affect only datagrams.
   */
  readonly lossRate?: number;
  readonly duplicateRate?: number;
  readonly reorderRate?: number;
  /** Limits the speed. Faster messages are delayed and stay in order; datagrams wait in the same queue. */
  readonly bandwidthBytesPerSecond?: number;
  /**
   * Only affects messages of these kinds. `watch pods` also matches `watch pods ADDED`. Absent: all messages.
   */
  readonly kinds?: readonly string[];
}

/** Outgoing links of a component by the name of the other end; `*` means all others. */
export interface Links {
  /** Replaces the faults of the link to `to`. Several faults are combined (links.ts). */
  set(to: string, fault: LinkFault | readonly LinkFault[]): void;
  clear(to?: string): void;
  list(): Readonly<Record<string, readonly LinkFault[]>>;
  /** Whether the link to `to` has any fault, for any kind of message. */
  isFaulty(to: string): boolean;
  /** The combined fault for a message of this kind. */
  faultFor(to: string, kind: string): LinkFault | undefined;
}

export type { MessageCollector };
