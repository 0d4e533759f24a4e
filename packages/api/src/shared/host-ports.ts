import type { Pod } from '../generated/types.js';

/** A port of the node that a container occupies. */
export interface HostPort {
  /** `0.0.0.0` stands for all addresses. */
  readonly ip: string;
  readonly protocol: string;
  readonly port: number;
}

const wildcardAddress = '0.0.0.0';
const noPorts: readonly never[] = [];

/** Returns the host ports of a pod's containers and sidecars. */
export function hostPortsOf(pod: Pod): readonly HostPort[] {
  const { containers = [], initContainers = [] } = pod.spec ?? {};
  const sidecars = initContainers.filter(({ restartPolicy }) => restartPolicy === 'Always');
  let hostPorts: HostPort[] | undefined;
  for (const container of [...containers, ...sidecars]) {
    for (const { hostPort = 0, hostIP = '', protocol = 'TCP' } of container.ports ?? []) {
      if (hostPort <= 0) continue;
      hostPorts ??= [];
      hostPorts.push({
        ip: hostIP === '' || hostIP === '::' ? wildcardAddress : hostIP,
        protocol,
        port: hostPort,
      });
    }
  }
  return hostPorts ?? noPorts;
}

/** Whether a requested port is already in use, with the same protocol and an overlapping address. */
export function hostPortsConflict(
  requestedPorts: readonly HostPort[],
  usedPorts: readonly HostPort[],
): boolean {
  return (
    usedPorts.length > 0 &&
    requestedPorts.some((port) => usedPorts.some((usedPort) => overlaps(port, usedPort)))
  );
}

function overlaps(a: HostPort, b: HostPort): boolean {
  return (
    a.port === b.port &&
    a.protocol === b.protocol &&
    (a.ip === b.ip || a.ip === wildcardAddress || b.ip === wildcardAddress)
  );
}
