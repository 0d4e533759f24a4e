// Decides where a redirect leads, and what to send there: https://fetch.spec.whatwg.org/#http-redirect-fetch

/**
 * Header names are in lower case.
 * @typedef {{ url: URL, method: string, headers: Record<string, string>, body?: string }} Request
 */

const redirectStatuses = [301, 302, 303, 307, 308];

/**
 * As in an Ingress, `*.example.com` matches one label.
 * @type {(hosts: string[], url: URL) => boolean}
 */
export function includesHost(hosts, url) {
  const name = url.hostname.replace(/\.$/, '');
  const patterns = [name, name.replace(/^[^.]+/, '*')];
  return hosts.some((host) => patterns.includes(host.toLowerCase().replace(/\.$/, '')));
}

/** @type {(request: Request, reply: import('node:http').IncomingMessage) => URL | undefined} */
export function redirectTarget({ url, headers }, { statusCode, headers: { location } }) {
  if (!redirectStatuses.includes(statusCode) || !location || !URL.canParse(location, url)) return undefined;
  const target = new URL(location, url);
  // The user's Host header is another name for the URL's host, and need not be in DNS.
  if (target.host === headers.host?.toLowerCase()) {
    target.hostname = url.hostname;
    if (target.protocol === url.protocol) target.port = url.port;
  }
  return target;
}

/**
 * Only the host of the first request receives the user's headers and credentials.
 * @type {(redirect: { first: Request, previous: Request, status: number, target: URL }) => Request}
 */
export function redirectedRequest({ first, previous, status, target }) {
  const becomesGet = status === 303 ? previous.method !== 'HEAD' : status < 303 && previous.method === 'POST';
  const body = becomesGet ? undefined : previous.body;
  const isOwnHost = target.hostname === first.url.hostname;
  const headers = Object.entries(first.headers).filter(([name]) => {
    if (name.startsWith('content-') && body === undefined) return false;
    return isOwnHost || name === 'content-type';
  });
  const url = new URL(target);
  if (isOwnHost && url.username === '') {
    url.username = first.url.username;
    url.password = first.url.password;
  }
  return { url, method: becomesGet ? 'GET' : previous.method, headers: Object.fromEntries(headers), body };
}
