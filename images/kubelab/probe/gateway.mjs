// Stands in for the Ingress or Gateway that the probe bypasses. Redirects and cookies refer to public URLs
// such as https://shop.example.com/api/cart, while the request goes to a Service: http://api:8000/cart.
import { includesHost } from './redirects.mjs';

/**
 * `backend` is the Service's origin, and `backendPath` replaces `path`. The first matching route applies.
 * @typedef {{ host?: string, path: string, isExact: boolean, backend: string, backendPath: string }} Route
 */

const asDirectory = (path) => path.replace(/\/?$/, '/');
const hasPrefix = (path, prefix) => asDirectory(path).startsWith(asDirectory(prefix));

function replacePrefix(path, { from, to }) {
  if (from === to) return path;
  return path === from ? to : asDirectory(to) + path.slice(asDirectory(from).length);
}

/**
 * @param {import('./contract.mjs').EntryPoint} entryPoint
 * @param {string} [hostHeader]
 */
export function createGateway({ url, routes = [] }, hostHeader) {
  const { origin, pathname } = new URL(url);
  const publicUrl = new URL(url);
  const hasPublicHost = routes.length > 0 && hostHeader !== undefined;
  if (hasPublicHost) {
    publicUrl.port = '';
    publicUrl.host = hostHeader;
  }
  const ownRoutes = routes.filter(({ backend }) => new URL(backend).origin === origin);
  const ownRoute = ownRoutes.find(({ backendPath }) => hasPrefix(pathname, backendPath));
  if (ownRoute !== undefined && ownRoute.backendPath !== ownRoute.path)
    publicUrl.pathname = replacePrefix(pathname, {
      from: ownRoute.backendPath,
      to: asDirectory(ownRoute.path),
    });

  /** A route without a host applies only to the entry point's host, so that other sites stay external. */
  function findRoute(target) {
    const isOwnHost = target.hostname === publicUrl.hostname && (hasPublicHost || ownRoutes.length > 0);
    const route = routes.find(
      ({ host, path, isExact }) =>
        (host === undefined ? isOwnHost : includesHost([host], target)) &&
        (isExact ? target.pathname === path : hasPrefix(target.pathname, path)),
    );
    return route ?? (isOwnHost ? { path: '/', backend: origin, backendPath: '/' } : undefined);
  }

  /** @param {import('./redirects.mjs').Request} request */
  function forward(request) {
    const route = findRoute(request.url);
    if (route === undefined) return undefined;
    const { host, protocol, search, username, password } = request.url;
    const path = replacePrefix(request.url.pathname, { from: route.path, to: route.backendPath });
    return {
      ...request,
      url: Object.assign(new URL(route.backend), { pathname: path, search, username, password }),
      // Without X-Forwarded-Proto, an application that requires HTTPS would redirect forever.
      headers: { host, 'x-forwarded-proto': protocol.slice(0, -1), ...request.headers },
    };
  }

  return { publicUrl, forward, serves: (target) => findRoute(target) !== undefined };
}
