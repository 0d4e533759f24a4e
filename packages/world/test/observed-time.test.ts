import t from 'tap';
import { createSimulation, ObservedTime, type Simulation, setObservedTimeout } from '../src/index.js';

/** Advances virtual time. It schedules an empty event, because a simulation without events stops. */
const advanceTime = (simulation: Simulation, ms: number) => {
  simulation.schedule(ms, () => undefined);
  return simulation.run({ untilMs: simulation.nowMs + ms });
};

t.test('ObservedTime counts a long stall of its process as a single check interval', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const { clock } = simulation.world('observer');
  const observedTime = new ObservedTime(clock, 1_000);
  const advanceAndSample = async (ms: number) => {
    await advanceTime(simulation, ms);
    return Math.round(observedTime.sample());
  };
  t.equal(await advanceAndSample(300), 300);
  t.equal(await advanceAndSample(700), 1_000);
  t.equal(await advanceAndSample(90_000), 2_000, 'a stall of 90 s adds only 1 s');
  t.equal(await advanceAndSample(1_000), 3_000);
});

t.test('setObservedTimeout does not count the time during which its process was paused', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('observer');
  let expiredAfterMs = 0;
  const startTimeout = () => {
    const startedAtMs = simulation.nowMs;
    expiredAfterMs = 0;
    return setObservedTimeout(world, 1_000, () => {
      expiredAfterMs = Math.round(simulation.nowMs - startedAtMs);
    });
  };
  startTimeout();
  await advanceTime(simulation, 2_000);
  t.ok(expiredAfterMs >= 1_000 && expiredAfterMs < 1_020, `on time: after ${expiredAfterMs} ms`);

  startTimeout();
  await advanceTime(simulation, 250);
  simulation.pause('observer');
  await advanceTime(simulation, 5_000);
  simulation.resume('observer');
  await advanceTime(simulation, 500);
  t.equal(expiredAfterMs, 0, 'no timeout right after the observer resumes');
  await advanceTime(simulation, 1_000);
  t.ok(expiredAfterMs > 5_500, `after ${expiredAfterMs} ms`);

  startTimeout().cancel();
  await advanceTime(simulation, 5_000);
  t.equal(expiredAfterMs, 0, 'a canceled timeout does not fire');
});
