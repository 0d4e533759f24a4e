import type { Duplex } from 'node:stream';
import type { Traceparent } from '@kubelab/telemetry';
import type { WireStream } from '@kubelab/wire';
import type { BodyReservation } from './body-memory.js';
import type { Method, Query } from './request-info.js';
import type { AcceptedWrite, UserInfo } from './scope.js';

/** A request, independent of its transport. */
export interface ApiCall {
  readonly method: Method;
  readonly path: string;
  readonly query: Query;
  /** The query as the client sent it, with its question mark. Absent if the transport has only `query`. */
  readonly search?: string;
  /** The header names are in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  /**
   * All values of the Impersonate-* headers that were sent several times. `headers` joins repeated values
   * with commas, but a group's name may contain a comma, so impersonation must read them here.
   */
  readonly repeated?: Readonly<Record<string, readonly string[]>>;
  readonly body: Uint8Array;
  /**
   * Reads the body, if `body` is still empty. It is called after authorization. Rejects with 413 if the body
   * exceeds `bytesMax`, and with 429 if the memory for bodies is full.
   */
  readonly readBody?: (bytesMax: number, reservation: BodyReservation) => Promise<Uint8Array>;
  /**
   * The body as it arrives, of any size, for requests that are passed on to another
   * server. It replaces `readBody`.
   */
  readonly bodyStream?: AsyncIterable<Uint8Array>;
  readonly user: UserInfo;
  /** The client's IP address. Absent for in-process calls. */
  readonly remoteHost?: string | undefined;
  /** Trace context of this request. Its effects continue this trace. */
  readonly trace: Traceparent;
  /** The context that the caller sent. Absent if the trace begins with this request. */
  readonly parent?: Traceparent | undefined;
  readonly signal: AbortSignal;
  /**
   * The protocol to which the client wants to upgrade this connection. Other protocols than WebSocket and
   * SPDY are only for the proxy subresource; their name is in the header `upgrade`.
   */
  readonly upgrade?: 'websocket' | 'spdy' | 'other';
}

/** The parts of a request that are known before authentication. */
export type CallHead = Pick<
  ApiCall,
  'method' | 'path' | 'query' | 'search' | 'headers' | 'trace' | 'remoteHost'
>;

/** A piece of a streamed body, with the trace of the write that it reports. */
export interface StreamChunk {
  readonly bytes: Uint8Array;
  readonly trace: Traceparent | undefined;
}

/** A response, with either a whole body or a stream that lasts until one side ends it. */
export interface ApiReply {
  readonly code: number;
  readonly headers: Readonly<Record<string, string>>;
  /**
   * All values of headers that occur several times, such as Set-Cookie, which must not be
   * joined with commas as in `headers`.
   */
  readonly repeated?: Readonly<Record<string, readonly string[]>>;
  readonly body: Uint8Array | AsyncIterable<StreamChunk>;
  /**
   * A shortcut for the reader of a streamed body. While the reader waits for the next chunk, new chunks are
   * passed to `trySend` without any promise. The body still yields the chunks for which `trySend` returns
   * false.
   */
  readonly setChunkSink?: (trySend: (chunk: StreamChunk) => boolean) => void;
  /** Returns the object in the body for the audit log, or undefined if it is too large. */
  readonly value?: () => unknown;
  /**
   * Set if WebSocket clients can receive the streamed body as messages: one for each event of a watch, or
   * bytes of a log. Otherwise they get an ordinary response.
   */
  readonly streamContent?: 'events' | 'bytes';
  /**
   * The streamed body is one response that ends by itself, such as a long list.
   * Transports without streams collect it.
   */
  readonly isFiniteStream?: true;
  /**
   * Set if a fault drops the response. The transport then breaks the connection or stream without sending
   * anything.
   */
  readonly isDroppedByFault?: true;
  /**
   * Details for message inspection: the request, including its body if it was read, and the first few store
   * writes that it caused.
   */
  readonly served?: { readonly call: ApiCall; readonly writes: readonly AcceptedWrite[] };
  /** Set only with code 101, and only for calls that can be upgraded. The receiver must close() it. */
  readonly upgrade?: Upgrade;
}

/** The other side of an upgraded connection. */
export type Upgrade =
  | {
      readonly type: 'command';
      readonly requestedStreams: RequestedStreams;
      /** Messages with their channel, in the format of streams.ts in packages/api. */
      readonly stream: WireStream;
      close(): void;
    }
  | {
      readonly type: 'portForward';
      /** The ports of the query, for the protocol whose streams do not name their port. */
      readonly ports: readonly number[];
      /** The stream's first message only confirms that the port accepted the connection. */
      dial(port: number): WireStream;
      close(): void;
    }
  | {
      /** The target of a proxy request has upgraded the connection. */
      readonly type: 'connection';
      /** The target's status line and headers. */
      readonly head: string;
      /** Bytes that the target sent after the headers. */
      readonly initialBytes: Uint8Array;
      readonly socket: Duplex;
      close(): void;
    };

export interface RequestedStreams {
  readonly stdin: boolean;
  readonly stdout: boolean;
  readonly stderr: boolean;
  readonly tty: boolean;
}

/** The handler behind all transports. It never rejects: it returns errors as a Status. */
export type ApiHandler = (call: ApiCall) => Promise<ApiReply>;
