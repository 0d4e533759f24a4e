import { ApiError } from '@kubelab/api';
import { chaosMethods, type FaultRecord } from '@kubelab/chaos';
import type { EditList } from '@kubelab/history/changes';
import type { LogAnswer, LogLine } from '@kubelab/history/logs';
import type { SocketsAnswer } from '@kubelab/history/sockets';
import {
  type Evidence,
  type FailedConnection,
  gatherEvidence,
  noPast,
  type Past,
  type Reachability,
  type Traffic,
} from '@kubelab/history-service/diagnosis';
import { withApiClient } from '@kubelab/supervisor/api-client';
import { components, type KnownCluster } from '@kubelab/supervisor/cluster';
import { connectFailure } from '@kubelab/supervisor/control';
import { UsageError } from '@kubelab/terminal';
import { dialWire, noBytes, WireError } from '@kubelab/wire';
import { type HistoryClient, NoHistoryError, withHistory } from '../../cluster/history-client.js';
import { clusterOf } from '../../cluster/running-cluster.js';
import type { CommandHost } from '../../host/command-host.js';

const historyDeadlineMs = 15_000;
const chaosDeadlineMs = 5_000;
const logLinesMax = 20;

/** Adds the state of the cluster itself, which history-0 reports in incidents of their own. */
export interface LiveEvidence extends Evidence, Reachability {
  /** Only those that are active. */
  readonly faults: readonly FaultRecord[];
  /** Sentences about sources that could not be read. The list grows while evidence is fetched. */
  readonly gaps: readonly string[];
  readonly withoutHistory?: string | undefined;
}

/** Works without history-0 and chaos-0, with less evidence. Throws UsageError without an apiserver. */
export async function withEvidence<T>(
  host: CommandHost,
  dataDirectory: string,
  work: (evidence: LiveEvidence) => Promise<T>,
): Promise<T> {
  const known = await clusterOf(host, dataDirectory);
  const run = async (history: HistoryClient | undefined, withoutHistory?: string) => {
    const gaps: string[] = [];
    const optional: Optional = (method, request) =>
      history?.ask<never>(method, request, historyDeadlineMs).catch((error: unknown) => {
        if (!(error instanceof UsageError)) throw error;
        gaps.push(`Some evidence (${method}) cannot be read: ${error.message}`);
        return undefined;
      });
    const reachability = (await optional<Reachability>('reachability', {})) ?? { components: [] };
    const faults = await activeFaults(host, known, reachability);
    if (faults === undefined) gaps.push('Active faults are unknown, because chaos-0 is not responding');
    return withApiClient(host.wireContext('kubelab'), known, (client) => {
      const past = history ? pastOf(history, optional) : noPast;
      const evidence = gatherEvidence(client, past, host.world.clock.nowMs(), { readsSecrets: true });
      return work({ ...evidence, ...reachability, faults: faults ?? [], gaps, withoutHistory });
    });
  };
  return withHistory(host, dataDirectory, run)
    .catch((error: unknown) => {
      const isOfHistory =
        error instanceof NoHistoryError || (error instanceof UsageError && error.cause instanceof WireError);
      if (!isOfHistory) throw error;
      return run(undefined, error.message);
    })
    .catch(withoutApiserver);
}

type Optional = <Response>(method: string, request: object) => Promise<Response | undefined> | undefined;

function pastOf({ ask }: HistoryClient, optional: Optional): Past {
  return {
    edits: async (place) => (await ask<EditList>('edits', place, historyDeadlineMs)).edits,
    traffic: (service) => ask<Traffic>('traffic', { service }, historyDeadlineMs),
    sockets: async (namespace) =>
      (await optional<SocketsAnswer>('sockets', { namespace: namespace || undefined }))?.pods ?? [],
    failedConnections: async () => (await optional<FailedConnection[]>('failedConnections', {})) ?? [],
    lastLogLine: async ({ metadata: { namespace, name } }, run) =>
      lastLine(
        (await optional<LogAnswer>('logs', { namespace, pod: name, ...run, limit: logLinesMax }))?.lines ??
          [],
      ),
  };
}

/** Joins the parts of a long line, because a credential that is cut in two would escape redaction. */
function lastLine(lines: readonly LogLine[]): string | undefined {
  const last = lines.findLast(({ text }) => text.trim() !== '');
  const whole = lines
    .filter(({ stream }) => stream === last?.stream)
    .map(({ text, partial }) => (partial ? text : `${text}\n`))
    .join('');
  return last && whole.trimEnd().split('\n').at(-1);
}

/** Returns undefined if chaos-0 does not respond. */
async function activeFaults(
  host: CommandHost,
  { cluster, tls }: KnownCluster,
  reachability: Reachability,
): Promise<FaultRecord[] | undefined> {
  const spec = components(cluster).find(({ kind }) => kind === 'chaos');
  if (spec === undefined) return [];
  const isDown = reachability.components.some(({ name, state }) => name === spec.name && state !== 'up');
  if (isDown || (await connectFailure(host.world, spec.listen, tls))) return cluster.byHand ? [] : undefined;
  const client = dialWire(host.wireContext('kubelab'), { addresses: [spec.listen], tls, to: spec.name });
  try {
    const { head } = await client.request(
      chaosMethods.list,
      { head: {}, payload: noBytes },
      { deadlineMs: chaosDeadlineMs },
    );
    return (head as { faults: FaultRecord[] }).faults.filter(({ state }) => state === 'active');
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    return undefined;
  } finally {
    await client.close();
  }
}

export function withoutApiserver(error: unknown): never {
  if (!(error instanceof ApiError)) throw error;
  throw new UsageError(
    `the apiserver did not respond: ${error.message}; see 'kubelab status' and 'kubelab incidents last'`,
  );
}
