import { ApiError, type Ingress, type KubeObject, type Service, serviceKind } from '@kubelab/api';
import { keyOf } from '@kubelab/client';
import { ingressKind, ingressServiceKey } from '@kubelab/cloud-controller-manager';
import { withApiClient } from '@kubelab/supervisor/api-client';
import { columns, UsageError } from '@kubelab/terminal';
import { adaptQuotedCommands } from '../../cluster/data-directory.js';
import { findEmptyServices, formatEmptyServices } from '../../cluster/empty-services.js';
import { requireCluster } from '../../cluster/running-cluster.js';
import { type ServiceUrl, serviceUrls } from '../../features/access/service-urls.js';
import type { CommandHost } from '../../host/command-host.js';

export interface ServicesOptions {
  readonly name: string | undefined;
  readonly namespace: string;
  readonly allNamespaces: boolean;
  readonly output: 'table' | 'json';
}

/**
 * Prints the URLs of Services and Ingresses. Returns exit code 1 if `name` is given and that object has no
 * URL.
 */
export async function printServiceUrls(
  host: CommandHost,
  dataDirectory: string,
  options: ServicesOptions,
): Promise<number> {
  const { name, namespace, allNamespaces } = options;
  const clusterObjects = await readObjects(host, dataDirectory);
  const isRequested = ({ metadata }: KubeObject) =>
    (allNamespaces || metadata.namespace === namespace) && (name === undefined || metadata.name === name);
  const requestedObjects = {
    services: clusterObjects.services.filter(isRequested),
    ingresses: clusterObjects.ingresses.filter(isRequested),
  };
  const ingressService = clusterObjects.services.find((service) => keyOf(service) === ingressServiceKey);
  const urls = serviceUrls({
    ...requestedObjects,
    ingressService,
    inContainers: clusterObjects.inContainers,
  });
  const scopeText = allNamespaces ? 'any namespace' : `the namespace ${namespace}`;
  const withoutEndpoints = requestedObjects.services
    .map(keyOf)
    .filter((service) => clusterObjects.withoutEndpoints.includes(service));
  const warnings = formatEmptyServices(withoutEndpoints).map((line) =>
    adaptQuotedCommands(host, dataDirectory, line),
  );
  if (name !== undefined && urls.length === 0) {
    for (const line of warnings) host.terminal.progress(line);
    if (requestedObjects.services.length > 0)
      throw new UsageError(
        `the Service ${name} is only reachable inside the cluster; change its type to NodePort, or use 'kubectl port-forward'`,
      );
    if (requestedObjects.ingresses.length > 0)
      throw new UsageError(
        `the Ingress ${name} has no address from the kubelab IngressClass; see 'kubectl describe ingress ${name}'`,
      );
    throw new UsageError(`there is no Service or Ingress ${name} in ${scopeText}`);
  }
  const annotatedUrls = urls.map((url) =>
    url.type !== 'Ingress' && withoutEndpoints.includes(`${url.namespace}/${url.name}`)
      ? { ...url, withoutEndpoints: true }
      : url,
  );
  if (options.output === 'json') host.terminal.print(JSON.stringify(annotatedUrls, undefined, 2));
  else if (urls.length === 0)
    host.terminal.print(`No NodePorts, load balancers or Ingresses in ${scopeText}.`);
  else for (const line of formatUrlTable(urls, allNamespaces)) host.terminal.print(line);
  if (options.output === 'table' && warnings.length > 0)
    for (const line of ['', ...warnings]) host.terminal.print(line);
  return name !== undefined && urls.every(({ url }) => url === undefined) ? 1 : 0;
}

async function readObjects(host: CommandHost, dataDirectory: string) {
  const { cluster, tls } = await requireCluster(host.world, dataDirectory);
  return withApiClient(host.createWireContext('kubelab'), { cluster, tls }, async (client) => {
    const [{ items: services }, { items: ingresses }] = await Promise.all([
      client.for<Service>(serviceKind).list(),
      client.for<Ingress>(ingressKind).list(),
    ]);
    return {
      services,
      ingresses,
      withoutEndpoints: await findEmptyServices(client, services),
      inContainers: cluster.containers === true,
    };
  }).catch((error: unknown) => {
    if (!(error instanceof ApiError)) throw error;
    throw new UsageError(`cannot read the Services: ${error.message}; see 'kubelab status'`);
  });
}

export function formatUrlTable(urls: readonly ServiceUrl[], withNamespace: boolean): string[] {
  const rows = urls.map(({ namespace, name, type, port, url, host }) => {
    const urlCell = url === undefined ? '<none>' : `${url}${host === undefined ? '' : ` (Host: ${host})`}`;
    return [namespace, name, type, port, urlCell];
  });
  const table = [['NAMESPACE', 'NAME', 'TYPE', 'PORT', 'URL'], ...rows];
  const lines = columns(table.map((row) => row.slice(withNamespace ? 0 : 1)));
  if (urls.every(({ url }) => url !== undefined)) return lines;
  return [
    ...lines,
    '',
    "<none>: a URL needs a NodePort published on the host. See the Events in 'kubectl describe service'.",
  ];
}
