/** Tells the probe which hosts belong to the application, and how to reach them after a redirect. */
import type { KubeObject } from '@kubelab/api';
import { ingressRoutes } from '../install/ingress.js';
import { ofKind } from '../install/objects.js';
import { listEntryPoints, speaksHttp } from './entry.js';
import { dialedPortOf } from './ports.js';
import type { Route } from './routes.js';
import { findBackends, hostOf } from './topology.js';

/** Returns settings of an entry point of images/kubelab/probe. The objects must have their namespaces set. */
export function redirectSettings(
  objects: readonly KubeObject[],
  { namespace, url, usesIngress }: { namespace: string; url: URL; usesIngress: boolean },
): object {
  const serviceHosts = ofKind(objects, 'Service')
    .filter(({ spec }) => spec?.type !== 'ExternalName')
    .flatMap((service) => [
      ...new Set([
        hostOf(service, namespace),
        ...['', '.svc', '.svc.cluster.local'].map((suffix) => hostOf(service) + suffix),
      ]),
    ]);
  if (usesIngress) {
    const viaHosts = [
      ...new Set([url.hostname, ...ingressRoutes(objects).flatMap(({ host }) => host ?? [])]),
    ];
    return { followRedirects: [...serviceHosts, ...viaHosts], viaHosts };
  }
  const routes = listEntryPoints(objects, findBackends(objects))
    .filter(speaksHttp)
    .flatMap(({ route, protocol, ...served }) => {
      if (route?.request === undefined || route.request.isConditional) return [];
      const { host, path, isExact, backendPath } = route;
      const backend = `${protocol?.scheme ?? 'http'}://${hostOf(served.service, namespace)}:${dialedPortOf(served)}`;
      return [{ host, path, isExact, backend, backendPath }];
    })
    .sort(
      (a, b) =>
        hostRank(b) - hostRank(a) || Number(b.isExact) - Number(a.isExact) || b.path.length - a.path.length,
    );
  return { followRedirects: serviceHosts, routes };
}

function hostRank({ host }: Pick<Route, 'host'>): number {
  if (host === undefined) return 0;
  return host.startsWith('*') ? 1 : 2;
}
