import { components, shapeOf } from '@kubelab/supervisor/cluster';
import { connectFailure } from '@kubelab/supervisor/control';
import { UsageError } from '@kubelab/terminal';
import { dialWire, noBytes, WireError } from '@kubelab/wire';
import type { CommandHost } from '../host/command-host.js';
import { clusterOf, isRunning } from './running-cluster.js';

const answerDeadlineMs = 60_000;

/** history-0 is down, or does not answer. Commands that can do without it catch this. */
export class NoHistoryError extends UsageError {}

export interface HistoryClient {
  /**
   * Calls `history.METHOD` (packages/history). Throws UsageError with the message of history-0; its cause is
   * the WireError.
   */
  ask<Answer>(method: string, request?: object, deadlineMs?: number): Promise<Answer>;
}

/** Connects to history-0 for the time of `work`. Throws NoHistoryError that says how to start it. */
export async function withHistory<T>(
  host: CommandHost,
  dataDirectory: string,
  work: (history: HistoryClient) => Promise<T>,
): Promise<T> {
  const known = await clusterOf(host, dataDirectory);
  const { cluster, tls } = known;
  const spec = components(cluster).find(({ kind }) => kind === 'history');
  if (cluster.byHand && (spec === undefined || (await connectFailure(host.world, spec.listen, tls))))
    throw new NoHistoryError("history-0 is not running; start it with 'kubelab by-hand start history-0'");
  if (spec === undefined)
    throw new NoHistoryError(
      shapeOf(cluster).withoutHistory === true
        ? "this cluster's Compose file has no history-0; regenerate it with 'kubelab compose-file'"
        : "this cluster has no history-0; add it with 'kubelab add history'",
    );
  const unavailable = async () =>
    new NoHistoryError(
      (await isRunning(host.world, known))
        ? `${spec.name} is not responding; check 'kubelab status', or start it with 'kubelab start ${spec.name}'`
        : "no cluster is running here; start one with 'npm start'",
    );
  if ((await connectFailure(host.world, spec.listen, tls)) !== undefined) throw await unavailable();
  const client = dialWire(host.wireContext('kubelab'), { addresses: [spec.listen], tls, to: spec.name });
  const ask = async <Answer>(
    method: string,
    request: object = {},
    deadlineMs = answerDeadlineMs,
  ): Promise<Answer> => {
    try {
      // The round trip through JSON drops undefined fields.
      const message = { head: JSON.parse(JSON.stringify(request)), payload: noBytes };
      const { payload } = await client.request(`history.${method}`, message, { deadlineMs });
      return JSON.parse(new TextDecoder().decode(payload));
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      const failure = client.connected ? new UsageError(error.message) : await unavailable();
      throw Object.assign(failure, { cause: error });
    }
  };
  return work({ ask }).finally(() => client.close());
}
