import { debugMethods } from '@kubelab/component';
import {
  callHistory,
  type HistoryMethodName,
  type HistoryRequest,
  type HistoryResponse,
} from '@kubelab/history/methods';
import { components, type KnownCluster } from '@kubelab/supervisor/cluster';
import { containersDownAdvice } from '@kubelab/supervisor/control';
import { UsageError } from '@kubelab/terminal';
import {
  type CallOptions,
  describeMissing,
  type MissingComponent,
  type QueryOptions,
  type WireClient,
} from '@kubelab/wire';
import { messageOf } from '@kubelab/world/helpers';
import type { CommandHost } from '../host/command-host.js';
import { withWaitNotice } from '../host/wait-notice.js';
import { withQueries } from './component-queries.js';
import { containerDataDirectory } from './data-directory.js';
import { DockerSpool } from './docker-spool.js';
import { clusterOf, isClusterListening } from './running-cluster.js';

const responseDeadlineMs = 60_000;

/**
 * Options that wait longer for a busy history service (history-0). For commands that have no other source of
 * data.
 */
export const waitWhileBusy: Pick<QueryOptions, 'busyTimeoutMs'> = { busyTimeoutMs: 20_000 };

/** history-0 is down, or does not respond. Commands that have a fallback catch this error. */
export class NoHistoryError extends UsageError {}

export interface HistoryClient {
  /**
   * Calls one of `historyMethods`. Throws UsageError with the message of history-0; its cause is
   * the WireError.
   */
  query<Name extends HistoryMethodName>(
    name: Name,
    request: HistoryRequest<Name>,
    deadlineMs?: number,
  ): Promise<HistoryResponse<Name>>;
}

/**
 * Connects to history-0 while `work` runs. Throws NoHistoryError, with advice for the user, if history-0 does
 * not respond within the query timeout. Non-interactive callers can pass a longer `timeoutMs`.
 */
export async function withHistory<T>(
  host: CommandHost,
  dataDirectory: string,
  work: (history: HistoryClient) => Promise<T>,
  options: Pick<QueryOptions, 'timeoutMs' | 'busyTimeoutMs'> = {},
): Promise<T> {
  const knownCluster = await clusterOf(host, dataDirectory);
  const historySpec = components(knownCluster.cluster).find(({ kind }) => kind === 'history');
  if (historySpec === undefined) throw new NoHistoryError(noHistoryMessage(knownCluster));
  return withQueries(host.createWireContext('kubelab'), knownCluster, async (queries) => {
    const request = async <Result>(
      call: (client: WireClient, options: CallOptions) => Promise<Result>,
      deadlineMs = responseDeadlineMs,
    ): Promise<Result> => {
      const result = await queries.query(
        historySpec,
        (client, { signal }) => call(client, { signal, deadlineMs }),
        { ...options, connectedTimeoutMs: deadlineMs },
      );
      if ('value' in result) return result.value;
      const { error } = result;
      const failure =
        error !== undefined && queries.getTarget(historySpec).client.connected
          ? new UsageError(error.message)
          : new NoHistoryError(await explainNoResponse(host, knownCluster, result));
      throw Object.assign(failure, { cause: error });
    };
    const readyCheck = request((client, options) => client.call(debugMethods.ready, null, options));
    await (options.busyTimeoutMs === undefined
      ? readyCheck
      : withWaitNotice(host, historySpec.name, readyCheck));
    const isInContainer = dataDirectory === containerDataDirectory;
    const spoolFolder = `${isInContainer ? '/out' : dataDirectory}/docker-events`;
    const dockerSpool = new DockerSpool(host.world, spoolFolder, async (output) => {
      try {
        await request((client, options) => callHistory(client, 'dockerEvents', { output }, options));
        return true;
      } catch (error) {
        if (error instanceof NoHistoryError) throw error;
        host.terminal.progress(`warning: history-0 did not accept Docker's events: ${messageOf(error)}`);
        return false;
      }
    });
    if (host.env.KUBELAB_DOCKER_RECORD) await dockerSpool.waitFor(host.env.KUBELAB_DOCKER_RECORD);
    return work({
      query: async (name, fields, deadlineMs) => {
        // The supervisor asks for incidents every second, so it forwards the record of all other commands.
        if ((isInContainer || host.env.KUBELAB_DOCKER_RECORD) && name.startsWith('incident'))
          await dockerSpool.forward();
        return request((client, options) => callHistory(client, name, fields, options), deadlineMs);
      },
    });
  });
}

function noHistoryMessage({ cluster }: KnownCluster): string {
  // In a `kubelab by-hand` cluster, the user starts each component manually.
  if (cluster.byHand) return "history-0 is not running; start it with 'kubelab by-hand start history-0'";
  return "this cluster has no history-0; add it with 'kubelab add history'";
}

async function explainNoResponse(
  { world }: CommandHost,
  knownCluster: KnownCluster,
  missingComponent: MissingComponent,
): Promise<string> {
  const { name, reason } = missingComponent;
  if (reason === 'busy' || reason === 'unresponsive') {
    // Includes the Docker hint here. Otherwise withDockerRemedy() would probe the container to add one, and
    // time out again.
    const unpauseHint = knownCluster.cluster.containers
      ? `. If Docker paused it, run 'docker compose unpause ${name}'`
      : '';
    return `${describeMissing([missingComponent])[0]}; try again, or check 'kubelab status'${unpauseHint}`;
  }
  if (knownCluster.cluster.byHand) return noHistoryMessage(knownCluster);
  if (!(await isClusterListening(world, knownCluster)))
    return knownCluster.cluster.containers
      ? containersDownAdvice
      : "no cluster is running here; start one with 'npm start'";
  if (missingComponent.error?.code === 'unauthenticated')
    return `${describeMissing([missingComponent])[0]}; check 'kubelab status'`;
  if (knownCluster.cluster.containers) return `${name} is not responding; check 'kubelab status'`;
  return `${name} is not responding, because it is down; check 'kubelab status', or start it with 'kubelab start ${name}'`;
}
