import { copyFileSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestCluster, until } from '@kubelab/e2e';

const reportTimeoutMs = 10_000;
const snapshotTimeoutMs = 300_000;

/**
 * Reads the heaps of a cluster's processes, through a directory that it shares with heap-probe-main.ts. Each
 * process writes its memory usage to `PID.json`, and replaces `PID.request` with `PID.heapsnapshot`. Scraping
 * /metrics instead would add connections and an event loop monitor to the measured processes.
 */
export class HeapProbe {
  readonly #directory = mkdtempSync(join(tmpdir(), 'kubelab-heap-'));

  /** Starts the cluster with the probe in each process. */
  async startCluster(cluster: TestCluster): Promise<void> {
    const probeUrl = new URL('./heap-probe-main.js', import.meta.url);
    probeUrl.searchParams.set('directory', this.#directory);
    const originalFlags = process.env.KUBELAB_BENCH_NODE_FLAGS ?? '';
    process.env.KUBELAB_BENCH_NODE_FLAGS = `${originalFlags} --import=${probeUrl}`;
    try {
      await cluster.up();
    } finally {
      process.env.KUBELAB_BENCH_NODE_FLAGS = originalFlags;
    }
  }

  /**
   * Returns the process's last reported memory usage, which is up to two seconds old. Waits for the first
   * report of a new process.
   */
  readUsage(pid: number): Promise<NodeJS.MemoryUsage> {
    const readReport = async () => JSON.parse(readFileSync(`${this.#directory}/${pid}.json`, 'utf8'));
    return until(`process ${pid} has reported its heap`, readReport, { timeoutMs: reportTimeoutMs });
  }

  async writeSnapshot(pid: number, destination: string): Promise<void> {
    const pathPrefix = `${this.#directory}/${pid}`;
    writeFileSync(`${pathPrefix}.request`, '');
    const isWritten = async () => !existsSync(`${pathPrefix}.request`);
    await until(`process ${pid} has written a heap snapshot`, isWritten, { timeoutMs: snapshotTimeoutMs });
    copyFileSync(`${pathPrefix}.heapsnapshot`, destination);
    rmSync(`${pathPrefix}.heapsnapshot`);
  }

  /** Deletes the shared directory. Call this after the cluster has stopped. */
  remove(): void {
    rmSync(this.#directory, { recursive: true, force: true });
  }
}
