import t from 'tap';
import { createSimulation, ObservedTime, observedTimeout, type Simulation } from '../src/index.js';

/** Advances virtual time. It schedules an empty event, because a simulation without events stops. */
const pass = (simulation: Simulation, ms: number) => {
  simulation.schedule(ms, () => undefined);
  return simulation.run({ untilMs: simulation.nowMs + ms });
};

t.test('a stall of the observer counts as one interval', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const { clock } = simulation.world('observer');
  const time = new ObservedTime(clock, 1_000);
  const after = async (ms: number) => {
    await pass(simulation, ms);
    return Math.round(time.look());
  };
  t.equal(await after(300), 300);
  t.equal(await after(700), 1_000);
  t.equal(await after(90_000), 2_000, 'the observer stalled');
  t.equal(await after(1_000), 3_000);
});

t.test('a timeout is extended if the observer itself was late', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('observer');
  let expiredMs = 0;
  const begin = () => {
    const fromMs = simulation.nowMs;
    expiredMs = 0;
    return observedTimeout(world, 1_000, () => {
      expiredMs = Math.round(simulation.nowMs - fromMs);
    });
  };
  begin();
  await pass(simulation, 2_000);
  t.ok(expiredMs >= 1_000 && expiredMs < 1_020, `on time: after ${expiredMs} ms`);

  begin();
  await pass(simulation, 250);
  simulation.pause('observer');
  await pass(simulation, 5_000);
  simulation.resume('observer');
  await pass(simulation, 500);
  t.equal(expiredMs, 0, 'no timeout right after the observer resumes');
  await pass(simulation, 1_000);
  t.ok(expiredMs > 5_500, `after ${expiredMs} ms`);

  begin().cancel();
  await pass(simulation, 5_000);
  t.equal(expiredMs, 0, 'canceled');
});
