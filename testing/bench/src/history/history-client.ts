import type { LogQuery, LogResponse } from '@kubelab/history/logs';
import { dialWire, noBytes, type WireClient } from '@kubelab/wire';
import type { BenchCluster } from '../workloads/bench-cluster.js';

const responseDeadlineMs = 300_000;

/**
 * The benchmarks' client for querying pod logs from the history service (history-0), with admin credentials.
 */
export class HistoryClient {
  readonly #client: WireClient;

  private constructor(client: WireClient) {
    this.#client = client;
  }

  static async withClient<T>(
    cluster: BenchCluster,
    work: (history: HistoryClient) => Promise<T>,
  ): Promise<T> {
    const { context, tls } = await cluster.loadWireCredentials('admin');
    const { address } = await cluster.component('history-0');
    const client = dialWire(context, { addresses: [address], tls, to: 'history-0' });
    return work(new HistoryClient(client)).finally(() => client.close());
  }

  async queryLogs(query: LogQuery): Promise<LogResponse> {
    const request = { head: query, payload: noBytes };
    const { payload } = await this.#client.request('history.logs', request, {
      deadlineMs: responseDeadlineMs,
    });
    return JSON.parse(new TextDecoder().decode(payload));
  }
}
