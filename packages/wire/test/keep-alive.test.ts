import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { KeepAlive } from '../src/keep-alive.js';
import { limits } from '../src/limits.js';

t.test('clients that start at different times align their pings, and never ping late', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('a');
  const pingTimesByClient: number[][] = [0, 130, 777].map((startDelayMs) => {
    const pingTimes: number[] = [];
    const keepAlive: KeepAlive = new KeepAlive(world, {
      pingAfterMs: () => limits.pingAfterMs,
      sendPing: () => {
        pingTimes.push(world.clock.nowMs());
        world.timers.setTimeout(() => keepAlive.recordActivity(), 3);
      },
      onTimeout: () => t.fail('the connection must not time out, because every ping gets a response'),
    });
    world.timers.setTimeout(() => keepAlive.start(), startDelayMs);
    return pingTimes;
  });
  await simulation.run({ untilMs: simulation.nowMs + 20_000 });
  const gridOffsets = pingTimesByClient.map((times) => new Set(times.map((ms) => ms % 250)));
  t.strictSame(
    new Set(gridOffsets.flatMap((offsets) => [...offsets])).size,
    1,
    'all pings fall on the same 250 ms grid',
  );
  for (const times of pingTimesByClient) {
    const gapsMs = times.slice(1).map((ms, at) => ms - (times[at] ?? 0));
    t.ok(
      gapsMs.length > 10 &&
        gapsMs.every((gap) => gap <= limits.pingAfterMs && gap > limits.pingAfterMs - 260),
      `${gapsMs}`,
    );
  }
});
