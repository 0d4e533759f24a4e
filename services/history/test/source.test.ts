// Tests the connections over which the history service (history-0) watches the other components.

import { silentTelemetry } from '@kubelab/telemetry';
import { createLinks } from '@kubelab/wire';
import { type ConnectOptions, NetworkError } from '@kubelab/world';
import t from 'tap';
import { dialSources } from '../src/collect/source.js';
import { adminTls, createRunner, createSimulatedHistory } from './simulated-history.js';

t.test('history-0 reaches a reconnected container within 300 ms', async (t) => {
  const { simulation, startSource } = createSimulatedHistory(['dns-0']);
  const advanceMs = (ms: number) => simulation.run({ untilMs: simulation.nowMs + ms });
  await createRunner(simulation)(startSource('dns-0'));
  const host = simulation.world('history-0');
  let isDisconnected = false;
  const setDisconnected = (blocked: boolean) => {
    isDisconnected = blocked;
    simulation.network.setFaults('dns-0', 'history-0', { blocked });
  };
  // In Docker, the name of a disconnected container does not resolve, so each attempt fails immediately.
  const connect = async (options: ConnectOptions) => {
    if (isDisconnected) throw new NetworkError('unreachable', 'dns-0 is not found');
    return host.network.connect(options);
  };
  const world = { ...host, network: { ...host.network, connect } };
  const context = { world, telemetry: silentTelemetry(world, 'history', 'history-0'), links: createLinks() };
  const addresses = { 'dns-0': { host: 'dns-0', port: 6_500 } };
  const [source] = dialSources(context, adminTls, addresses, new AbortController().signal).list();
  await advanceMs(1_000);
  // The usual backoff is random, so a single round could pass by chance.
  for (let round = 0; round < 5; round += 1) {
    setDisconnected(true);
    await advanceMs(60_000);
    t.equal(source?.client.connected, false);
    setDisconnected(false);
    await advanceMs(300);
    t.equal(source?.client.connected, true);
  }
});
