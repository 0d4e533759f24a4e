// The Raft transport reports a peer as crashed (`onRefused`) when the peer refuses connections, so that
// followers can elect a new leader without waiting for a timeout.

import { silentTelemetry } from '@kubelab/telemetry';
import { createLinks, serveWire } from '@kubelab/wire';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { createRaftTransport } from '../src/server/peers/raft-transport.js';

t.test('a partition after a member has crashed is not reported as another crash', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const createContext = (host: string) => {
    const world = simulation.world(host);
    return { world, telemetry: silentTelemetry(world, 'etcd-raft', host), links: createLinks() };
  };
  const tls = { caPem: '', certPem: '', keyPem: '', identity: { commonName: 'member', organizations: [] } };
  const address = { host: 'b', port: 2_380 };
  const transport = createRaftTransport(createContext('a'), { id: 'a', tls });
  let crashReports = 0;
  transport.onRefused(() => {
    crashReports += 1;
  });
  const countCrashReports = async (durationMs: number) => {
    crashReports = 0;
    await simulation.run({ untilMs: simulation.nowMs + durationMs });
    return crashReports;
  };
  transport.setPeers(new Map([['b', { name: 'b', address }]]));
  t.ok((await countCrashReports(2_000)) > 1, 'each refused connection is reported while b is not listening');
  const serverPromise = serveWire(createContext('b'), { address, tls, services: [] });
  t.equal(await countCrashReports(5_000), 0);
  await serverPromise;
  simulation.crash('b');
  simulation.network.setFaults('a', 'b', { blocked: true });
  t.equal(
    await countCrashReports(4_000),
    1,
    'a crash is reported once if reconnecting times out, as with a killed container',
  );
  t.equal(await countCrashReports(20_000), 0);
});
