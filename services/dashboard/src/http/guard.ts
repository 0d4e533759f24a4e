/**
 * The input of rejectionReason(). The dashboard has three defences against cross-site requests. First,
 * browsers send the session in a header, which only the dashboard's scripts can set (credentials.adapter.ts).
 * Second, mutating requests must have the dashboard's Origin. Third, plain HTTP accepts only loopback host
 * names, which prevents DNS rebinding.
 */
export interface RequestOriginInfo {
  readonly method: string;
  readonly isHttps: boolean;
  readonly host: string;
  readonly origin: string | undefined;
  readonly isUpgrade: boolean;
  /** Whether the client presented a valid certificate. Such a client may omit the Origin header. */
  readonly hasCertificate: boolean;
}

const safeMethods: ReadonlySet<string> = new Set(['GET', 'HEAD']);
const loopbackHosts: ReadonlySet<string> = new Set(['127.0.0.1', 'localhost', '[::1]']);

/** Returns why the request is rejected, or undefined if its origin is acceptable. */
export function rejectionReason(facts: RequestOriginInfo): string | undefined {
  const { method, isHttps, host, origin, isUpgrade, hasCertificate } = facts;
  if (!isHttps && !loopbackHosts.has(host.replace(/:\d+$/, '')))
    return `'${host}' is not a local host name: over plain HTTP, the dashboard accepts only local browsers`;
  const expectedOrigin = `${isHttps ? 'https' : 'http'}://${host}`;
  if (origin !== undefined && origin !== expectedOrigin)
    return `requests from ${origin} are not allowed; the dashboard's origin is ${expectedOrigin}`;
  const requiresOrigin = isUpgrade || !safeMethods.has(method);
  if (requiresOrigin && origin === undefined && !hasCertificate)
    return 'a request that changes something, or opens a WebSocket, must have an Origin';
  return undefined;
}

/** The security headers for the dashboard's own files. */
export const pageHeaders: Readonly<Record<string, string>> = {
  'content-security-policy': [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "img-src 'self' data:",
    "font-src 'self'",
    "connect-src 'self'",
    "frame-ancestors 'none'",
    "base-uri 'none'",
    "form-action 'self'",
  ].join('; '),
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
};

/**
 * Headers for responses of apiservers, which may include HTML proxied from pods. The browser treats them as
 * data and runs no scripts with the user's permissions.
 */
export const dataHeaders: Readonly<Record<string, string>> = {
  'content-security-policy': "sandbox; default-src 'none'; frame-ancestors 'none'",
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
  'cross-origin-resource-policy': 'same-origin',
};
