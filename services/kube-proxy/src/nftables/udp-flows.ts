import type { DesiredListener } from '../rules/rules.js';
import { isAnyAddress } from './service-table.js';

/** The UDP conntrack entries that have the same destination and endpoint. */
export interface UdpFlows {
  /** The address and port to which the clients send. */
  readonly host: string;
  readonly port: number;
  /** The destination after DNAT. It equals `host` if the datagrams are not translated. */
  readonly endpoint: string;
  readonly endpointPort: number;
}

/** An address at which a Service received UDP datagrams. A wildcard host stands for a NodePort. */
export type UdpAddress = Pick<DesiredListener, 'host' | 'port'>;

/** Returns the UDP addresses in `nft`'s listing of the maps `service-ips` and `service-nodeports`. Pure. */
export function parseUdpAddresses(listing: string): UdpAddress[] {
  const elements = listing.matchAll(/(?:([\da-f.:]+) \. )?\b(?:udp|17) \. (\d+) :/g);
  return [...elements].map(([, host = '0.0.0.0', port]) => ({ host, port: Number(port) }));
}

/**
 * Returns the flows whose endpoint no longer serves its Service, and flows that began before the Service had
 * endpoints. The kernel would keep both for as long as their clients send datagrams. `conntrackOutput` is the
 * output of `conntrack -L`. The `formerAddresses` that are gone have no endpoints. Pure.
 */
export function findStaleFlows(
  conntrackOutput: string,
  listeners: readonly DesiredListener[],
  formerAddresses: readonly UdpAddress[] = [],
): UdpFlows[] {
  const endpointsByAddress = new Map<string, ReadonlySet<string>>();
  const keyOf = ({ host, port }: UdpAddress) => `${isAnyAddress(host) ? '' : host}:${port}`;
  for (const address of formerAddresses) endpointsByAddress.set(keyOf(address), new Set());
  for (const { protocol, host, port, backends, serving = backends } of listeners)
    if (protocol === 'UDP')
      endpointsByAddress.set(
        keyOf({ host, port }),
        new Set(serving.map((backend) => `${backend.host}:${backend.port}`)),
      );
  const staleByKey = new Map<string, UdpFlows>();
  for (const line of conntrackOutput.split('\n')) {
    const flow = parseEntry(line);
    if (flow === undefined) continue;
    const { host, port, endpoint, endpointPort } = flow;
    // Match a NodePort only if the entry was translated. Otherwise it may be unrelated traffic to the same
    // port number on another host.
    const endpoints =
      endpointsByAddress.get(`${host}:${port}`) ??
      (host === endpoint ? undefined : endpointsByAddress.get(`:${port}`));
    if (endpoints !== undefined && !endpoints.has(`${endpoint}:${endpointPort}`))
      staleByKey.set(`${host}:${port} ${endpoint}:${endpointPort}`, flow);
  }
  return [...staleByKey.values()];
}

/**
 * `udp 17 28 src=10.64.1.2 dst=10.96.0.5 sport=4444 dport=53 src=10.64.1.3 dst=10.64.1.2 sport=5353
 * dport=4444`: a conntrack entry lists the original direction first, and then the reply direction.
 */
function parseEntry(line: string): UdpFlows | undefined {
  const [, host, port, endpoint, endpointPort] =
    /dst=(\S+) sport=\d+ dport=(\d+).* src=(\S+) dst=\S+ sport=(\d+)/.exec(line) ?? [];
  if (host === undefined || port === undefined || endpoint === undefined) return undefined;
  return { host, port: Number(port), endpoint, endpointPort: Number(endpointPort) };
}
