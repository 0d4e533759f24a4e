import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { parseThresholds } from '../src/node/eviction.js';
import { measurePressure } from '../src/node/pressure.js';

t.test('memory and PID pressure conditions have the same reasons as in Kubernetes', async (t) => {
  const conditions = await measurePressure(createRealWorld({ host: 'test' }), {
    dataDirectory: t.testdir(),
    usage: { availableMemoryBytes: 1, processes: 100, processesMax: 100 },
    thresholds: parseThresholds('memory.available<1Mi'),
  });
  t.strictSame(
    conditions.map(({ status, reason }) => `${status} ${reason}`),
    ['True KubeletHasInsufficientMemory', 'False KubeletHasNoDiskPressure', 'True KubeletHasInsufficientPID'],
  );
});
