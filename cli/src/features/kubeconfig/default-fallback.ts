import { ApiError } from '@kubelab/api';
import type { ChangeList } from '@kubelab/history/changes';
import { ignoreNotFound, withApiClient } from '@kubelab/supervisor/api-client';
import type { KnownCluster } from '@kubelab/supervisor/cluster';
import { UsageError } from '@kubelab/terminal';
import { type WireContext, withQueryTimeout } from '@kubelab/wire';
import { NoHistoryError, withHistory } from '../../cluster/history-client.js';
import { type NamedObject, resolveNamedObject } from '../../cluster/named-object.js';
import { clusterOf } from '../../cluster/running-cluster.js';
import type { CommandHost } from '../../host/command-host.js';

const deadlineMs = 5_000;

/**
 * Reports whether one of `objects` (KIND/NAME) exists in the `default` namespace, while none exists in
 * `namespace`. A deleted object counts as long as history-0 has a record of it, because `kubelab why` and
 * `kubelab trace` explain deletions.
 */
export async function isOnlyInDefault(
  host: CommandHost,
  dataDirectory: string,
  { namespace, objects }: { readonly namespace: string; readonly objects: readonly string[] },
): Promise<boolean> {
  try {
    const cluster = await clusterOf(host, dataDirectory);
    const context = host.createWireContext('kubelab');
    const existsInNamespace = async (candidate: string) => {
      const checks = objects.map(async (text) => {
        const object = await resolveNamedObject(context, cluster, { text, namespace: candidate });
        return Promise.all([isInApi(context, cluster, object), isInHistory(host, dataDirectory, object)]);
      });
      const results = (await Promise.all(checks)).flat();
      return results.every((result) => result === undefined) ? undefined : results.includes(true);
    };
    const [isInNamespace, isInDefault] = await Promise.all([
      existsInNamespace(namespace),
      existsInNamespace('default'),
    ]);
    return isInDefault === true && isInNamespace === false;
  } catch (error) {
    // The command itself reports a wrong name or an unavailable cluster.
    if (error instanceof UsageError || error instanceof ApiError) return false;
    throw error;
  }
}

/**
 * Reads from an apiserver's watch cache, which works without etcd quorum. Returns undefined if no apiserver
 * responds.
 */
async function isInApi(
  context: WireContext,
  cluster: KnownCluster,
  { kind, namespace, name }: NamedObject,
): Promise<boolean | undefined> {
  const result = await withApiClient(context, cluster, (client) =>
    withQueryTimeout(context.world, (signal) =>
      client
        .for(kind)
        .get(namespace || undefined, name, { resourceVersion: '0', signal })
        .catch(ignoreNotFound),
    ),
  );
  return 'value' in result ? result.value !== undefined : undefined;
}

async function isInHistory(
  host: CommandHost,
  dataDirectory: string,
  { kind, namespace, name }: NamedObject,
): Promise<boolean | undefined> {
  const query = { group: (kind.storedAs ?? kind).group, resource: kind.resource, namespace, name, limit: 1 };
  try {
    const { changes } = await withHistory(host, dataDirectory, ({ query: queryHistory }) =>
      queryHistory<ChangeList>('changes', query, deadlineMs),
    );
    return changes.length > 0;
  } catch (error) {
    if (error instanceof NoHistoryError) return undefined;
    throw error;
  }
}
