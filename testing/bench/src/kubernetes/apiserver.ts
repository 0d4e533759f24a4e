import { apiRows } from '../api/rows.js';
import { measureMemory, type Suite } from './measurement.js';

/**
 * Matches the benchmark cases that this suite skips, because they take a minute on Kubernetes. `npm run bench
 * -- api` measures them.
 */
const skippedCasePattern = /kubectl|as yaml/;

/** The apiserver part of the comparison with Kubernetes: start time, request rates and memory. */
export const apiserverSuite: Suite = async function* (cluster, seconds) {
  const { readyMs } = await cluster.start();
  yield { name: 'apiserver: start to ready', value: readyMs / 1000, unit: ' s' };
  for (const { name, measure } of apiRows.filter((row) => !skippedCasePattern.test(row.name))) {
    const cpuBeforeMs = cluster.totalCpuMs();
    const { perSecond, count } = await measure(cluster, seconds);
    const cpuMsPerRequest = (cluster.totalCpuMs() - cpuBeforeMs) / count;
    yield { name, value: perSecond, unit: '/s' };
    if (name.includes('webhook'))
      yield { name: 'CPU time per create with a webhook', value: cpuMsPerRequest, unit: ' ms' };
    // The first process is etcd, whose memory is not counted.
    if (name.startsWith('create 10,000'))
      yield measureMemory('apiserver: memory with 10,000 pods', cluster.pids.slice(1));
  }
};
