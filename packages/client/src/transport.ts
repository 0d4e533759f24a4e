import type { Traceparent } from '@kubelab/telemetry';

/**
 * Connects a client to an apiserver. All transports carry the same requests: HTTP's method, path, query,
 * headers and body. Implementations are kubelab's internal wire protocol (`connectApiserver`: WebSocket and
 * msgpack, with failover between instances), HTTPS, and in-process calls of the apiserver's handler.
 */
export interface ApiTransport {
  /**
   * Rejects only with ApiError. If there is no connection, or if it breaks, the error's reason is
   * `ServiceUnavailable`. Reads are retried within the deadline.
   */
  request(request: ApiRequest): Promise<ApiResponse>;
  /**
   * Opens a streaming response, for watches and followed logs. Rejects like request(). The iteration throws
   * ApiError if the stream breaks.
   */
  stream(request: ApiRequest): Promise<ApiStream>;
  /**
   * For a component that stops. From now on, the transport closes as soon as it has no connection to an
   * apiserver that can serve, so that the last requests do not wait for their deadlines.
   */
  stopReconnecting?(): void;
  close(): Promise<void>;
}

export interface ApiRequest {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  /** `/api/v1/namespaces/default/pods/web` */
  readonly path: string;
  /** A list is sent as a repeated parameter. */
  readonly query?: Readonly<Record<string, string | readonly string[] | undefined>>;
  /**
   * Names are in lower case. A list is sent as several headers. Content-Type and
   * Accept default to application/json.
   */
  readonly headers?: Readonly<Record<string, string | readonly string[]>>;
  /** The encoded body. */
  readonly body?: Uint8Array;
  readonly trace?: Traceparent | undefined;
  readonly signal?: AbortSignal | undefined;
  /** How long the request may take. The wire transport defaults to 30 seconds. Streams have no deadline. */
  readonly deadlineMs?: number;
}

export interface ApiResponse {
  readonly code: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
}

/**
 * Chunks as sent by the server. For a watch, each chunk has one or more complete lines of JSON with a
 * WatchEvent. `trace` belongs to the write that caused the chunk's event.
 */
export interface ApiStream
  extends AsyncIterable<{ readonly bytes: Uint8Array; readonly trace: Traceparent | undefined }> {
  readonly code: number;
  readonly headers: Readonly<Record<string, string>>;
  cancel(): void;
}
