import { FlagError } from '@kubelab/component';
import { parsePortRange, portsIn } from '@kubelab/topology';

/** The NodePorts that the load balancer makes reachable from the user's machine. */
export interface PublishedPorts {
  /** Maps each NodePort to its HOST:PORT on the user's machine. */
  readonly addresses: ReadonlyMap<number, string>;
  /** The first range, for messages: `30080-30099`. */
  readonly range: string;
}

/** Parses entries like `30080-30099=127.0.0.1:50080`. Throws FlagError. */
export function parsePublishedPorts(entries: readonly string[]): PublishedPorts {
  const addresses = entries.flatMap((entry) => {
    const [, ports = '', host, firstHostPort] = /^(.+)=(.+):(\d{1,5})$/.exec(entry) ?? [];
    const range = parsePortRange(ports);
    if (range === undefined)
      throw new FlagError(`--node-ports must be FIRST-LAST=HOST:PORT,..., not '${entry}'`);
    return portsIn(range).map((port, index) => [port, `${host}:${Number(firstHostPort) + index}`] as const);
  });
  return { addresses: new Map(addresses), range: entries[0]?.split('=')[0] ?? '' };
}
