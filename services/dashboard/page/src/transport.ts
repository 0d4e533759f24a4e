import { authorizationHeader, openServerSocket } from './credentials.js';

/** The part of a WebSocket that the dashboard uses. */
export type Socket = Pick<WebSocket, 'addEventListener' | 'binaryType' | 'readyState' | 'send' | 'close'>;

export interface TransportRequest {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string;
  readonly signal?: AbortSignal;
}

/** All data of the dashboard passes through here. Paths begin with `/api` or `/dashboard`. */
export interface Transport {
  /** Rejects like the browser's fetch(). */
  fetch(path: string, request: TransportRequest): Promise<Response>;
  openSocket(path: string, protocols?: readonly string[]): Socket;
}

/**
 * By default, sends requests to the dashboard's server. An in-browser cluster replaces this with a transport
 * to its Web Worker.
 */
export let transport: Transport = {
  fetch: (path, request) =>
    fetch(path, { ...request, headers: { ...request.headers, ...authorizationHeader() } }),
  openSocket: openServerSocket,
};

export function replaceTransport(replacement: Transport): void {
  transport = replacement;
}
