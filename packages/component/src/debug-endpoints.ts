import type { Metrics } from '@kubelab/telemetry';
import type { WireService } from '@kubelab/wire';
import type { HttpGetResponse, Identity } from '@kubelab/world';
import { monitoringGroup, type RunningComponent } from './contract.js';

const metricsContentType = 'text/plain; version=0.0.4; charset=utf-8';

interface EndpointOptions {
  readonly name: string;
  readonly component: string;
  readonly telemetry: { readonly metrics: Metrics };
  /** Returns the running component, or undefined while it is starting. */
  readonly running: () => Pick<RunningComponent, 'role' | 'ready'> | undefined;
}

/**
 * Returns the HTTP handlers for health checks and Prometheus, by path. The component's RPC server serves
 * these "pages" on its port.
 */
export function debugEndpoints(options: EndpointOptions): WireService['pages'] {
  const { metrics } = options.telemetry;
  const readyGauge = metrics.gauge(
    'kubelab_component_ready',
    '1 if the component is ready. A standby is ready, too.',
  );
  const roleGauge = metrics.gauge('kubelab_component_role', '1 for the current role of the component.', [
    'role',
  ]);
  metrics.onCollect(() => {
    const component = options.running();
    readyGauge.set({}, component?.ready() === true ? 1 : 0);
    roleGauge.clear();
    roleGauge.set({ role: component?.role() ?? '' }, 1);
  });
  return {
    '/healthz': () => textResponse(200, 'ok'),
    '/readyz': () => {
      const isReady = options.running()?.ready() === true;
      return textResponse(isReady ? 200 : 503, isReady ? 'ok' : `${options.name} is not ready`);
    },
    '/metrics': () => ({ status: 200, contentType: metricsContentType, text: metrics.text() }),
  };
}

/** Whether a caller outside the operators group may use this HTTP path or RPC method. */
export function isAllowedForNonOperator({ organizations }: Identity, path: string): boolean {
  if (path === '/healthz' || path === '/readyz' || path === 'debug.ready') return true;
  return path === '/metrics' && organizations.includes(monitoringGroup);
}

function textResponse(status: number, line: string): HttpGetResponse {
  return { status, contentType: 'text/plain', text: `${line}\n` };
}
