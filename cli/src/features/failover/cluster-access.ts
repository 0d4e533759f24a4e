import type { ClusterAccess } from '@kubelab/failover';
import { clusterFlag } from '../../cluster/data-directory.js';
import { withHistory } from '../../cluster/history-client.js';
import { clusterOf, requireRunning } from '../../cluster/running-cluster.js';
import type { CommandHost } from '../../host/command-host.js';
import { invokedCommand } from '../../host/invoked-command.js';
import { withChaosEngine } from '../faults/engine.js';
import { readRegistryCredentials } from '../images/docker-login.js';
import { hasImageStore, withImages } from '../images/image-access.js';
import { diagnoseObject } from '../why/diagnose-object.js';
import { withSession } from '../why/read-evidence.js';

/** Longer than the timeout of interactive commands, because a report cannot be completed later. */
const historyTimeoutMs = 5_000;

/** Gives a failover test access to the cluster in a data directory. */
export function accessCluster(host: CommandHost, dataDirectory: string): ClusterAccess {
  return {
    command: `${invokedCommand(host)}${clusterFlag(host.dataDirectory, dataDirectory)}`,
    images: {
      exists: () => hasImageStore(host.world, dataDirectory),
      use: (work) => withImages(host, dataDirectory, work),
    },
    read: () => clusterOf(host, dataDirectory),
    requireRunning: async () => requireRunning(host.world, await clusterOf(host, dataDirectory)),
    readCredentials: (reference) => readRegistryCredentials(host, reference),
    withChaosEngine: (work) => withChaosEngine(host, dataDirectory, {}, work),
    withHistory: (work) => withHistory(host, dataDirectory, work, { timeoutMs: historyTimeoutMs }),
    withWhy: (work) =>
      withSession(host, dataDirectory, ({ evidence, history }) =>
        work({
          evidence,
          history,
          findingsOf: async (workload) => (await diagnoseObject(evidence, workload)).findings,
        }),
      ),
  };
}
