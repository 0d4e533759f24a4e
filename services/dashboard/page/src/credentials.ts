import { originStorage } from './ui/storage.js';

/**
 * The dashboard's session token is stored in localStorage, which only this scheme, host and port can read,
 * and sent in a header. A cookie would be sent to every port of the host. On 127.0.0.1 that would include
 * other programs and pods behind NodePorts.
 */
const storageKey = 'kubelab-session';

/**
 * Kubernetes' method of sending a bearer token over a WebSocket, because browsers cannot set WebSocket
 * headers.
 */
const bearerProtocolPrefix = 'base64url.bearer.authorization.k8s.io.';
/**
 * Offered when the caller names no subprotocol. The server must select a subprotocol, and never selects the
 * bearer token.
 */
const fallbackProtocol = 'v1.page.kubelab.dev';

export function authorizationHeader(): { readonly authorization?: string } {
  const token = originStorage.read(storageKey);
  return token === undefined ? {} : { authorization: `Bearer ${token}` };
}

/** Calls `listener` when another browser tab has signed in or out. */
export function onSessionTokenChange(listener: () => void): void {
  originStorage.onChange((key) => {
    if (key === storageKey || key === null) listener();
  });
}

/** Opens a WebSocket to this server with the current session. */
export function openServerSocket(path: string, protocols: readonly string[] = []): WebSocket {
  const url = `${location.protocol === 'https:' ? 'wss' : 'ws'}://${location.host}${path}`;
  const token = originStorage.read(storageKey);
  // Without a session, a client certificate may be sufficient.
  if (token === undefined) return new WebSocket(url, [...protocols]);
  const encodedToken = btoa(token).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
  return new WebSocket(url, [
    ...(protocols.length === 0 ? [fallbackProtocol] : protocols),
    `${bearerProtocolPrefix}${encodedToken}`,
  ]);
}

/** Returns false if the browser does not let the page store it. */
export function storeSessionToken(sessionToken: string): boolean {
  return originStorage.write(storageKey, sessionToken);
}

/** Removes a token whose session has ended, unless another tab has signed in since then. */
export function clearSessionToken(rejectedHeaders: { readonly authorization?: string }): void {
  if (rejectedHeaders.authorization === authorizationHeader().authorization) originStorage.remove(storageKey);
}
