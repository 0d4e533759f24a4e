import type { EndpointSlice, Node, Service } from '@kubelab/api';
import { type Backend, selectPortEndpoints } from '../rules/endpoints.js';
import { affinityMsOf, type DesiredListener, portName, slicesByService } from '../rules/rules.js';
import type { PublishedPorts } from './published-ports.js';

const excludedLabel = 'node.kubernetes.io/exclude-from-external-load-balancers';

export interface TargetNode {
  readonly name: string;
  readonly host: string;
}

/**
 * Returns the nodes to which the load balancer may forward connections. Node conditions are ignored, because
 * the balancer has its own health checks.
 */
export function selectTargetNodes(nodes: readonly Node[], nodeNames: readonly string[]): TargetNode[] {
  return nodes.flatMap(({ metadata: { name, labels }, status }) => {
    const host = status?.addresses?.find(({ type }) => type === 'InternalIP')?.address;
    const isTarget = nodeNames.includes(name) && labels?.[excludedLabel] === undefined;
    return isTarget && host !== undefined ? [{ name, host }] : [];
  });
}

export interface ListenersInput {
  readonly services: readonly Service[];
  readonly slices: readonly EndpointSlice[];
  readonly nodes: readonly TargetNode[];
  readonly publishedPorts: PublishedPorts;
  readonly host: string;
}

/**
 * Returns a listener for each published NodePort of a Service. Its backends are the nodes that serve the
 * port.
 */
export function buildBalancerListeners(input: ListenersInput): DesiredListener[] {
  const { host, nodes, publishedPorts } = input;
  const slices = slicesByService(input.slices);
  return input.services.flatMap((service) => {
    const { metadata, spec } = service;
    return (spec?.ports ?? []).flatMap((port): DesiredListener[] => {
      const { nodePort = 0, protocol = 'TCP' } = port;
      if (protocol !== 'TCP' || !publishedPorts.addresses.has(nodePort)) return [];
      const serviceSlices = slices.get(`${metadata.namespace}/${metadata.name}`) ?? [];
      const isLocal = spec?.externalTrafficPolicy === 'Local';
      const backends: Backend[] = [];
      for (const { name, host: nodeHost } of nodes) {
        const backend = { name, host: nodeHost, port: nodePort };
        const { cluster, local } = selectPortEndpoints(serviceSlices, port, {
          node: { nodeName: name },
          addressType: 'IPv4',
        });
        if ((isLocal ? local : cluster).length > 0) backends.push(backend);
      }
      return [
        {
          key: `${host}:${nodePort}`,
          host,
          port: nodePort,
          service: portName(service, port),
          backends,
          affinityMs: affinityMsOf(service),
        },
      ];
    });
  });
}
