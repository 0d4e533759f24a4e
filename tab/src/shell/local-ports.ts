import type { Address } from '@kubelab/world';
import { ConnectError, type Server } from '../pods/network/contract.js';
import type { System, Task } from '../pods/system/contract.js';
import { onAbort } from '../pods/system/task.js';

const dynamicPortBase = 40_000;

interface Listener {
  readonly http: NonNullable<Server['http']>;
  readonly stop: () => void;
}

/**
 * The ports on which `kubectl proxy` and `port-forward` listen on the user's simulated machine in the
 * browser.
 */
export class LocalPorts {
  readonly #listeners = new Map<number, Listener>();

  /**
   * Listens until the task ends, and returns the port. Port 0 selects a free port. An earlier listener on the
   * same port is stopped, because tutorials assume that the user has already stopped that command in a second
   * terminal.
   */
  listen({ signal }: Task, requestedPort: number, listener: Listener): number {
    const port = requestedPort || Math.max(dynamicPortBase, ...this.#listeners.keys()) + 1;
    this.#listeners.get(port)?.stop();
    this.#listeners.set(port, listener);
    onAbort(signal, () => this.#listeners.get(port) === listener && this.#listeners.delete(port));
    return port;
  }

  /** Wraps a network client, so that connections to localhost reach these listeners first. */
  wrapClient({ client, world }: Pick<System, 'client' | 'world'>): System['client'] {
    const findListener = ({ host, port }: Address) =>
      /^(localhost|127\.0\.0\.1|0\.0\.0\.0)$/.test(host) ? this.#listeners.get(port) : undefined;
    return {
      ip: client.ip,
      nameservers: client.nameservers,
      lookup: (...args) => client.lookup(...args),
      connect: async (target, connectOptions) =>
        findListener(target) ?? client.connect(target, connectOptions),
      request: (target, request, connectOptions) => {
        const listener = findListener(target);
        if (listener === undefined) return client.request(target, request, connectOptions);
        const timeout = world.timers
          .sleep(connectOptions.timeoutMs, connectOptions.signal)
          .then(() => Promise.reject(new ConnectError('timeout', target)));
        return Promise.race([listener.http({ client: '127.0.0.1', ...request }), timeout]);
      },
    };
  }
}
