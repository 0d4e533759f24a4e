import { type ComponentConfig, FlagError, type RunningComponent } from '@kubelab/component';
import { currentOf, type MayChange, onChange, serveWire } from '@kubelab/wire';
import type { Address, World } from '@kubelab/world';
import { TcpProxy } from './proxy/tcp-proxy.adapter.js';
import type { DesiredListener } from './rules/rules.js';

export interface Forward {
  readonly from: Address;
  readonly to: readonly Address[];
}

export interface EndpointConfig extends ComponentConfig {
  readonly forwards: MayChange<readonly Forward[]>;
}

/** Parses `HOST:PORT=HOST:PORT,HOST:PORT`. Throws a FlagError that shows this format. */
export function parseForward(text: string): Forward {
  const [from = '', to = ''] = text.split(/=(.*)/s);
  return { from: parseAddress(from), to: to.split(',').map(parseAddress) };
}

function parseAddress(text: string): Address {
  const match = /^\[?([^\]]+?)\]?:(\d{1,5})$/.exec(text);
  const [, host, port] = match ?? [];
  if (host === undefined) throw new FlagError(`--forward must be HOST:PORT=HOST:PORT,..., not '${text}'`);
  return { host, port: Number(port) };
}

/**
 * Starts a static TCP load balancer, to which kubectl connects. It does not terminate TLS. Each connection
 * goes to an apiserver that accepts it.
 */
export async function startEndpoint(world: World, config: EndpointConfig): Promise<RunningComponent> {
  const { telemetry, links, tls } = config;
  const proxy = new TcpProxy({ world, telemetry });
  const server = await serveWire(
    { world, telemetry, links },
    { address: config.listen, tls, services: [config.debug] },
  );
  const apply = () => proxy.apply(currentOf(config.forwards).map(listenerOf));
  const stopFollowing = onChange(config.forwards, apply);
  apply();
  await proxy.settled();
  return {
    address: server.address,
    role: () => 'serving',
    ready: () => proxy.bound().length === currentOf(config.forwards).length,
    stop: async () => {
      stopFollowing();
      proxy.stop();
      await server.close();
    },
  };
}

function listenerOf({ from, to }: Forward): DesiredListener {
  return {
    key: `${from.host}:${from.port}`,
    ...from,
    service: 'apiserver',
    backends: to.map((address) => ({ ...address, name: `${address.host}:${address.port}` })),
    affinityMs: undefined,
  };
}
