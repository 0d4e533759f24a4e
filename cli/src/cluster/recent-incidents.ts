import { freshnessWarnings } from '@kubelab/history/freshness';
import type { IncidentList } from '@kubelab/history/incidents';
import { callHistory } from '@kubelab/history/methods';
import { components, type KnownCluster } from '@kubelab/supervisor/cluster';
import { describeMissing } from '@kubelab/wire';
import type { World } from '@kubelab/world';
import type { ComponentQueries } from './component-queries.js';

const lookbackMs = 3_600_000;
/** history-0 responds within 750 ms, even while its analysis is still running. */
const connectedTimeoutMs = 1_500;

/** An older list is requested again. */
const ageMaxMs = 1_000;

interface RecentIncidents {
  readonly list?: IncidentList;
  /** Why the incidents are missing or outdated. */
  readonly notes: readonly string[];
}

/**
 * Asks history-0 for the incidents of the last hour, as they are when `otherWork` ends. During a failure,
 * that work waits for timeouts, and outages begin and end meanwhile.
 */
export async function readRecentIncidents(
  queries: ComponentQueries,
  knownCluster: KnownCluster,
  clock: World['clock'],
  otherWork: Promise<unknown>,
): Promise<RecentIncidents> {
  const first = await queryIncidents(queries, knownCluster, clock.nowMs());
  const receivedAtMs = clock.monotonicMs();
  await otherWork;
  if (first.list === undefined) return first;
  const ageMs = first.list.freshness.ageMs + clock.monotonicMs() - receivedAtMs;
  return ageMs > ageMaxMs ? queryIncidents(queries, knownCluster, clock.nowMs()) : first;
}

async function queryIncidents(
  queries: ComponentQueries,
  { cluster }: KnownCluster,
  nowMs: number,
): Promise<RecentIncidents> {
  const spec = components(cluster).find(({ kind }) => kind === 'history');
  if (spec === undefined) return { notes: [] };
  const period = { sinceMs: Math.max(0, Math.round(nowMs - lookbackMs)) };
  const result = await queries.query(
    spec,
    (client, callOptions) => callHistory(client, 'incidents', period, callOptions),
    { connectedTimeoutMs },
  );
  if ('value' in result)
    return {
      list: result.value,
      notes: freshnessWarnings(result.value.freshness).map((text) => `incidents: ${text}`),
    };
  return { notes: [`The impact on clients is unknown, because ${describeMissing([result]).join('; ')}`] };
}
