import { ApiError } from '@kubelab/api';
import type { ChangeList } from '@kubelab/history/changes';
import { ifNotFound, withApiClient } from '@kubelab/supervisor/api-client';
import { UsageError } from '@kubelab/terminal';
import { NoHistoryError, withHistory } from '../../cluster/history-client.js';
import { type NamedObject, namedObject } from '../../cluster/named-object.js';
import { clusterOf, isRunning } from '../../cluster/running-cluster.js';
import type { CommandHost } from '../../host/command-host.js';

const deadlineMs = 5_000;

/**
 * Reports whether one of `objects` (KIND/NAME) is known in `default`, and none in `namespace`.
 * A deleted object counts while the history has it, because `why` and `trace` explain deletions.
 */
export async function isOnlyInDefault(
  host: CommandHost,
  dataDirectory: string,
  { namespace, objects }: { readonly namespace: string; readonly objects: readonly string[] },
): Promise<boolean> {
  try {
    const cluster = await clusterOf(host, dataDirectory);
    if (!(await isRunning(host.world, cluster))) return false;
    const context = host.wireContext('kubelab');
    const isKnownIn = async (candidate: string) => {
      for (const text of objects) {
        const object = await namedObject(context, cluster, { text, namespace: candidate });
        const present = await withApiClient(context, cluster, (client) =>
          client
            .for(object.kind)
            .get(object.namespace || undefined, object.name, { deadlineMs })
            .catch(ifNotFound),
        );
        if (present !== undefined || (await isInHistory(host, dataDirectory, object))) return true;
      }
      return false;
    };
    return !(await isKnownIn(namespace)) && (await isKnownIn('default'));
  } catch (error) {
    // The command itself reports a wrong name or an unavailable cluster.
    if (error instanceof UsageError || error instanceof ApiError) return false;
    throw error;
  }
}

async function isInHistory(
  host: CommandHost,
  dataDirectory: string,
  { kind, namespace, name }: NamedObject,
): Promise<boolean> {
  const query = { group: (kind.storedAs ?? kind).group, resource: kind.resource, namespace, name, limit: 1 };
  try {
    const { changes } = await withHistory(host, dataDirectory, ({ ask }) =>
      ask<ChangeList>('changes', query, deadlineMs),
    );
    return changes.length > 0;
  } catch (error) {
    if (error instanceof NoHistoryError) return false;
    throw error;
  }
}
