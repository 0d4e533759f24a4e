import { silentTelemetry } from '@kubelab/telemetry';
import { createLinks } from '@kubelab/wire';
import t from 'tap';
import { startTemporaryEngine, type TemporaryEngine } from '../src/temporary-engine.js';
import { addressesOf, SimulatedCluster, supervisorAddress, tls } from './cluster.js';

const members = ['etcd-raft-0', 'etcd-raft-1', 'etcd-raft-2'];
const injectOptions = { origin: 'command' } as const;
const pauseFault = { kind: 'pause', target: 'etcd-raft-0' };
const partitionFault = { kind: 'partition', groups: [['etcd-raft-1'], ['etcd-raft-2']], oneWay: true };

/**
 * Runs `body` with the chaos engine that the CLI embeds, in a simulated cluster whose chaos service (chaos-0)
 * is down.
 */
function withTemporaryEngine(body: (engine: TemporaryEngine, cluster: SimulatedCluster) => Promise<void>) {
  const cluster = new SimulatedCluster(1, members);
  return cluster.run(async () => {
    await cluster.startAll();
    cluster.crashEngine();
    const world = cluster.simulation.world('command');
    const context = { world, telemetry: silentTelemetry(world, 'test', 'command'), links: createLinks() };
    await body(
      await startTemporaryEngine(context, {
        components: addressesOf(members),
        supervisor: supervisorAddress,
        tls,
      }),
      cluster,
    );
  });
}

t.test('faults are injected and healed without chaos-0', (t) =>
  withTemporaryEngine(async (engine, cluster) => {
    // Returns the process state of etcd-raft-0 ('asleep' means paused), and the peers to which etcd-raft-1
    // has a link fault.
    const observeEffects = () => [
      cluster.processStates.get('etcd-raft-0'),
      Object.keys(cluster.component('etcd-raft-1').links.list()),
    ];
    const records = [
      await engine.inject(pauseFault, injectOptions),
      await engine.inject(partitionFault, injectOptions),
    ];
    t.strictSame(observeEffects(), ['asleep', ['etcd-raft-2']]);
    for (const { id } of records) await engine.heal(id);
    t.strictSame(observeEffects(), ['running', []]);
    t.strictSame(await engine.close(), []);
  }),
);

t.test('close() returns commands for the faults that could not be healed', (t) =>
  withTemporaryEngine(async (engine, cluster) => {
    const records = [
      await engine.inject(pauseFault, injectOptions),
      await engine.inject(partitionFault, injectOptions),
    ];
    cluster.simulation.crash('supervisor');
    cluster.simulation.pause('etcd-raft-1');
    for (const { id } of records) await engine.heal(id);
    t.strictSame(await engine.close(), ['kubelab resume etcd-raft-0', 'kubelab restart etcd-raft-1']);
  }),
);
