import { assessHealth, withHostEvidence, withIncidentEvidence } from '@kubelab/component/cluster-health';
import { conditionText, isFailure, mergeConditions } from '@kubelab/component/host-conditions';
import { unfinishedChangeAdvice } from '@kubelab/supervisor/control';
import { readActiveFaults } from '../../cluster/active-faults.js';
import { withQueries } from '../../cluster/component-queries.js';
import { adaptQuotedCommands } from '../../cluster/data-directory.js';
import { formatEmptyServices } from '../../cluster/empty-services.js';
import { examineHost, reportedConditions } from '../../cluster/host-conditions.js';
import { readRecentIncidents } from '../../cluster/recent-incidents.js';
import { requireCurrentComponents } from '../../cluster/release-check.js';
import { clusterOf } from '../../cluster/running-cluster.js';
import { fetchClusterStatus } from '../../features/compose/cluster-status.js';
import { hasPendingWork } from '../../features/compose/pending-docker-work.js';
import { probeApi, probeKubectlPath } from '../../features/lifecycle/health.js';
import { remediesOf } from '../../features/lifecycle/remedies.js';
import type { CommandHost } from '../../host/command-host.js';
import { formatStatusTable } from '../component-text.js';

/** Prints the state of every component. The exit code is 1 while the cluster is not ready. */
export async function status(
  host: CommandHost,
  dataDirectory: string,
  output: 'table' | 'json',
): Promise<number> {
  const { terminal } = host;
  const knownCluster = await clusterOf(host, dataDirectory);
  const statusPromise = fetchClusterStatus(host, knownCluster);
  // A cluster in a browser tab has no host, and its kubectl needs no HTTPS.
  const hasHost = host.simulatedCluster === undefined;
  const missingFaultNotes: string[] = [];
  // `probeApi` returns the Services without endpoints, or undefined if the API does not respond.
  const probes = Promise.all([
    statusPromise,
    probeApi(host, knownCluster, statusPromise),
    hasHost ? probeKubectlPath(host, knownCluster, statusPromise) : undefined,
    hasHost ? examineHost(host.world, dataDirectory, knownCluster.cluster) : [],
  ]);
  const [[reportedStatus, emptyServices, pathFailure, observedConditions], [faults, incidents]] =
    await Promise.all([
      probes,
      withQueries(host.createWireContext('kubelab'), knownCluster, (queries) =>
        Promise.all([
          readActiveFaults(queries, knownCluster, missingFaultNotes),
          readRecentIncidents(queries, knownCluster, host.world.clock, probes),
        ]),
      ),
    ]);
  requireCurrentComponents(knownCluster.cluster, reportedStatus);
  const conditions = mergeConditions([
    ...observedConditions,
    ...(hasHost ? reportedConditions(host.world, knownCluster.cluster, reportedStatus) : []),
  ]);
  const componentHealth = assessHealth(reportedStatus, emptyServices !== undefined);
  const { health, text: healthText } = withHostEvidence(
    withIncidentEvidence(componentHealth, reportedStatus.components, incidents.list),
    { pathFailure, conditions },
  );
  const ready = health === 'ready';
  const currentStatus = { ...reportedStatus, ready };
  if (output === 'json') {
    const activeFaults =
      missingFaultNotes.length > 0
        ? undefined
        : faults.map(({ id, text, targets }) => ({ id, text, targets }));
    terminal.print(
      JSON.stringify(
        { ...currentStatus, health, conditions, activeFaults, servicesWithoutEndpoints: emptyServices },
        null,
        2,
      ),
    );
  } else {
    for (const line of formatStatusTable(terminal, currentStatus.components)) terminal.print(line);
    terminal.print('');
    const pendingChangeLines = (await hasPendingWork(host.world, knownCluster.cluster))
      ? [unfinishedChangeAdvice]
      : [];
    const conditionLines = conditions.map(
      (found) => `${isFailure(found) ? '' : 'warning: '}${conditionText(found)}`,
    );
    for (const line of new Set([
      ...remediesOf(currentStatus.components),
      ...pendingChangeLines,
      ...conditionLines,
      ...faults.map(({ id, text }) => `fault ${id} is active: ${text}; 'kubelab chaos heal ${id}' ends it`),
      ...missingFaultNotes,
      ...(faults.length > 0 ? incidents.notes : []),
    ]))
      terminal.print(adaptQuotedCommands(host, dataDirectory, line));
    for (const line of [...formatEmptyServices(emptyServices ?? []), `${currentStatus.api} ${healthText}`])
      terminal.print(adaptQuotedCommands(host, dataDirectory, line));
  }
  return currentStatus.ready ? 0 : 1;
}
