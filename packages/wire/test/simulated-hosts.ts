import { silentTelemetry, type Telemetry } from '@kubelab/telemetry';
import { createSimulation, type Simulation, type TlsMaterial } from '@kubelab/world';
import {
  createLinks,
  type DialOptions,
  dialWire,
  serveWire,
  type WireContext,
  type WireService,
} from '../src/index.js';

export interface Host extends WireContext {
  readonly telemetry: Telemetry;
}

/**
 * A test fixture that runs clients and servers of kubelab's RPC protocol ("wire") on the hosts of a simulated
 * network. `run` advances virtual time until the body is done.
 */
export class SimulatedHosts {
  readonly simulation: Simulation;

  constructor(seed = 1) {
    this.simulation = createSimulation({ seed });
  }

  createHost(name: string): Host {
    const world = this.simulation.world(name);
    return { world, telemetry: silentTelemetry(world, 'test', name), links: createLinks() };
  }

  serve(host: Host, services: readonly WireService[], port = 1) {
    return serveWire(host, {
      address: { host: host.world.host, port },
      tls: fakeTls(host.world.host),
      services,
    });
  }

  dial(host: Host, serverNames: readonly string[], options: Partial<DialOptions> = {}) {
    const addresses = serverNames.map((name) => ({ host: name, port: 1 }));
    return dialWire(host, { addresses, tls: fakeTls(host.world.host), to: 'server', ...options });
  }

  async run(body: () => Promise<void>, untilMs = 120_000): Promise<void> {
    let isSettled = false;
    const completion = body().finally(() => {
      isSettled = true;
    });
    completion.catch(() => undefined);
    const hasFinished = await this.simulation.run({ untilMs, until: () => isSettled });
    if (!hasFinished) throw new Error(`not done after ${untilMs} virtual ms`);
    await completion;
  }
}

export function fakeTls(commonName: string): TlsMaterial {
  return { caPem: '', certPem: '', keyPem: '', identity: { commonName, organizations: ['testers'] } };
}
