// A fake metrics adapter for the HorizontalPodAutoscaler comparison scenarios.

import { sendResponse, serveHttps } from '@kubelab/e2e/https-server';
import type { Session } from '../../contract.js';
import { createCa } from '../authority.js';
import { untilCondition } from './steps.js';

const metricsApis = [
  { group: 'metrics.k8s.io', version: 'v1beta1', kind: 'PodMetricsList' },
  { group: 'custom.metrics.k8s.io', version: 'v1beta2', kind: 'MetricValueList' },
  { group: 'external.metrics.k8s.io', version: 'v1beta1', kind: 'ExternalMetricValueList' },
];

/**
 * Each metric has a fixed value. Only the first two pods of a workload have metrics, so that scenarios can
 * test missing metrics.
 */
async function buildResponse(session: Session, { pathname, searchParams }: URL): Promise<object | undefined> {
  // The path is /apis/<group>/<version>, optionally followed by /namespaces/<namespace>/<resource>.
  const [, , group, version, ...resourceSegments] = pathname.split('/');
  const kind = metricsApis.find((api) => api.group === group)?.kind;
  if (kind === undefined) return undefined;
  const apiVersion = `${group}/${version}`;
  const resources = [{ name: 'pods', kind: kind.replace('List', ''), namespaced: true, verbs: ['get'] }];
  if (resourceSegments.length === 0)
    return { apiVersion: 'v1', kind: 'APIResourceList', groupVersion: apiVersion, resources };
  if (resourceSegments[2] !== 'pods') return { apiVersion, kind, items: [{ value: '10' }] };
  const pods = await session.list('pods', searchParams.get('labelSelector') ?? '');
  const containers = [{ name: 'main', usage: { cpu: '155400000n', memory: '100Mi' } }];
  const items = pods
    .slice(0, 2)
    .map(({ metadata: { name } }) =>
      kind === 'PodMetricsList'
        ? { metadata: { name }, timestamp: new Date().toISOString(), window: '0s', containers }
        : { describedObject: { name }, value: '1500m' },
    );
  return { apiVersion, kind, items };
}

/** Serves the three metrics APIs on the loopback interface while `action` runs. */
export async function withMetricsAdapter(session: Session, action: () => Promise<void>): Promise<void> {
  const server = await serveHttps(await createCa('metrics'), async (_body, response, request) => {
    const body = await buildResponse(session, new URL(request.url ?? '', 'https://metrics'));
    sendResponse(response, body, body === undefined ? 404 : 200);
  });
  const service = { namespace: session.namespace, name: 'metrics', port: server.port };
  try {
    await session.create({
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: service.name },
      spec: { type: 'ExternalName', externalName: '127.0.0.1' },
    });
    for (const { group, version } of metricsApis) {
      const name = `${version}.${group}`;
      const spec = {
        group,
        version,
        service,
        insecureSkipTLSVerify: true,
        groupPriorityMinimum: 100,
        versionPriority: 100,
      };
      await session.create({
        apiVersion: 'apiregistration.k8s.io/v1',
        kind: 'APIService',
        metadata: { name },
        spec,
      });
      await untilCondition(session, `apiservices/${name}`, 'Passed');
    }
    await action();
  } finally {
    for (const { group, version } of metricsApis) await session.delete(`apiservices/${version}.${group}`);
    server.stop();
  }
}
