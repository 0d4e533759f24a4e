import type { FaultRecord } from '@kubelab/chaos';
import { Client } from '@kubelab/client';
import {
  type ActiveFault,
  type Dependency,
  type DependencyList,
  type Evidence,
  gatherEvidence,
  type Reachability,
  type Stall,
} from '@kubelab/diagnosis';
import { impactOn } from '@kubelab/diagnosis/fault-scope';
import { createHistoryReaders, type OptionalQuery } from '@kubelab/diagnosis/history-readers';
import { type ComponentSpec, components } from '@kubelab/supervisor/cluster';
import { UsageError } from '@kubelab/terminal';
import { readActiveFaults } from '../../cluster/active-faults.js';
import { type ComponentQueries, withQueries } from '../../cluster/component-queries.js';
import { type HistoryClient, NoHistoryError, withHistory } from '../../cluster/history-client.js';
import { clusterOf, requireRunning } from '../../cluster/running-cluster.js';
import type { CommandHost } from '../../host/command-host.js';
import { probeApi } from './api-outage.js';
import { type LastKnown, openObjectSource } from './object-source.js';
import { readStalls } from './stalls.js';

const historyDeadlineMs = 15_000;

/** The evidence of `kubelab why`, which always has the state of components and faults. */
export interface LiveEvidence extends Evidence {
  readonly components: Reachability['components'];
  readonly faults: readonly (FaultRecord & ActiveFault)[];
  readonly stalls: readonly Stall[];
  /** Warnings about data sources that could not be read. The list grows while evidence is fetched. */
  readonly missingDataNotes: readonly string[];
  /** Why history-0 is unavailable, if it is. */
  readonly withoutHistory?: string | undefined;
  /** Set if the objects are not current. */
  readonly lastKnown?: LastKnown | undefined;
  /** The observed connections of the pods in a namespace, latest first. */
  dependencies(namespace: string): Promise<readonly Dependency[]>;
}

/**
 * The connections of one `kubelab why` command. They are opened together, so their timeouts do not add up.
 */
export interface WhySession {
  readonly evidence: LiveEvidence;
  /** Reads from the same source as the evidence. */
  readonly client: Client;
  /** Rejects immediately if history-0 is unavailable. */
  readonly history: HistoryClient;
  readonly queries: ComponentQueries;
  readonly specs: readonly ComponentSpec[];
}

/**
 * Opens a session and runs `work`. If the API, history-0 or chaos-0 is down, the session still opens, with
 * stale or partial evidence.
 */
export async function withSession<T>(
  host: CommandHost,
  dataDirectory: string,
  work: (session: WhySession) => Promise<T>,
): Promise<T> {
  const knownCluster = await clusterOf(host, dataDirectory);
  const specs = components(knownCluster.cluster);
  const context = host.createWireContext('kubelab');
  return withQueries(context, knownCluster, async (queries) => {
    const missingDataNotes: string[] = [];
    const probes = Promise.all([
      probeApi(host.world, queries, specs),
      readActiveFaults(queries, knownCluster, missingDataNotes),
      readStalls(queries, specs, missingDataNotes),
    ]);
    return withOptionalHistory(host, dataDirectory, async (history, historyError) => {
      const tryQuery: OptionalQuery = (method, request) =>
        history.query(method, request, historyDeadlineMs).catch((error: unknown) => {
          if (!(error instanceof UsageError)) throw error;
          if (historyError === undefined)
            missingDataNotes.push(`Some evidence (${method}) cannot be read: ${error.message}`);
          return undefined;
        });
      const [[api, faults, stalls], reachability = { components: [] }] = await Promise.all([
        probes,
        tryQuery('reachability', {}),
      ]);
      if (api.apiserver === undefined && historyError !== undefined)
        await requireRunning(host.world, knownCluster);
      const { transport, lastKnown } = await openObjectSource(
        { context, queries, history, missingDataNotes },
        api,
      );
      const client = new Client(transport);
      // Secrets are read in order to redact log lines. Do not rely on stale Secrets, because their current
      // values would go unredacted.
      const readsSecrets = lastKnown === undefined;
      const evidence: LiveEvidence = {
        ...gatherEvidence(client, createHistoryReaders(tryQuery), host.world.clock.nowMs(), {
          readsSecrets,
          selects: true,
        }),
        ...reachability,
        dependencies: createDependencyReader(tryQuery, missingDataNotes),
        faults: faults.map((record) => ({ ...record, impactOn: (pod) => impactOn(record, pod) })),
        isOutdated: lastKnown !== undefined,
        stalls,
        missingDataNotes,
        withoutHistory: historyError,
        lastKnown,
      };
      return work({ evidence, client, history, queries, specs });
    });
  });
}

/**
 * Runs `work` even if history-0 is down. Once history-0 is found unreachable, later queries fail immediately.
 */
async function withOptionalHistory<T>(
  host: CommandHost,
  dataDirectory: string,
  work: (history: HistoryClient, historyError?: string) => Promise<T>,
): Promise<T> {
  let hasConnected = false;
  let failure: NoHistoryError | undefined;
  const recordAndRethrow = (error: unknown): never => {
    if (error instanceof NoHistoryError) failure = error;
    throw error;
  };
  try {
    return await withHistory(host, dataDirectory, ({ query }) => {
      hasConnected = true;
      return work({
        query: (name, request, deadlineMs) =>
          failure ? Promise.reject(failure) : query(name, request, deadlineMs).catch(recordAndRethrow),
      });
    });
  } catch (error) {
    if (hasConnected || !(error instanceof UsageError)) throw error;
    return work({ query: () => Promise.reject(error) }, error.message);
  }
}

function createDependencyReader(
  tryQuery: OptionalQuery,
  missingDataNotes: string[],
): LiveEvidence['dependencies'] {
  const listsByNamespace = new Map<string, Promise<DependencyList | undefined>>();
  return async (namespace) => {
    if (!listsByNamespace.has(namespace))
      listsByNamespace.set(namespace, tryQuery('dependencies', { namespace }));
    const { dependencies = [], missing = [] } = (await listsByNamespace.get(namespace)) ?? {};
    if (missing.length > 0)
      missingDataNotes.push(`The latest connections through ${missing.join(', ')} are unknown`);
    return dependencies;
  };
}
