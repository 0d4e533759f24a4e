import type { Endpoint, EndpointSlice, Service } from '@kubelab/api';

/** One row in the Endpoints tab of a Service. */
export interface EndpointRow {
  readonly address: string;
  readonly name: string | undefined;
  readonly isPod: boolean;
  readonly node: string | undefined;
  readonly state: 'ready' | 'not ready' | 'terminating' | 'no port';
}

export function endpointRows({ metadata, endpoints, ports }: EndpointSlice): EndpointRow[] {
  const hasPort = Boolean(ports?.length) || metadata.labels?.['service.kubernetes.io/headless'] !== undefined;
  const stateOf = ({ conditions }: Endpoint): EndpointRow['state'] => {
    if (conditions?.terminating === true) return 'terminating';
    if (conditions?.ready === false) return 'not ready';
    return hasPort ? 'ready' : 'no port';
  };
  return (endpoints ?? []).map((endpoint) => ({
    address: endpoint.addresses[0] ?? '',
    name: endpoint.targetRef?.name,
    isPod: endpoint.targetRef?.kind === 'Pod',
    node: endpoint.nodeName,
    state: stateOf(endpoint),
  }));
}

/** Returns sentences about the address, the ports and the selector of a Service. */
export function describeService({ spec = {} }: Service): string[] {
  const { type, clusterIP, externalName, ports = [], selector = {} } = spec;
  if (type === 'ExternalName') return [`A DNS alias for ${externalName}.`];
  const labels = Object.entries(selector).map(([name, value]) => `${name}=${value}`);
  return [
    clusterIP === 'None' ? 'Headless: clients connect to the pods directly.' : `${type} at ${clusterIP}.`,
    ...ports.map(
      ({ port, protocol, targetPort, nodePort }) =>
        `Port ${port}/${protocol}${nodePort ? ` (node port ${nodePort})` : ''} ` +
        `forwards to target port ${targetPort}.`,
    ),
    labels.length === 0 ? 'It has no selector.' : `It selects pods with ${labels.join(', ')}.`,
  ];
}
