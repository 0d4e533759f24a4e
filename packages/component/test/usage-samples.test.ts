import type { UsageSample } from '@kubelab/history/usage';
import { createTelemetry } from '@kubelab/telemetry';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { sampleUsage } from '../src/usage-samples.js';

t.test('sampleUsage records request rates and latencies in the journal every ten seconds', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('apiserver-0');
  const destination = { write: () => undefined };
  const identity = { component: 'apiserver', instance: 'apiserver-0' };
  const telemetry = createTelemetry({ ...identity, world, destination, keepsJournal: true });
  const { metrics, journal } = telemetry;
  const requestCounter = metrics.counter('apiserver_request_total', '', ['code']);
  const durationHistogram = metrics.histogram('apiserver_request_duration_seconds', '', ['verb'], [0.1, 1]);
  const depthGauge = metrics.gauge('workqueue_depth', '', ['name']);
  metrics.onCollect((isScrape) => depthGauge.set({ name: 'a' }, isScrape ? 0 : 7));
  const advanceTime = (ms: number) => simulation.run({ untilMs: simulation.nowMs + ms });
  // Samples are taken at multiples of ten seconds, so the test starts at such a time.
  await advanceTime(10_000 - (world.clock.nowMs() % 10_000));
  // Requests from before the sampler starts must not count.
  requestCounter.add({ code: '200' }, 1_000);
  const sampler = sampleUsage(world, telemetry);
  for (const code of ['200', '404', '429', '503']) requestCounter.add({ code }, 5);
  for (let count = 0; count < 98; count += 1) durationHistogram.observe({ verb: 'GET' }, 0.05);
  for (const verb of ['GET', 'PUT']) durationHistogram.observe({ verb }, 0.55);
  await advanceTime(25_000);
  sampler.cancel();
  const samples = (journal.read('usage', 0, 1e6)?.lines ?? []).map((line): UsageSample => JSON.parse(line));
  // `figures` names the metrics. Their values begin in the fourth column of a row.
  const values = samples.map(({ figures, rows: [row = []] }) =>
    Object.fromEntries(figures.map((name, index) => [name, row[index + 3]])),
  );
  // `requests` and `errors` are rates per second. `request` is the mean latency in seconds.
  t.strictSame(values, [
    { requests: 2, errors: 1, request: 0.06, requestP99: 0.55, queued: 7 },
    { requests: 0, errors: 0, queued: 7 },
  ]);
  t.strictSame(
    samples.map(({ scope, timeMs, rows }) => [scope, timeMs % 10_000, rows[0]?.[0]]),
    Array(2).fill(['components', 0, 'apiserver-0']),
  );
});
