import { monitoringGroup } from '@kubelab/component';
import { noBytes, WireError, type WireService } from '@kubelab/wire';
import type { PodSyncLoop } from './pod/sync-loop.js';
import { findNewestLogFiles } from './pod/volumes/node-logs.adapter.js';
import type { ContainerRuntime } from './runtime/cri.js';
import { formatResourceMetrics, prometheusResponse } from './stats/endpoints.js';
import type { KubeletMetrics } from './stats/kubelet-metrics.js';
import type { NodeStats } from './stats/node-stats.js';
import { httpEndpointHandler } from './streaming/http-endpoints.js';
import { createLogHandler, type LogDependencies } from './streaming/logs.js';
import { withRuntimeUids } from './streaming/mirror-uids.js';
import { createStreamingHandlers } from './streaming/service.js';
import { createVarLogReader } from './streaming/var-log.js';

/**
 * Creates the RPC service that apiservers call. `kubelet.page` serves HTTP endpoints such as /healthz, and
 * `pages` are the metrics endpoints that monitoring clients may also read.
 */
export function createKubeletService(
  dependencies: LogDependencies & {
    readonly pods: Pick<PodSyncLoop, 'pods' | 'runtimeUid'>;
    readonly stats: NodeStats;
    readonly runtime: ContainerRuntime;
    readonly metrics: KubeletMetrics;
  },
): WireService {
  const getSnapshot = () => dependencies.stats.snapshot();
  const streamHandlers = {
    'kubelet.containerLogs': createLogHandler(dependencies),
    ...createStreamingHandlers(dependencies),
  };
  const readLog = createVarLogReader(dependencies.world, async () =>
    findNewestLogFiles(
      await dependencies.runtime.ListPodSandbox(),
      await dependencies.runtime.ListContainers(),
    ),
  );
  const pages = {
    '/metrics/resource': async () => prometheusResponse(formatResourceMetrics(await getSnapshot())),
    '/metrics/cadvisor': async () => prometheusResponse(await dependencies.stats.cadvisorText()),
  };
  return {
    unary: {
      'kubelet.page': httpEndpointHandler(
        () => dependencies.pods.pods(),
        getSnapshot,
        dependencies.metrics,
        dependencies.stats,
        readLog,
      ),
      'kubelet.stats': async () => ({ head: await dependencies.stats.usageReport(), payload: noBytes }),
    },
    stream: withRuntimeUids(streamHandlers, (uid) => dependencies.pods.runtimeUid(uid)),
    pages,
    authorize: ({ organizations, commonName }, method) => {
      const isMonitoringRead = Object.hasOwn(pages, method) && organizations.includes(monitoringGroup);
      if (!isMonitoringRead && !organizations.includes('kubelab:apiservers'))
        throw new WireError(
          'permissionDenied',
          `${commonName} is not an apiserver; only API servers may call a kubelet`,
        );
    },
  };
}
