// Tests the library's simulated nodes. These nodes run no containers. Instead, "pod rules" match pods by name
// or image, and set their readiness, exit code and log.

import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { startCluster } from 'kubelab';
import t from 'tap';
import { createKubectl, defaultKubectl } from '../src/kubectl.js';
import { until } from '../src/run.js';

const labels = { app: 'db' };
const databaseContainer = {
  name: 'main',
  image: 'postgres:17',
  ports: [{ name: 'sql', containerPort: 5432 }],
  volumeMounts: [{ name: 'data', mountPath: '/data' }],
};
const pvcTemplate = {
  metadata: { name: 'data' },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
};
const securityContext = { runAsNonRoot: true, fsGroup: 999, seccompProfile: { type: 'RuntimeDefault' } };
const buildObject = (apiVersion: string, kind: string, name: string, spec: object) => ({
  apiVersion,
  kind,
  metadata: { name, namespace: 'shop' },
  spec,
});
const buildJob = (name: string) =>
  buildObject('batch/v1', 'Job', name, {
    backoffLimit: 0,
    template: { spec: { restartPolicy: 'Never', containers: [{ name, image: name }] } },
  });

const cluster = await startCluster({
  simulatedNodes: 2,
  readyTimeoutMs: 120_000,
  podRules: [{ match: { image: 'restore' }, exitCode: 4, log: 'reading\nno such backup' }],
  manifests: [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } },
    buildObject('v1', 'Service', 'db', { selector: labels, ports: [{ port: 5432, targetPort: 'sql' }] }),
    buildObject('apps/v1', 'StatefulSet', 'db', {
      replicas: 2,
      serviceName: 'db',
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { securityContext, containers: [databaseContainer] } },
      volumeClaimTemplates: [pvcTemplate],
    }),
    buildJob('backup'),
    buildJob('restore'),
  ],
});
t.teardown(() => cluster.stop());
const directory = dirname(cluster.kubeconfig.path);
const clusterKubectl = createKubectl(defaultKubectl(), {
  kubeconfig: cluster.kubeconfig.path,
  cacheDirectory: join(directory, 'cache'),
});
const kubectl = (...args: string[]) => clusterKubectl.result(['-n', 'shop', ...args]);

/** Waits until the values at the JSONPath `path`, sorted and joined with spaces, equal `expected`. */
function waitForField(resource: string, path: string, expected: string): Promise<unknown> {
  const hasExpectedValue = async () => {
    const { code, stdout } = await kubectl('get', resource, '-o', `jsonpath={${path}}`);
    return code === 0 && stdout.split(' ').sort().join(' ') === expected;
  };
  return until(`${path} of ${resource} is '${expected}'`, hasExpectedValue, {
    timeoutMs: 90_000,
    everyMs: 500,
  });
}

const waitForEndpoints = (podNames: string) =>
  waitForField('endpoints/db', '.subsets[*].addresses[*].targetRef.name', podNames);

t.test('StatefulSets with PVCs, Services and Jobs work on simulated nodes', async (t) => {
  await t.resolves(waitForEndpoints('db-0 db-1'));
  await t.resolves(waitForField('pvc', '.items[*].status.phase', 'Bound Bound'));
  await t.resolves(waitForField('job/backup', '.status.succeeded', '1'));
  await t.resolves(waitForField('job/restore', '.status.failed', '1'));
});

t.test('logs work, and exec fails with the reason', async (t) => {
  t.equal((await kubectl('logs', 'job/restore', '--follow', '--tail=1')).stdout, 'no such backup\n');
  t.match(await kubectl('exec', 'db-0', '--', 'ls'), { code: 1, stderr: /its node is simulated/ });
});

t.test('the library and the API change the rules for running pods', async (t) => {
  await cluster.setPodRules([{ match: { name: 'db-1' }, ready: false }]);
  await t.resolves(waitForEndpoints('db-0'));
  const data = { rules: '[{ match: { name: db-0 }, ready: false }]' };
  await clusterKubectl(
    '-n',
    'kube-system',
    'patch',
    'configmap',
    'pod-rules',
    '-p',
    JSON.stringify({ data }),
  );
  await t.resolves(waitForEndpoints('db-1'));
  const rulesPath = join(directory, 'rules.yaml');
  writeFileSync(rulesPath, '- ready: false\n- exitCode: -1\n');
  await t.rejects(cluster.setPodRules(rulesPath), {
    name: 'ClusterOptionError',
    message: /rules.yaml, line 2: /,
  });
});

t.test('the deletion of a namespace removes its pods, PVCs and volumes', async (t) => {
  t.equal((await kubectl('delete', 'namespace', 'shop')).code, 0);
  await t.resolves(waitForField('pods,pvc,pv', '.items[*].metadata.name', ''));
});
