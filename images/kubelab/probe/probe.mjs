// The built-in client of failover tests (docs/tasks/failover-applications.md). It starts operations at a
// fixed rate, whether or not earlier ones have finished, and never retries.
import { setMaxListeners } from 'node:events';
import { directOperation } from './direct.mjs';
import { entryPointsOperation } from './entry-points.mjs';

/** @type {import('./contract.mjs').Settings} */
const settings = JSON.parse(process.argv[2]);
const operations =
  'direct' in settings
    ? settings.direct.map((item) => directOperation(item, settings.timeoutMs))
    : [entryPointsOperation([settings, ...(settings.also ?? [])], process.argv[3] === '--list-failures')];

const pending = new Set();
const timer = setInterval(() => {
  for (const operation of operations) {
    const signal = AbortSignal.timeout(settings.timeoutMs);
    // Each connection adds a listener, and Node.js would print a warning at the eleventh.
    setMaxListeners(Infinity, signal);
    const result = operation(signal).then(() => pending.delete(result));
    pending.add(result);
  }
}, 1000 / settings.rate);
process.on('SIGTERM', async () => {
  clearInterval(timer);
  await Promise.all(pending);
  process.stdout.write('', () => process.exit(0));
});
