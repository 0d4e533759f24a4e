import { createTelemetry, silentTelemetry } from '@kubelab/telemetry';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { DeniedPorts } from '../src/denied-ports.js';
import { Binding } from '../src/proxy/binding.js';

t.test('addresses held by another kube-proxy are retried every 10 s, and bound once free', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('kube-proxy');
  const { log } = silentTelemetry(world, 'kube-proxy', 'test');
  const watchers = new Set<() => void>();
  // This fake stands for the machine's other kube-proxies, which announce when they free an address.
  const neighbours = {
    watch: (onAddressFreed: () => void) => {
      watchers.add(onAddressFreed);
      return () => watchers.delete(onAddressFreed);
    },
    notifyAddressFreed: () => undefined,
  };
  const wakeUps = new Set<number>();
  let inUse = true;
  const bindings: Binding[] = [];
  const listen = async () => {
    wakeUps.add(simulation.nowMs);
    if (inUse) throw Object.assign(new Error('in use'), { code: 'EADDRINUSE' });
  };
  const runUntil = (untilMs: number) => simulation.run({ untilMs, until: () => false });
  const addBinding = () =>
    bindings.push(new Binding({ world, log, neighbours, listen, address: 'a', service: 's' }));
  for (let index = 0; index < 10; index += 1) {
    addBinding();
    await runUntil(simulation.nowMs + 700);
  }
  await runUntil(30_000);
  wakeUps.clear();
  await runUntil(90_000);
  t.equal(wakeUps.size, 6, 'one wake-up every 10 s for all addresses together');
  inUse = false;
  for (const onAddressFreed of [...watchers]) onAddressFreed();
  await runUntil(90_001);
  t.ok(
    bindings.every(({ isBound }) => isBound),
    'the addresses are bound immediately when a neighbour exits',
  );
  t.equal(watchers.size, 0);
});

t.test(
  'a port that an ordinary user cannot bind is reported once, in the log and as a Service Event',
  async (t) => {
    const simulation = createSimulation({ seed: 1 });
    const world = simulation.world('kube-proxy');
    const logLines: string[] = [];
    const { log } = createTelemetry({
      component: 'kube-proxy',
      instance: 'test',
      world,
      destination: { write: (line) => logLines.push(line) },
    });
    const events: string[] = [];
    const metadata = { name: 'web', namespace: 'default' };
    const deniedPorts = new DeniedPorts({
      log,
      recordEvent: ({ metadata: { name } }, { message }) => events.push(`${name}: ${message}`),
      findService: (key) =>
        key === 'default/web' ? { apiVersion: 'v1', kind: 'Service', metadata } : undefined,
    });
    const listen = async () => {
      throw Object.assign(new Error('not permitted'), { code: 'EACCES' });
    };
    for (const service of ['default/web:http', 'default/web:https']) {
      const onDenied = (deniedService: string) => deniedPorts.report(deniedService);
      new Binding({ world, log, listen, service, onDenied, address: '127.96.0.9:80' });
    }
    await simulation.run({ untilMs: 10_000, until: () => false });
    t.equal(logLines.length, 1);
    t.equal(events.length, 1);
    t.match(events[0], /^web: .*net\.ipv4\.ip_unprivileged_port_start/);
  },
);

t.test('at most 4,096 Services with denied ports are remembered', async (t) => {
  const { log } = silentTelemetry(createSimulation({ seed: 1 }).world('a'), 'kube-proxy', 'test');
  const reportedServices: string[] = [];
  const deniedPorts = new DeniedPorts({
    log,
    recordEvent: ({ metadata }) => reportedServices.push(metadata.name),
    findService: (name) => ({ apiVersion: 'v1', kind: 'Service', metadata: { name } }),
  });
  for (let index = 0; index <= 4_096; index += 1) deniedPorts.report(`web-${index}`);
  deniedPorts.report('web-1');
  deniedPorts.report('web-0');
  t.strictSame(reportedServices.slice(4_096), ['web-4096', 'web-0']);
});
