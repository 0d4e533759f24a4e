import type { Node } from '@kubelab/api';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { EvictionRateLimiter } from '../src/controllers/nodes/eviction-rates.js';

const nodeInZone = (zone: string): Node => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name: zone, labels: { 'topology.kubernetes.io/zone': zone } },
  status: { conditions: [{ type: 'Ready', status: 'True' }] },
});

t.test('the rate limiter forgets a zone once the 10 s between its node evictions have passed', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('a');
  const rateLimiter = new EvictionRateLimiter(world);
  const tryEvictInZone = (zone: string) => rateLimiter.tryAcquire(nodeInZone(zone), [nodeInZone(zone)]);
  for (let index = 0; index < 100; index += 1) tryEvictInZone(`zone-${index}`);
  t.equal(tryEvictInZone('zone-0'), false);
  await Promise.all([world.timers.sleep(10_000), simulation.run({ untilMs: 11_000 })]);
  t.equal(tryEvictInZone('zone-0'), true);
  t.equal(rateLimiter.zoneCount, 1);
});
