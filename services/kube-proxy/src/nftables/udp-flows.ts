import type { DesiredListener } from '../rules/rules.js';
import { isAnyAddress } from './service-table.js';

/** The UDP conntrack entries that have the same destination and endpoint. */
export interface UdpFlows {
  /** The address and port to which the clients send. */
  readonly host: string;
  readonly port: number;
  /** The destination after DNAT. It equals `host` if the datagrams are not translated. */
  readonly endpoint: string;
}

/**
 * Returns the flows whose endpoint no longer serves its Service, and flows that began before the Service had
 * endpoints. The kernel would keep both for as long as their clients send datagrams. `conntrackOutput` is the
 * output of `conntrack -L`. Pure.
 */
export function findStaleFlows(conntrackOutput: string, listeners: readonly DesiredListener[]): UdpFlows[] {
  const endpointsByAddress = new Map<string, ReadonlySet<string>>();
  for (const { protocol, host, port, backends, serving: servingBackends = backends } of listeners)
    if (protocol === 'UDP')
      endpointsByAddress.set(
        `${isAnyAddress(host) ? '' : host}:${port}`,
        new Set(servingBackends.map(({ host: backendHost }) => backendHost)),
      );
  const staleByKey = new Map<string, UdpFlows>();
  for (const line of conntrackOutput.split('\n')) {
    const flow = parseEntry(line);
    if (flow === undefined) continue;
    const { host, port, endpoint } = flow;
    // Match a NodePort only if the entry was translated. Otherwise it may be unrelated traffic to the same
    // port number on another host.
    const endpoints =
      endpointsByAddress.get(`${host}:${port}`) ??
      (host === endpoint ? undefined : endpointsByAddress.get(`:${port}`));
    if (endpoints !== undefined && !endpoints.has(endpoint))
      staleByKey.set(`${host}:${port} ${endpoint}`, flow);
  }
  return [...staleByKey.values()];
}

/**
 * `udp 17 28 src=10.64.1.2 dst=10.96.0.5 sport=4444 dport=53 src=10.64.1.3 dst=10.64.1.2 sport=5353
 * dport=4444`: a conntrack entry lists the original direction first, and then the reply direction.
 */
function parseEntry(line: string): UdpFlows | undefined {
  const [, host, port, endpoint] = /dst=(\S+) sport=\d+ dport=(\d+).* src=(\S+)/.exec(line) ?? [];
  if (host === undefined || port === undefined || endpoint === undefined) return undefined;
  return { host, port: Number(port), endpoint };
}
