// Reads the Ingress rules of an application under test, so that a failover test can send requests through the
// built-in ingress controller.

import type { Ingress, IngressBackend, KubeObject } from '@kubelab/api';
import { ofKind } from './objects.js';

/** The Service of the built-in ingress controller (docs/tasks/networking.md). */
export const ingressAddress = 'kubelab-ingress.kube-system';

export interface IngressRoute {
  readonly ingress: Ingress;
  readonly host: string | undefined;
  readonly path: string;
  readonly isExact: boolean;
  readonly service: string;
  readonly port: string;
}

export function ingressRoutes(objects: readonly KubeObject[]): IngressRoute[] {
  return ofKind(objects, 'Ingress').flatMap((ingress) => {
    const toRoutes = (
      backend: IngressBackend | undefined,
      host?: string,
      path?: string,
      pathType?: string,
    ): IngressRoute[] => {
      if (!backend?.service) return [];
      const { name, port } = backend.service;
      return [
        {
          ingress,
          host: host || undefined,
          path: path || '/',
          isExact: pathType === 'Exact',
          service: name,
          port: String(port?.number ?? port?.name),
        },
      ];
    };
    // An empty list item in YAML is null.
    const rules = (ingress.spec?.rules ?? []).filter(Boolean);
    const ruleRoutes = rules.flatMap(({ host, http }) =>
      (http?.paths ?? []).flatMap(({ backend, path, pathType }) => toRoutes(backend, host, path, pathType)),
    );
    return [...ruleRoutes, ...toRoutes(ingress.spec?.defaultBackend)];
  });
}

/** Finds the rule for the URL's host that has the longest matching path. */
export function findRoute(
  objects: readonly KubeObject[],
  { hostname, pathname }: URL,
): IngressRoute | undefined {
  const matchLength = ({ path }: IngressRoute): number => (pathname.startsWith(path) ? path.length : 0);
  return ingressRoutes(objects)
    .filter(({ host }) => host === hostname || host === hostname.replace(/^[^.]+/, '*'))
    .sort((a, b) => matchLength(b) - matchLength(a))[0];
}

/** Returns an IngressClass of the built-in controller for each class that is used but not defined. */
export function substituteClasses(objects: readonly KubeObject[]): KubeObject[] {
  const classNames = ofKind(objects, 'Ingress').flatMap(
    ({ metadata, spec }) =>
      spec?.ingressClassName || metadata.annotations?.['kubernetes.io/ingress.class'] || [],
  );
  return [...new Set(classNames)]
    .filter((name) => !ofKind(objects, 'IngressClass').some(({ metadata }) => metadata.name === name))
    .map((name) => ({
      apiVersion: 'networking.k8s.io/v1',
      kind: 'IngressClass',
      metadata: { name },
      spec: { controller: 'kubelab.dev/ingress' },
    }));
}
