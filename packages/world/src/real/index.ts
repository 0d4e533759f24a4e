import type { Network, World } from '../world.js';
import { realDisk } from './disk.adapter.js';
import { realProcesses } from './processes.adapter.js';
import { realRandom } from './random.adapter.js';
import { realClock, realTimers } from './time.adapter.js';

/** Loads TLS, HTTP and WebSockets on first use, because some commands open no connection. */
const realNetwork: Network = {
  listen: async (...args) => (await import('./network.adapter.js')).realNetwork.listen(...args),
  connect: async (options) => (await import('./network.adapter.js')).realNetwork.connect(options),
};

/** The World of this machine. `host` is only a name for logs and traces. */
export function createRealWorld(options: { readonly host: string }): World {
  return {
    host: options.host,
    clock: realClock,
    timers: realTimers,
    random: realRandom,
    network: realNetwork,
    disk: realDisk,
    processes: realProcesses,
  };
}
