import { checkHistory, StoreDriver, workloadDefault } from '@kubelab/checker';
import { debugService } from '@kubelab/component';
import { startEtcdRaft } from '@kubelab/etcd-raft';
import { connectStore } from '@kubelab/store';
import { silentTelemetry, type Telemetry } from '@kubelab/telemetry';
import { createLinks } from '@kubelab/wire';
import { createSimulation, type Simulation, type TlsMaterial } from '@kubelab/world';
import t from 'tap';
import { LiveVerdict } from '../src/verdict/live-verdict.js';

const memberName = 'etcd-raft-0';
const memberAddress = { host: memberName, port: 2_380 };
const tls: TlsMaterial = {
  caPem: '',
  certPem: '',
  keyPem: '',
  identity: { commonName: memberName, organizations: ['kubelab:etcd-members'] },
};
const chaosTls: TlsMaterial = {
  ...tls,
  identity: { commonName: 'kubelab:chaos-0', organizations: ['kubelab:operators'] },
};

async function startMember(simulation: Simulation): Promise<void> {
  const world = simulation.world(memberName);
  const telemetry = silentTelemetry(world, 'etcd-raft', memberName);
  const links = createLinks();
  const processInfo = () => ({ pid: 0, memoryBytes: 0 });
  const debug = debugService({
    world,
    name: memberName,
    component: 'etcd-raft',
    telemetry,
    links,
    processInfo,
    running: () => undefined,
  });
  await startEtcdRaft(world, {
    name: memberName,
    telemetry,
    links,
    debug,
    tls,
    listen: memberAddress,
    dataDirectory: '/data',
    initialCluster: { [memberName]: memberAddress },
  });
}

/**
 * Runs the live verdict (the continuous consistency check) with one real etcd member, in virtual time,
 * without a working apiserver. `verdict.wroteAfter(0)` becomes true once etcd has acknowledged a test write.
 */
async function withEtcdMember(
  body: (verdict: LiveVerdict, simulation: Simulation, telemetry: Telemetry) => Promise<void>,
) {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('chaos-0');
  const telemetry = silentTelemetry(world, 'chaos', 'chaos-0');
  const context = { world, telemetry, links: createLinks() };
  const runTest = async () => {
    await startMember(simulation);
    const verdict = new LiveVerdict({
      context,
      tls: chaosTls,
      components: { [memberName]: memberAddress },
      apiservers: [{ host: 'apiserver-0', port: 1 }],
    });
    await body(verdict, simulation, telemetry);
  };
  let isDone = false;
  const testResult = runTest().finally(() => {
    isDone = true;
  });
  testResult.catch(() => undefined);
  await simulation.run({ untilMs: 120_000, until: () => isDone });
  return testResult;
}

const makeHealedFault = (injectedAtMs: number, healedAtMs: number) => ({
  id: 'f1',
  text: 'kill leader',
  injectedAtMs,
  healedAtMs,
});

t.test("a fault's report waits until etcd operations are checked past the end of the fault", async (t) => {
  await withEtcdMember(async (verdict, simulation) => {
    const { clock, timers } = simulation.world('chaos-0');
    verdict.start();
    while (!verdict.wroteAfter(0)) await timers.sleep(100);
    const fault = makeHealedFault(clock.nowMs() - 100, clock.nowMs());
    const report = await verdict.report(fault);
    t.match(report, { lostWrites: 0, ambiguousWrites: 0 });
    t.ok(verdict.status().store.checkedTo >= fault.healedAtMs);
  });
});

t.test("if etcd does not recover, the outage is measured until the report's deadline", async (t) => {
  await withEtcdMember(async (verdict, simulation) => {
    const { clock, timers } = simulation.world('chaos-0');
    verdict.start();
    while (!verdict.wroteAfter(0)) await timers.sleep(100);
    simulation.crash(memberName);
    const report = await verdict.report(makeHealedFault(clock.nowMs(), clock.nowMs() + 100));
    // The report waits 30 seconds for a recovery.
    t.ok((report.longestSilenceMs ?? 0) > 25_000, report.text.join('; '));
    t.equal(report.leaderlessMs, null, 'there is no history-0');
  });
});

t.test('with the verdict off, etcd members are polled only during and shortly after a fault', async (t) => {
  await withEtcdMember(async (verdict, simulation, { messages }) => {
    const { clock, timers } = simulation.world('chaos-0');
    const countPolls = () => messages.recent().filter(({ kind }) => kind === 'debug.raft').length;
    await timers.sleep(10_000);
    t.equal(countPolls(), 0);

    await verdict.beforeFault();
    t.equal(verdict.raft.leader, memberName, 'the leader before a fault is known');
    verdict.faultChanged({ id: 'f1', state: 'active' });
    await timers.sleep(1_000);
    t.ok(countPolls() > 10, `asked ${countPolls()} times in a second`);
    verdict.faultChanged({ id: 'f1', state: 'healed' });
    const report = await verdict.report(makeHealedFault(clock.nowMs() - 1_000, clock.nowMs()));
    t.match(report.text.join('\n'), `${memberName} is still the leader`);

    await timers.sleep(20_000);
    const pollsBefore = countPolls();
    await timers.sleep(10_000);
    t.equal(countPolls(), pollsBefore);
  });
});

t.test(
  'the store driver records a complete history, and reports a store that does not recover',
  async (t) => {
    await withEtcdMember(async (_verdict, simulation, telemetry) => {
      const world = simulation.world('chaos-0');
      const context = { world, telemetry, links: createLinks() };
      const startDriver = (prefix: string) =>
        new StoreDriver({
          world,
          connect: () => connectStore(context, { addresses: [memberAddress], tls: chaosTls }),
          members: [memberName],
          clients: 1,
          leaseClients: 0,
          workload: { ...workloadDefault, prefix },
          startRevision: 1,
        });
      const driver = startDriver('/kubelab-verdict/first/');
      await world.timers.sleep(5_000);
      t.equal(await driver.finish(1_000), undefined);
      const { revisions, watches } = driver.recorder;
      t.strictSame(
        new Set(revisions.map(({ client }) => client)),
        new Set(['client-0', 'client-of-etcd-raft-0']),
      );
      t.strictSame(
        watches.map(({ events }) => events.at(-1)?.key),
        Array(3).fill('/kubelab-verdict/first/register/last'),
      );
      const bounds = { lateToleranceMs: 5_000, earlyToleranceMs: 1_100, disturbedAtMs: [] };
      t.equal(checkHistory(driver.recorder, bounds).finding, undefined);

      simulation.crash(memberName);
      t.strictSame(await startDriver('/kubelab-verdict/second/').finish(1_000), {
        property: 'liveness',
        message: 'no write was acknowledged within 1 s',
      });
    });
  },
);
