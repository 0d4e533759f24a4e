import type { Metrics } from '@kubelab/telemetry';

export interface ConnectionCounts {
  accepted: number;
  closed: number;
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
