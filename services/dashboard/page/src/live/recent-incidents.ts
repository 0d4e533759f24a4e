import type { ActivitySource } from '@kubelab/history/incident-activity';
import type { Incident, IncidentList, IncidentSummary } from '@kubelab/history/incidents';
import { type ReadonlySignal, signal } from '@preact/signals';
import { ApiError } from '../api.js';
import { clusterNowMs } from '../cluster-clock.js';
import { queryHistory } from '../history-client.js';
import { poll } from '../objects/clock.js';

export const pollMs = 2_000;
const lookbackMs = 3_600_000;
/** Only the latest incidents are loaded with their steps, because each takes a request. */
const reportsMax = 10;

export interface RecentIncidents {
  /** Oldest first. */
  readonly incidents: readonly ActivitySource[];
  readonly freshness?: IncidentList['freshness'] | undefined;
  readonly receivedAtMs: ReadonlySignal<number | undefined>;
  /** Why the list may be outdated, or ''. */
  readonly error: string;
}

const receivedAtMs = signal<number | undefined>(undefined);

/** The incidents of the last hour, while followIncidents() runs. */
export const recentIncidents = signal<RecentIncidents>({ incidents: [], receivedAtMs, error: '' });

/** Polls history-0 until the returned function is called. */
export function followIncidents(): () => void {
  let list: IncidentList | undefined;
  let reports: readonly Incident[] = [];
  let isLoadingReports = false;
  const versionOf = ({ id, startMs, lastMs, stepCount }: IncidentSummary) =>
    `${id} ${startMs} ${lastMs} ${stepCount}`;
  const loadReport = (summary: IncidentSummary) =>
    reports.find((report) => versionOf(report) === versionOf(summary)) ??
    queryHistory('incident', { id: summary.id });
  const publish = (error: string) => {
    const incidents = (list?.incidents ?? []).map((summary) => ({
      ...summary,
      steps: reports.find(({ id }) => id === summary.id)?.steps,
    }));
    recentIncidents.value = { incidents, freshness: list?.freshness, receivedAtMs, error };
  };
  const reportFailure = (error: unknown) => {
    if (!(error instanceof ApiError) && !(error instanceof TypeError)) throw error;
    recentIncidents.value = { ...recentIncidents.peek(), error: error.message };
  };
  const loadReports = async ({ incidents }: IncidentList) => {
    isLoadingReports = true;
    reports = await Promise.all(incidents.slice(-reportsMax).map(loadReport)).finally(() => {
      isLoadingReports = false;
    });
    publish(recentIncidents.peek().error);
  };
  const loadList = async () => {
    list = await queryHistory('incidents', { sinceMs: Math.round(clusterNowMs() - lookbackMs) });
    receivedAtMs.value = clusterNowMs();
    publish('');
    // The steps can take seconds on a busy machine, so neither this list nor the next waits for them.
    if (!isLoadingReports) void loadReports(list).catch(reportFailure);
  };
  return poll(() => loadList().catch(reportFailure), pollMs);
}
