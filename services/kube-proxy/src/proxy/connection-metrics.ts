import type { Metrics } from '@kubelab/telemetry';
import type { ConnectionCounter } from '@kubelab/telemetry/connections';

export interface ConnectionCounts {
  accepted: number;
  closed: number;
}

/** Returns a counter that also adds retried connections to a metric. */
export function withRetryMetric(
  counter: ConnectionCounter,
  metrics: Metrics,
): Pick<ConnectionCounter, 'add'> {
  const retryCounter = metrics.counter(
    'kubelab_proxy_retried_connections_total',
    'Connections that succeeded only because the proxy avoided a failing endpoint. Kubernetes fails them.',
    ['service'],
  );
  return {
    add: (servicePort, outcome, openedMs) => {
      if (outcome === 'retried') retryCounter.add({ service: servicePort.replace(/:.*/, '') });
      counter.add(servicePort, outcome, openedMs);
    },
  };
}

/**
 * Registers the TCP connection metrics, and returns the counts that the proxy must increment. Connections
 * that the kernel forwards bypass the proxy, and are not counted.
 */
export function registerConnectionMetrics(metrics: Metrics): ConnectionCounts {
  const counts = { accepted: 0, closed: 0 };
  const totalCounter = metrics.counter(
    'kubelab_proxy_connections_total',
    'TCP connections that the proxy accepted.',
  );
  const openGauge = metrics.gauge('kubelab_proxy_open_connections', 'TCP connections that are open.');
  metrics.onCollect(() => {
    totalCounter.set({}, counts.accepted);
    openGauge.set({}, counts.accepted - counts.closed);
  });
  return counts;
}
