import t from 'tap';
import { testCluster } from '../src/cluster.js';
import { until } from '../src/run.js';
import { type ServiceLoad, startServiceLoad } from '../src/service-load.js';

/** Tests the HorizontalPodAutoscaler with the CPU usage of real processes. */
const cluster = testCluster({ port: 17_243, nodes: 2 });
t.teardown(() => cluster.remove());

const nodePort = 30_380;
const replicasMax = 4;
const waitOptions = { timeoutMs: 120_000, everyMs: 500 };

/** A server that needs 20 ms of CPU time per response, so that a few clients keep a pod busy. */
const serverScript = `
const busy = () => { const until = Date.now() + 20; while (Date.now() < until); };
const answer = (request, response) => { if (request.url !== '/healthz') busy(); response.end('ok'); };
const server = require('node:http').createServer(answer).listen(8080);
process.on('SIGTERM', () => server.close(() => process.exit(0)));
`;
const manifest = [
  {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'web' },
    spec: {
      replicas: 1,
      selector: { matchLabels: { app: 'web' } },
      template: {
        metadata: { labels: { app: 'web' } },
        spec: {
          terminationGracePeriodSeconds: 5,
          containers: [
            {
              name: 'web',
              image: 'node',
              args: ['-e', serverScript],
              resources: { requests: { cpu: '50m' } },
              readinessProbe: { httpGet: { path: '/healthz', port: 8080 }, periodSeconds: 1 },
              lifecycle: { preStop: { sleep: { seconds: 2 } } },
            },
          ],
        },
      },
    },
  },
  {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'web' },
    spec: { type: 'NodePort', selector: { app: 'web' }, ports: [{ port: 80, targetPort: 8080, nodePort }] },
  },
  {
    apiVersion: 'autoscaling/v2',
    kind: 'HorizontalPodAutoscaler',
    metadata: { name: 'web' },
    spec: {
      scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' },
      minReplicas: 1,
      maxReplicas: replicasMax,
      metrics: [
        {
          type: 'Resource',
          resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 60 } },
        },
      ],
      behavior: {
        scaleUp: { stabilizationWindowSeconds: 0, policies: [{ type: 'Pods', value: 4, periodSeconds: 5 }] },
        scaleDown: {
          stabilizationWindowSeconds: 5,
          policies: [{ type: 'Percent', value: 100, periodSeconds: 5 }],
        },
      },
    },
  },
];

let load: ServiceLoad;

t.test('pods scale up under load and down after it, and no request fails', async (t) => {
  await cluster.up();
  await cluster.untilReady();
  const kubectl = cluster.kubectl();
  const list = { apiVersion: 'v1', kind: 'List', items: manifest };
  await kubectl.applyText(JSON.stringify(list));
  await kubectl('rollout', 'status', 'deployment/web', '--timeout=60s');
  const getReadyReplicas = async () =>
    Number(await kubectl('get', 'deployment', 'web', '-o=jsonpath={.status.readyReplicas}'));
  t.equal(await getReadyReplicas(), 1);

  load = startServiceLoad([`http://127.0.0.1:${nodePort}/`], { clients: 4, pauseMs: 1 });
  await until(
    'the Deployment has the maximum number of replicas',
    async () => (await getReadyReplicas()) === replicasMax,
    waitOptions,
  );
  t.match(
    await kubectl('describe', 'hpa', 'web'),
    /SuccessfulRescale.*New size: \d; reason: cpu resource utilization/,
  );
  const cpuUtilization = Number(
    await kubectl(
      'get',
      'hpa',
      'web',
      '-o=jsonpath={.status.currentMetrics[0].resource.current.averageUtilization}',
    ),
  );
  t.ok(cpuUtilization > 0, `${cpuUtilization} % of the CPU request`);
  t.match(await kubectl('top', 'pods'), /web-\S+\s+\d+m\s+\d+Mi/);

  await load.stop();
  await until('one replica is left', async () => (await getReadyReplicas()) === 1, waitOptions);
  t.match(await kubectl('describe', 'hpa', 'web'), /New size: 1; reason: All metrics below target/);
  t.strictSame(
    load.failures().map(({ what }) => what),
    [],
  );
});
