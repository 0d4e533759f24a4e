// Tests how adding and removing components affects the incidents that the history service (history-0)
// reports.

import type { Incident, IncidentList } from '@kubelab/history/incidents';
import type { LogResponse } from '@kubelab/history/logs';
import type { HistoryStatus } from '@kubelab/history/status';
import { failureCauseOf } from '@kubelab/telemetry';
import { LiveValue } from '@kubelab/wire';
import t from 'tap';
import { createRunner, createSimulatedHistory } from './simulated-history.js';

const addressesOf = (...names: string[]) =>
  Object.fromEntries(names.map((host) => [host, { host, port: 6_500 }]));

async function setUp() {
  const components = new LiveValue(addressesOf('supervisor', 'scheduler-0'));
  const { simulation, startSource, startHistory, queryHistory } = createSimulatedHistory([], { components });
  const run = createRunner(simulation);
  /** Advances simulated time by this many seconds. */
  const advanceSeconds = (seconds: number) => simulation.run({ untilMs: simulation.nowMs + seconds * 1_000 });
  const startScheduler = async (line: string) => {
    const { tracer, log } = await run(startSource('scheduler-0'));
    const subject = 'component/scheduler-0';
    tracer.recordStep({
      kind: 'component.started',
      subject,
      text: 'starts',
      causes: [failureCauseOf('scheduler-0')],
    });
    tracer.recordStep({ kind: 'component.ready', subject, text: 'is ready' });
    log.info({}, line);
  };
  const supervisor = await run(startSource('supervisor'));
  await startScheduler('first');
  const history = await run(startHistory());
  await advanceSeconds(2);
  return {
    components,
    advanceSeconds,
    startScheduler,
    queryHistory: <T>(method: string, head?: object) => run(queryHistory<T>(method, head)),
    announceRemoval: () =>
      supervisor.tracer.recordStep({
        kind: 'command.given',
        subject: 'command/remove',
        text: 'removes',
        targets: ['scheduler-0'],
      }),
    crashScheduler: () => simulation.crash('scheduler-0'),
    stopHistory: () => run(history.running.stop()),
    startHistory: () => run(startHistory()),
    listIncidents: async () => {
      const { incidents } = await run(queryHistory<IncidentList>('incidents'));
      return incidents.map(({ title, state }) => `${title}: ${state}`);
    },
  };
}

await t.test("a removal leaves no open incident, and the component's name can be reused", async (t) => {
  const fixture = await setUp();
  const { components, advanceSeconds, queryHistory, listIncidents } = fixture;
  fixture.announceRemoval();
  await advanceSeconds(0.1);
  fixture.crashScheduler();
  await advanceSeconds(1);
  components.set(addressesOf('supervisor'));
  await advanceSeconds(5);
  t.strictSame(await listIncidents(), ['scheduler-0 was removed: resolved']);
  t.strictSame((await queryHistory<HistoryStatus>('status')).unreached, []);
  const readLogMessages = async () =>
    (await queryHistory<LogResponse>('logs', { component: 'scheduler-0' })).lines.map(
      ({ text }) => JSON.parse(text).msg,
    );
  t.ok((await readLogMessages()).includes('first'));

  components.set(addressesOf('supervisor', 'scheduler-0'));
  await advanceSeconds(70);
  await fixture.startScheduler('second');
  await advanceSeconds(10);
  t.strictSame(
    (await readLogMessages()).filter((line) => line === 'first' || line === 'second'),
    ['first', 'second'],
  );
  fixture.crashScheduler();
  await advanceSeconds(5);
  t.strictSame(await listIncidents(), [
    'scheduler-0 was removed: resolved',
    'scheduler-0 went down: ongoing',
  ]);
  const { steps } = await queryHistory<Incident>('incident', { id: 1 });
  t.strictSame(
    steps.map(({ kind }) => kind),
    ['command.given', 'component.ended', 'component.removed'],
  );
});

await t.test('the incident of a failed component ends when it leaves the cluster', async (t) => {
  const { components, advanceSeconds, listIncidents, crashScheduler } = await setUp();
  crashScheduler();
  await advanceSeconds(120);
  t.strictSame(await listIncidents(), ['scheduler-0 went down: ongoing']);
  components.set(addressesOf('supervisor'));
  await advanceSeconds(5);
  t.strictSame(await listIncidents(), ['scheduler-0 went down: resolved']);
});

await t.test("a failed component's incident ends if it is removed while history-0 is down", async (t) => {
  const { components, advanceSeconds, listIncidents, crashScheduler, stopHistory, startHistory } =
    await setUp();
  crashScheduler();
  await advanceSeconds(120);
  await stopHistory();
  components.set(addressesOf('supervisor'));
  await startHistory();
  await advanceSeconds(5);
  // This fixture's history-0 does not report its own readiness, which would resolve its incident.
  t.strictSame(await listIncidents(), ['scheduler-0 went down: resolved', 'history-0 stopped: recovered']);
});

for (const isHistoryRunning of [true, false])
  await t.test(
    `an instance that is added ${isHistoryRunning ? 'later' : 'while history-0 is down'} does not count as running earlier`,
    async (t) => {
      const { components, advanceSeconds, queryHistory, crashScheduler, stopHistory, startHistory } =
        await setUp();
      crashScheduler();
      await advanceSeconds(30);
      if (!isHistoryRunning) await stopHistory();
      components.set(addressesOf('supervisor', 'scheduler-0', 'scheduler-1'));
      if (!isHistoryRunning) await startHistory();
      await advanceSeconds(10);
      t.match(await queryHistory('incident', { id: 1 }), {
        open: ['scheduler-0 is down', 'no scheduler is running'],
      });
    },
  );
