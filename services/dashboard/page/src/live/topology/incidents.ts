import type { Incident, IncidentList, IncidentSummary } from '@kubelab/history/incidents';
import { type ReadonlySignal, useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { ApiError } from '../../api.js';
import { clusterNowMs } from '../../cluster-clock.js';
import { incidentOf } from '../../model/happenings.js';
import { poll } from '../../objects/clock.js';
import { queryHistory } from '../../past.js';
import { happenings, updateHappenings } from '../happenings.js';

const pollMs = 1_500;
const recentMs = 3_600_000;

export interface RecentIncidents {
  /** Oldest first. */
  readonly incidents: readonly IncidentSummary[];
  readonly freshness?: IncidentList['freshness'];
  readonly receivedMs: ReadonlySignal<number | undefined>;
  /** Why the list may be outdated, or ''. */
  readonly error: string;
}

/** Follows the incidents of the last hour, and corrects the times of activity entries with their steps. */
export function useIncidents(): RecentIncidents {
  const receivedMs = useSignal<number | undefined>(undefined);
  const recent = useSignal<RecentIncidents>({ incidents: [], receivedMs, error: '' });
  useEffect(() => {
    const gone = new AbortController();
    let corrected = '';
    const refresh = async () => {
      try {
        const period = { sinceMs: Math.round(clusterNowMs() - recentMs) };
        const { incidents, freshness } = await queryHistory<IncidentList>('incidents', period, gone.signal);
        receivedMs.value = clusterNowMs();
        recent.value = { incidents, freshness, receivedMs, error: '' };
        const latest = happenings.peek().find(({ step }) => step !== undefined);
        const incident = latest && incidentOf(latest, incidents);
        const version = `${latest?.name} ${latest?.text} ${incident?.id} ${incident?.stepCount}`;
        if (incident === undefined || version === corrected) return;
        const { steps } = await queryHistory<Incident>('incident', { id: incident.id }, gone.signal);
        corrected = version;
        updateHappenings((seen) => seen.correct(steps));
      } catch (error) {
        if (gone.signal.aborted) return;
        if (!(error instanceof ApiError) && !(error instanceof TypeError)) throw error;
        recent.value = { ...recent.peek(), error: error.message };
      }
    };
    const stop = poll(refresh, pollMs);
    return () => {
      gone.abort();
      stop();
    };
  }, []);
  return recent.value;
}
