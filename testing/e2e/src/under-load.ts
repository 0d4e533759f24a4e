import type { TestCluster } from './cluster.js';
import { echoUrl, waitTimeoutMs } from './echo.js';
import { listNames, measureOutageMs, startHttpLoad, startWriteLoad } from './load.js';
import { until } from './run.js';

/**
 * Calls `injectFault` while clients create ConfigMaps and send requests to the echo Service, waits until both
 * succeed again, and lists acknowledged writes that were lost. `injectFault` returns the time from which the
 * outage is measured.
 */
export async function measureFaultUnderLoad(
  cluster: TestCluster,
  namePrefix: string,
  injectFault: () => Promise<number>,
) {
  const kubectl = cluster.kubectl();
  const createConfigMap = async (name: string) => {
    const manifest = JSON.stringify({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name },
      data: { name },
    });
    const { code, stderr } = await kubectl.result(['create', '-f', '-'], manifest);
    // If the response to a write was lost, the object may exist already when kubectl tries again.
    if (code !== 0 && !stderr.includes('AlreadyExists')) throw new Error(stderr);
  };
  const writes = startWriteLoad(createConfigMap, namePrefix);
  const requests = startHttpLoad(echoUrl);
  const untilServedAgain = () => {
    const sinceMs = performance.now();
    const areServed = async () =>
      [writes, requests].every((load) => measureOutageMs(load, sinceMs) < waitTimeoutMs);
    return until('both clients are served', areServed, { timeoutMs: waitTimeoutMs });
  };
  await untilServedAgain();
  const faultAtMs = await injectFault();
  await until('writes succeed again', async () => measureOutageMs(writes, faultAtMs) < waitTimeoutMs, {
    timeoutMs: waitTimeoutMs,
  });
  await until('requests succeed again', async () => measureOutageMs(requests, faultAtMs) < waitTimeoutMs, {
    timeoutMs: waitTimeoutMs,
  });
  await untilServedAgain();
  await Promise.all([writes.stop(), requests.stop()]);
  const storedNames = await until('the ConfigMaps can be listed', () => listNames(kubectl, 'configmaps'), {
    timeoutMs: waitTimeoutMs,
  });
  // For a successful write, `what` is the ConfigMap's name.
  const lostWrites = writes.attempts
    .filter((attempt) => attempt.ok && !storedNames.has(attempt.what))
    .map((attempt) => attempt.what);
  return {
    writeOutageMs: measureOutageMs(writes, faultAtMs),
    requestOutageMs: measureOutageMs(requests, faultAtMs),
    lostWrites,
  };
}

/** Kills a component, and returns a time by which it was certainly dead. */
export async function killComponent(cluster: TestCluster, name: string): Promise<number> {
  await cluster.kubelab('kill', name, '--no-wait');
  // Start the measurement only now: requests during the command may have
  // succeeded before the process was dead.
  return performance.now();
}
