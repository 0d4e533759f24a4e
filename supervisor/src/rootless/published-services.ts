import type { Service } from '@kubelab/api';
import type { PublishedAddress } from './contract.js';

/**
 * Returns the addresses of a Service that a rootless cluster must publish on the host: NodePorts on
 * 127.0.0.1, and the addresses of load balancers. Pure.
 */
export function publishedAddresses({ metadata, spec, status }: Service): PublishedAddress[] {
  const service = `${metadata.namespace}/${metadata.name}`;
  const balancerIps = (status?.loadBalancer?.ingress ?? []).flatMap(({ ip, ipMode }) =>
    ip?.startsWith('127.') === true && ipMode !== 'Proxy' ? [ip] : [],
  );
  return (spec?.ports ?? []).flatMap(({ port, nodePort, protocol = 'TCP' }) => {
    if (protocol !== 'TCP' && protocol !== 'UDP') return [];
    const nodePortAddresses =
      nodePort === undefined || nodePort === 0 ? [] : [{ host: '127.0.0.1', port: nodePort }];
    const balancerAddresses =
      spec?.type === 'LoadBalancer' ? balancerIps.map((host) => ({ host, port })) : [];
    return [...nodePortAddresses, ...balancerAddresses].map((address) => ({ ...address, protocol, service }));
  });
}
