// Stores the connections to Services that the proxies report, for the dashboard's topology view.

import { type Connection, lastHop } from '@kubelab/telemetry/connections';
import { computed, signal } from '@preact/signals';
import { clockSpeed, clusterNowMs } from '../cluster-clock.js';
import { LinkRateTracker } from '../model/rates.js';
import { lastSeenMs, RecentConnections, unresolvedFailures } from '../model/recent-connections.js';
import { onClusterRewind } from '../tab/browser-cluster.js';

/**
 * A reported connection counts as current traffic only if it was last seen within this time. Components also
 * report older, buffered connections.
 */
const liveWindowMs = 4_000;
const publishIntervalMs = 300;

/**
 * The latest connections to Services, oldest first. The signal updates at most once per `publishIntervalMs`.
 */
export const connections = signal<readonly Connection[]>([]);
export const connectionFailures = computed(() => unresolvedFailures(connections.value));
/** The connections that have just been reported. */
export const newConnections = signal<readonly Connection[]>([]);

let recentConnections = new RecentConnections();
let serviceRates = new LinkRateTracker();
let isPublishScheduled = false;
onClusterRewind(() => {
  [recentConnections, serviceRates] = [new RecentConnections(), new LinkRateTracker()];
  connections.value = [];
  newConnections.value = [];
});

export function addConnections(reportedConnections: readonly Connection[]): void {
  const nowMs = clusterNowMs();
  for (const connection of reportedConnections) recentConnections.add(connection);
  const liveConnections = reportedConnections.filter(
    (connection) => nowMs - lastSeenMs(connection) < liveWindowMs * Math.max(1, clockSpeed.peek()),
  );
  // Count each new connection, plus those that the proxy did not report individually.
  for (const connection of liveConnections)
    if (!connection.isUpdate)
      serviceRates.add('', connection.service, 1 + lastHop(connection).skipped, 0, nowMs);
  newConnections.value = liveConnections;
  if (isPublishScheduled) return;
  isPublishScheduled = true;
  setTimeout(() => {
    isPublishScheduled = false;
    connections.value = recentConnections.all();
  }, publishIntervalMs);
}

/** Returns the new connections per second of each Service. */
export function connectionRates(): Map<string, number> {
  // `LinkRateTracker` tracks pairs of names, `a` and `b`. Here `a` is always empty, and `b` is the Service.
  return new Map(serviceRates.list(clusterNowMs()).map(({ b: service, perSecond }) => [service, perSecond]));
}
