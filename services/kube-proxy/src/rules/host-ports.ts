import { ipFamilyOf, isIP, type Pod, standardIp } from '@kubelab/api';
import type { DesiredListener } from './rules.js';

export interface HostPortsInput {
  /** The pods of this node. */
  readonly pods: readonly Pod[];
  /** The addresses of this node at which hostPorts without a hostIP listen. */
  readonly hosts: readonly string[];
}

/**
 * Returns the listeners for the hostPorts of pods. In these listeners, `service` names the pod. Pods in the
 * host's network need none. Pure.
 */
export function hostPortListeners({ pods, hosts }: HostPortsInput): DesiredListener[] {
  return pods.flatMap((pod) => {
    const { podIP = '', podIPs = [], phase } = pod.status ?? {};
    const addresses = [podIP, ...podIPs.map(({ ip }) => ip)];
    if (podIP === '' || pod.spec?.hostNetwork === true || phase === 'Succeeded' || phase === 'Failed')
      return [];
    const { containers = [], initContainers = [] } = pod.spec ?? {};
    const sidecars = initContainers.filter(({ restartPolicy }) => restartPolicy === 'Always');
    const ports = [...containers, ...sidecars].flatMap((container) => container.ports ?? []);
    const { namespace, name } = pod.metadata;
    return ports.flatMap(({ hostPort = 0, hostIP = '', containerPort, protocol = 'TCP' }) => {
      if (hostPort === 0 || (protocol !== 'TCP' && protocol !== 'UDP')) return [];
      const isWildcard = hostIP === '' || hostIP === '0.0.0.0' || hostIP === '::';
      // Skip an invalid hostIP, because the API accepts any text there.
      const explicitHosts = [standardIp(hostIP)].filter((address) => isIP(address) !== 0);
      return (isWildcard ? hosts : explicitHosts).flatMap((listenHost): DesiredListener[] => {
        const host = addresses.find((address) => ipFamilyOf(address) === ipFamilyOf(listenHost));
        if (host === undefined) return [];
        const key = `${listenHost.includes(':') ? `[${listenHost}]` : listenHost}:${hostPort}`;
        return [
          {
            key: protocol === 'TCP' ? key : `${key}/${protocol}`,
            protocol,
            host: listenHost,
            port: hostPort,
            service: `${namespace}/${name}`,
            isHostPort: true,
            backends: [{ host, port: containerPort, name }],
            afterBackend: hostPort === containerPort,
            affinityMs: undefined,
          },
        ];
      });
    });
  });
}
