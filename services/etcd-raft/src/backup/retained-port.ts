import type { Listener, ListenOptions, Network, World } from '@kubelab/world';

/**
 * Wraps a World so that a second listen() call reuses the listening socket of the first call. All calls must
 * name the same address. The port never refuses a connection in between, which other members would treat as a
 * crash.
 */
export function withRetainedPort(world: World): World {
  let openPort: { readonly listener: Listener; options: ListenOptions } | undefined;
  const network: Network = {
    connect: (options) => world.network.connect(options),
    listen: async (options) => {
      openPort ??= {
        options,
        listener: await world.network.listen({
          ...options,
          accept: (connection) => (openPort?.options ?? options).accept(connection),
        }),
      };
      openPort.options = options;
      const port = openPort;
      const close = async () => {
        // A later listen() call has taken over the port, so the socket stays open.
        if (port.options !== options) return;
        openPort = undefined;
        await port.listener.close();
      };
      return { address: port.listener.address, close };
    },
  };
  return { ...world, network };
}
