import { debugService } from '@kubelab/component';
import { supervisorMethods } from '@kubelab/component/supervisor-methods';
import { silentTelemetry } from '@kubelab/telemetry';
import { createLinks, headOnly, implement, serveWire } from '@kubelab/wire';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { createComponentClients } from '../src/component-clients.js';
import { followRestartCounts } from '../src/live/restart-counts.js';
import { pollStatus } from '../src/live/status-polls.js';

t.test("restart counts are the supervisor's, and include starts that never responded", async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const identity = { commonName: 'test', organizations: ['kubelab:operators'] };
  const tls = { caPem: '', certPem: '', keyPem: '', identity };
  const contextOf = (name: string) => {
    const world = simulation.world(name);
    return { world, telemetry: silentTelemetry(world, 'test', name), links: createLinks() };
  };
  const name = 'etcd-raft-0';
  const [member, supervisor] = [
    { host: name, port: 1 },
    { host: 'supervisor', port: 1 },
  ];
  const startMember = () => {
    const context = contextOf(name);
    const debug = debugService({
      ...context,
      name,
      component: 'etcd-raft',
      running: () => ({ role: () => '', ready: () => true }),
      processInfo: () => ({ pid: 1, memoryBytes: 0 }),
    });
    void serveWire(context, { address: member, tls, services: [debug] });
  };
  let restarts = 2;
  const fields = { kind: 'etcd-raft', state: 'running', address: '', role: '', ready: true } as const;
  const unknown = { pid: null, memoryBytes: null, lastError: null, certificateExpired: null };
  const status = () =>
    headOnly({ ready: true, api: '', components: [{ name, restarts, ...fields, ...unknown }] });
  const services = [implement({ status: supervisorMethods.status }, { status })];
  void serveWire(contextOf('supervisor'), { address: supervisor, tls, services });
  startMember();
  const context = contextOf('dashboard-0');
  const polls = pollStatus(
    context,
    createComponentClients(context, tls, { [name]: member }),
    { onChange: () => {}, onUnresponsive: () => {} },
    followRestartCounts(context, tls, supervisor),
  );
  const countAfter = async (seconds: number) => {
    await simulation.run({ untilMs: simulation.nowMs + seconds * 1_000 });
    return polls.states()[0]?.restarts;
  };
  t.equal(await countAfter(2), 2, 'restarts before the start of the dashboard');
  simulation.crash(name);
  restarts = 5;
  t.equal(await countAfter(8), 5, 'a crash loop');
  restarts = 6;
  startMember();
  t.equal(await countAfter(3), 6);
});
