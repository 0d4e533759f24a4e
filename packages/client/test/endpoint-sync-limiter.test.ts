import { createSimulation, type World } from '@kubelab/world';
import t from 'tap';
import { EndpointSyncLimiter } from '../src/endpoint-sync-limiter.js';

/**
 * Simulates endpoint changes at the given times, and returns the resulting syncs. "3 at 1.0" means that the
 * first three changes are in effect after 1.0 seconds. The setting `isStrict` turns on kube-proxy's minimum
 * sync period of one second.
 */
async function simulateSyncs(
  settings: Partial<World>,
  changeTimesMs: readonly number[],
  stopAtMs = 9_000,
): Promise<string[]> {
  const simulation = createSimulation({ seed: 1 });
  const world = { ...simulation.world('proxy'), ...settings };
  const startedAtMs = world.clock.monotonicMs();
  const syncs: string[] = [];
  let changeCount = 0;
  const limiter = EndpointSyncLimiter.createIfNeeded(world, () => {
    const capturedCount = changeCount;
    return () =>
      syncs.push(`${capturedCount} at ${((world.clock.monotonicMs() - startedAtMs) / 1000).toFixed(1)}`);
  });
  const changeEndpoints = () => {
    changeCount += 1;
    limiter?.requestSync();
  };
  for (const atMs of changeTimesMs) world.timers.setTimeout(changeEndpoints, atMs);
  world.timers.setTimeout(() => limiter?.stop(), stopAtMs);
  await simulation.run({ untilMs: 10_000 });
  return syncs;
}

t.test('the first change applies immediately, and later ones after the minimum sync period', async (t) => {
  t.strictSame(await simulateSyncs({ isStrict: true }, [0, 5, 900, 1_100, 5_000]), [
    '1 at 0.0',
    '3 at 1.0',
    '4 at 2.0',
    '5 at 5.0',
  ]);
});

t.test('the endpoint delay applies to every change', async (t) => {
  t.strictSame(await simulateSyncs({ isStrict: true, endpointDelayMs: 3_000 }, [0, 500]), [
    '1 at 3.0',
    '2 at 4.0',
  ]);
  t.strictSame(await simulateSyncs({ endpointDelayMs: 3_000 }, [0, 500]), ['1 at 3.0', '2 at 3.5']);
  t.strictSame(
    await simulateSyncs({ endpointDelayMs: 3_000 }, [0, 2_000], 1_000),
    [],
    'stop() cancels syncs',
  );
});
