// Tests the metrics of authentication, authorization and admission.

import { Metrics } from '@kubelab/telemetry';
import t from 'tap';
import { AccessMetrics } from '../../src/endpoints/monitoring/access-metrics.js';
import { admin, startReadyServer } from '../harness.js';

t.test('authentication attempts are counted by their result', async (t) => {
  const metrics = new Metrics();
  const accessMetrics = new AccessMetrics({ clock: { nowMs: () => 0, monotonicMs: () => 0 } }, metrics);
  t.equal(await accessMetrics.countAuthentication(Promise.resolve(admin)), admin);
  t.equal(await accessMetrics.countAuthentication(Promise.resolve(undefined)), undefined);
  await t.rejects(accessMetrics.countAuthentication(Promise.reject(new Error('away'))), /away/);
  for (const result of ['success', 'failure', 'error'])
    t.match(metrics.text(), `authentication_attempts{result="${result}"} 1\n`);
});

t.test('a server counts decisions by authorizer, and measures admission plugins', async (t) => {
  const server = await startReadyServer();
  t.teardown(() => server.stop());
  const { call } = server;
  const configMapsPath = '/api/v1/namespaces/default/configmaps';
  const nodeUser = { name: 'system:node:n', groups: ['system:nodes', 'system:authenticated'] };
  t.equal((await call('GET', '/apis/node.k8s.io/v1/runtimeclasses', { user: nodeUser })).code, 200);
  t.equal((await call('POST', configMapsPath, { body: { metadata: { name: 'a' } } })).code, 201);
  const missingNamespacePath = '/api/v1/namespaces/none/configmaps';
  t.equal((await call('POST', missingNamespacePath, { body: { metadata: { name: 'a' } } })).code, 404);
  const { text } = await call('GET', '/metrics');
  t.match(text, 'apiserver_authorization_decisions_total{type="Node",name="node",decision="allowed"} ');
  const admissionSeries = (isRejected: boolean) =>
    `apiserver_admission_controller_admission_duration_seconds_count{name="NamespaceLifecycle",type="admit",operation="CREATE",rejected="${isRejected}"} `;
  t.match(text, admissionSeries(false));
  t.match(text, admissionSeries(true));
  const limitRangerSeries =
    'apiserver_admission_controller_admission_duration_seconds_count{name="LimitRanger",type="admit"';
  t.match(text, limitRangerSeries);
});
