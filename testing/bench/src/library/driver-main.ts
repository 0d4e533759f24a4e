// Starts clusters in one process and prints LibraryMetrics as JSON. Usage: `driver-main.js cold|all`.
import { request } from 'node:https';
import type { Cluster } from 'kubelab';
import type { LibraryMetrics } from './metrics.js';

const warmRounds = 10;
const concurrentClusters = 10;
const idleMs = 5_000;

const importStartedAtMs = performance.now();
const { startCluster } = await import('kubelab');
const importMs = performance.now() - importStartedAtMs;

/** Sends one request on a new connection, like a client that has just received the kubeconfig. */
function awaitResponse(cluster: Cluster): Promise<void> {
  const [user] = cluster.kubeconfig.object.users;
  const decodeBase64 = (data: string | undefined) => Buffer.from(data ?? '', 'base64');
  return new Promise((resolve, reject) => {
    request(
      `${cluster.url}/api/v1/namespaces/default`,
      {
        ca: cluster.caPem,
        cert: decodeBase64(user?.certData),
        key: decodeBase64(user?.keyData),
        agent: false,
      },
      (response) => {
        response.resume();
        if (response.statusCode !== 200) reject(new Error(`answered ${response.statusCode}`));
        else response.on('end', resolve);
      },
    )
      .on('error', reject)
      .end();
  });
}

async function timeToFirstResponse(): Promise<{ readonly cluster: Cluster; readonly ms: number }> {
  const startedAtMs = performance.now();
  const cluster = await startCluster();
  await awaitResponse(cluster);
  return { cluster, ms: performance.now() - startedAtMs };
}

async function measureWarmStarts() {
  const warmMs: number[] = [];
  const stopMs: number[] = [];
  for (let round = 0; round < warmRounds; round += 1) {
    const { cluster, ms } = await timeToFirstResponse();
    warmMs.push(ms);
    const stopStartedAtMs = performance.now();
    await cluster.stop();
    stopMs.push(performance.now() - stopStartedAtMs);
  }
  return { warmMs, stopMs };
}

/**
 * Returns the size of the heap and buffers after a garbage collection. Resident memory would be misleading,
 * because new clusters reuse memory that earlier ones have freed.
 */
function measureRetainedBytes(): number {
  globalThis.gc?.();
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

async function measureConcurrentStarts() {
  const bytesBefore = measureRetainedBytes();
  const startedAtMs = performance.now();
  const startedClusters = await Promise.all(
    Array.from({ length: concurrentClusters }, () => timeToFirstResponse()),
  );
  // This is the time until all concurrently started clusters have responded.
  const sideBySideMs = performance.now() - startedAtMs;
  const memoryBytes = (measureRetainedBytes() - bytesBefore) / concurrentClusters;
  const cpuBefore = process.cpuUsage();
  await new Promise((resolve) => setTimeout(resolve, idleMs));
  const { user, system } = process.cpuUsage(cpuBefore);
  // This is the fraction of one CPU per cluster. The return statement converts it to percent.
  const idleCpuPercent = (user + system) / 1_000 / idleMs / concurrentClusters;
  await Promise.all(startedClusters.map(({ cluster }) => cluster.stop()));
  return { sideBySideMs, memoryBytes, idleCpuPercent: idleCpuPercent * 100 };
}

const { cluster, ms: coldMs } = await timeToFirstResponse();
await cluster.stop();
const warmMetrics =
  process.argv[2] === 'all'
    ? { ...(await measureWarmStarts()), ...(await measureConcurrentStarts()) }
    : { warmMs: [], stopMs: [], sideBySideMs: 0, memoryBytes: 0, idleCpuPercent: 0 };
const metrics: LibraryMetrics = { importMs, coldMs, ...warmMetrics };
process.stdout.write(JSON.stringify(metrics));
