// Tests which incidents the history service reports after it was down itself.

import type { Availability } from '@kubelab/history/availability';
import type { Incident, IncidentList } from '@kubelab/history/incidents';
import { failureCauseOf } from '@kubelab/telemetry';
import t from 'tap';
import { createRunner, createSimulatedHistory } from './simulated-history.js';

const componentNames = ['dns-0', 'dns-1', 'scheduler-0', 'endpoint-0'];

async function setUp({ recordsLifecycle = false } = {}) {
  // `container` is the ID of the Docker Compose container in which history-0 runs.
  const compose = { container: 'first' };
  const { simulation, startSource, startHistory, queryHistory } = createSimulatedHistory(componentNames, {
    compose,
  });
  const run = createRunner(simulation);
  /** Advances simulated time by this many seconds. */
  const advanceSeconds = (seconds: number) => run(simulation.world('reader').timers.sleep(seconds * 1_000));
  const startComponent = async (name: string) => {
    const { tracer } = await run(startSource(name));
    const step = { subject: `component/${name}`, text: 'starts' } as const;
    tracer.recordStep({ kind: 'component.started', ...step, causes: [failureCauseOf(name)] });
    tracer.recordStep({ kind: 'component.ready', ...step });
  };
  for (const name of componentNames) await startComponent(name);
  const history = await run(startHistory({ recordsLifecycle }));
  await advanceSeconds(40);
  const fromMs = simulation.startMs + simulation.nowMs;
  const restartAndListIncidents = async () => {
    await run(startHistory({ recordsLifecycle }));
    await advanceSeconds(5);
    return (await run(queryHistory<IncidentList>('incidents'))).incidents;
  };
  return {
    simulation,
    compose,
    run,
    advanceSeconds,
    startComponent,
    history,
    fromMs,
    restartAndListIncidents,
    queryHistory,
  };
}

await t.test('history-0 determines when it went down, and what else stopped meanwhile', async (t) => {
  const { simulation, advanceSeconds, startComponent, fromMs, restartAndListIncidents } = await setUp();
  simulation.crash('history-0', { keepsUnsyncedWrites: true });
  await advanceSeconds(10);
  simulation.crash('dns-1');
  simulation.crash('scheduler-0');
  await advanceSeconds(10);
  await startComponent('scheduler-0');
  await advanceSeconds(10);
  const incidents = await restartAndListIncidents();
  t.strictSame(
    incidents.map(({ title }) => title),
    ['history-0 went down', 'scheduler-0 went down', 'dns-1 went down'],
  );
  t.ok(Math.abs((incidents[0]?.startMs ?? 0) - fromMs) <= 500);
});

for (const stopCause of ['a kill of everything', 'a restart of Docker', 'down'])
  await t.test(`${stopCause} is ${stopCause === 'down' ? 'no' : 'one'} incident`, async (t) => {
    const {
      simulation,
      compose,
      run,
      advanceSeconds,
      startComponent,
      history,
      restartAndListIncidents,
      queryHistory,
    } = await setUp();
    if (stopCause === 'a kill of everything') simulation.crash('history-0');
    else await run(history.running.stop());
    for (const name of componentNames) simulation.crash(name);
    // `kubelab down` removes the containers, so history-0 restarts with a new container ID.
    if (stopCause === 'down') compose.container = 'second';
    await advanceSeconds(30);
    for (const name of componentNames) await startComponent(name);
    const incidents = await restartAndListIncidents();
    t.strictSame(
      incidents.map(({ title }) => title),
      stopCause === 'down' ? [] : ['the whole cluster stopped unexpectedly'],
    );
    if (stopCause === 'a restart of Docker') {
      const { steps } = await run(queryHistory<Incident>('incident', { id: 1 }));
      t.match(
        steps[0]?.text,
        /is stopped .* or by 'docker compose stop'/,
        'a Docker restart cannot be distinguished from docker compose stop',
      );
    }
    const { api } = await run(queryHistory<Availability>('availability'));
    // Compare the durations of the write outages in seconds, rounded to a multiple of 2.
    t.strictSame(
      api.noWrites.map(({ fromMs, toMs = 0 }) => Math.round((toMs - fromMs) / 2_000) * 2),
      stopCause === 'down' ? [] : [30],
    );
  });

await t.test('the incident of a cluster stop stays open while a component is not back', async (t) => {
  const { simulation, advanceSeconds, startComponent, restartAndListIncidents } = await setUp({
    recordsLifecycle: true,
  });
  for (const name of ['history-0', ...componentNames]) simulation.crash(name, { keepsUnsyncedWrites: true });
  await advanceSeconds(20);
  for (const name of componentNames.filter((other) => other !== 'dns-1')) await startComponent(name);
  t.match(await restartAndListIncidents(), {
    length: 1,
    0: { title: 'the whole cluster stopped unexpectedly', down: ['dns-1'], remedies: [/start dns-1$/] },
  });
});

await t.test('a restarted history-0 reports a paused component within seconds', async (t) => {
  const { simulation, run, advanceSeconds, history, restartAndListIncidents, queryHistory } = await setUp();
  simulation.pause('endpoint-0');
  await run(history.running.stop());
  await restartAndListIncidents();
  await advanceSeconds(2);
  const { incidents } = await run(queryHistory<IncidentList>('incidents'));
  t.match(incidents, [{ title: 'endpoint-0 stopped responding', state: 'ongoing' }]);
});

await t.test('a graceful restart of history-0 in a running cluster is an incident', async (t) => {
  const { run, advanceSeconds, history, fromMs, restartAndListIncidents } = await setUp({
    recordsLifecycle: true,
  });
  await run(history.running.stop());
  await advanceSeconds(20);
  const incidents = await restartAndListIncidents();
  t.match(incidents, {
    length: 1,
    0: {
      title: 'history-0 stopped',
      state: 'resolved',
      effect: { caveats: [/Docker's events/, /Not fully observed/] },
    },
  });
  t.ok(Math.abs((incidents[0]?.startMs ?? 0) - fromMs) <= 500);
});

await t.test('the cluster has not stopped if one process survives, however late it reconnects', async (t) => {
  const { simulation, advanceSeconds, startComponent, restartAndListIncidents } = await setUp();
  const restarted = componentNames.slice(0, -1);
  for (const name of ['history-0', ...restarted]) simulation.crash(name, { keepsUnsyncedWrites: true });
  simulation.pause('endpoint-0');
  await advanceSeconds(10);
  for (const name of restarted) await startComponent(name);
  simulation.world('reader').timers.setTimeout(() => simulation.resume('endpoint-0'), 1_000);
  const titles = (await restartAndListIncidents()).map(({ title }) => title);
  t.strictSame(
    titles.filter((title) => title.endsWith('went down')).sort(),
    ['history-0', ...restarted].map((name) => `${name} went down`).sort(),
  );
});
