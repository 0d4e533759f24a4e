import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { Pacer } from '../src/probe/pacer.js';

t.test('batches follow the seconds of the clock, also after an interruption', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const { timers, clock } = simulation.world('chaos-0');
  let offsetMs = 50_730 - clock.monotonicMs();
  const batches: number[][] = [];
  const pacer = new Pacer({
    timers,
    nowMs: () => Math.round(clock.monotonicMs() + offsetMs),
    rate: 10,
    send: () => Promise.resolve({}),
    onSuccess: () => undefined,
    onBatch: ({ fromMs, toMs, results }) => batches.push([fromMs, toMs, results.length]),
  });
  await simulation.run({ untilMs: 1_550 });
  offsetMs += 5_200;
  await simulation.run({ untilMs: 3_150 });
  pacer.stop();
  t.strictSame(batches, [
    [50_730, 51_000, 3],
    [51_000, 52_000, 10],
    [52_000, 52_230, 3],
    [57_530, 58_000, 5],
    [58_000, 59_000, 10],
  ]);
});
