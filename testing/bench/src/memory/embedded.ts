import { setTimeout as sleep } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { HttpClient } from '../api/http-client.js';
import { describeMachine } from '../machine.js';
import { churnCrds, churnTitle } from './churn.js';

/**
 * How long measuring continues after the last deletion, so that old revisions are compacted. An embedded
 * cluster keeps them for up to two compaction intervals of 5 minutes.
 */
const cooldownMinutes = 11;
const settleMs = 5_000;

interface Row {
  /** The label of the sample, such as "round 3". */
  readonly when: string;
  /** Heap and buffers after a garbage collection. */
  readonly heldBytes: number;
  readonly residentBytes: number;
}

/** Measures the memory of this process while large CRDs are created and deleted in its embedded cluster. */
export async function benchEmbeddedMemory({ root, json }: { root: string; json: boolean }): Promise<void> {
  setFlagsFromString('--expose-gc');
  const collectGarbage: () => void = runInNewContext('gc');
  const rows: Row[] = [];
  const recordMemory = (when: string) => {
    collectGarbage();
    collectGarbage();
    const { heapUsed, external, rss } = process.memoryUsage();
    rows.push({ when, heldBytes: heapUsed + external, residentBytes: rss });
  };
  const { startCluster } = await import('kubelab');
  const cluster = await startCluster();
  const [user] = cluster.kubeconfig.object.users;
  const decodeBase64 = (data: string | undefined) => Buffer.from(data ?? '', 'base64');
  const tls = { ca: cluster.caPem, cert: decodeBase64(user?.certData), key: decodeBase64(user?.keyData) };
  const client = new HttpClient(Number(new URL(cluster.url).port), tls);
  const call = (method: string, path: string, body?: object) =>
    client.call(method, path, 'content-type: application/json\r\n', body ? JSON.stringify(body) : '');
  try {
    await sleep(settleMs);
    recordMemory('start');
    await churnCrds({ call }, recordMemory);
    for (let minute = 1; minute <= cooldownMinutes; minute += 1) {
      await sleep(60_000);
      recordMemory(`${minute} min later`);
    }
  } finally {
    client.close();
    await cluster.stop();
  }
  const machineInfo = describeMachine(root);
  process.stdout.write(
    json ? `${JSON.stringify({ name: 'embedded', ...machineInfo, rows })}\n` : formatTable(rows, machineInfo),
  );
}

function formatTable(
  rows: readonly Row[],
  machineInfo: { readonly machine: string; readonly commit: string },
): string {
  const formatMiB = (bytes: number) => (bytes / 2 ** 20).toFixed(0).padStart(10);
  const lines = rows.map(
    ({ when, heldBytes, residentBytes }) => when.padEnd(14) + formatMiB(heldBytes) + formatMiB(residentBytes),
  );
  const headerRow = `${'MiB'.padEnd(14)}${'held'.padStart(10)}${'resident'.padStart(10)}`;
  return `${[`embedded cluster: ${churnTitle}`, headerRow, ...lines].join('\n')}\n${machineInfo.machine}, commit ${machineInfo.commit}\n`;
}
