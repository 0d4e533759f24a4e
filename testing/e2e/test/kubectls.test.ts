import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { skipFileIf } from '@kubelab/world/needs';
import t from 'tap';
import { listReadyPods, untilPodsReady, waitTimeoutMs, writeClusterIpEcho } from '../src/echo.js';
import { embeddedCluster } from '../src/embedded-cluster.js';
import { createKubectl, type Kubectl, kubectlSkipReason, kubectlsToTest } from '../src/kubectl.js';
import { until } from '../src/run.js';

skipFileIf(kubectlSkipReason());

/**
 * Tests the README's example, service account tokens and RBAC with several versions of the upstream kubectl.
 */
const cluster = embeddedCluster({ nodes: 2 });
t.before(() => cluster.up());
t.teardown(() => cluster.remove());

t.test('each kubectl applies, inspects, scales and deletes examples/echo.yaml', async (t) => {
  const manifest = writeClusterIpEcho(cluster.directory);
  for (const path of kubectlsToTest()) {
    await t.test(path.split('/').at(-1) ?? path, async (t) => {
      const kubectl = cluster.kubectl(path);
      t.match(await kubectl('apply', '-f', manifest), /deployment\.apps\/echo created/);
      t.match(
        await kubectl('rollout', 'status', 'deployment/echo', '--timeout=60s'),
        /successfully rolled out/,
      );
      const pods = await untilPodsReady(kubectl, 3);
      t.equal(new Set(pods.map((pod) => pod.node)).size, 2, 'the pods are on two nodes');
      t.match(
        await kubectl('get', 'pods', '-o', 'wide'),
        /NAME\s+READY\s+STATUS\s+RESTARTS\s+AGE\s+IP\s+NODE/,
      );
      t.match(await kubectl('get', 'deployment', 'echo'), /echo\s+3\/3\s+3\s+3/);
      t.match(await kubectl('describe', 'deployment', 'echo'), /ScalingReplicaSet/);
      t.match(await kubectl('describe', 'pod', pods[0]?.name ?? ''), /Successfully assigned default\/echo-/);
      t.match(await kubectl('logs', pods[0]?.name ?? ''), /listens/);
      const watch = kubectl.background('get', 'pods', '-w');
      await kubectl('scale', 'deployment/echo', '--replicas=4');
      await untilPodsReady(kubectl, 4);
      await until(
        'the watch shows a fourth pod',
        async () => (watch.output().stdout.match(/^echo-\S+\s+1\/1/gm) ?? []).length >= 4,
        {
          timeoutMs: waitTimeoutMs,
        },
      );
      await watch.stop();
      await kubectl('delete', '-f', manifest);
      await until('the pods are gone', async () => (await listReadyPods(kubectl)).length === 0, {
        timeoutMs: waitTimeoutMs,
      });
    });
  }
});

/** kubectl that authenticates with this token. */
function kubectlWithToken(token: string): Kubectl {
  const kubeconfig = join(cluster.directory, 'token.kubeconfig');
  const skipTlsVerify = 'insecure-skip-tls-verify: true';
  writeFileSync(
    kubeconfig,
    `apiVersion: v1
kind: Config
clusters: [{ name: c, cluster: { server: "https://127.0.0.1:${cluster.port}", ${skipTlsVerify} } }]
users: [{ name: u, user: { token: "${token}" } }]
contexts: [{ name: x, context: { cluster: c, user: u } }]
current-context: x
`,
    { mode: 0o600 },
  );
  return createKubectl(cluster.kubectl().path, {
    kubeconfig,
    cacheDirectory: join(cluster.directory, 'cache'),
  });
}

t.test('a token from `kubectl create token` is valid until its service account is deleted', async (t) => {
  const adminKubectl = cluster.kubectl();
  await adminKubectl('create', 'serviceaccount', 'robot');
  const robotKubectl = kubectlWithToken((await adminKubectl('create', 'token', 'robot')).trim());
  const username = await robotKubectl('auth', 'whoami', '-o', 'jsonpath={.status.userInfo.username}');
  t.equal(username, 'system:serviceaccount:default:robot');
  const forbiddenResult = await robotKubectl.result(['get', 'configmaps']);
  t.match(
    forbiddenResult.stderr,
    'configmaps is forbidden: User "system:serviceaccount:default:robot" cannot list resource "configmaps" in API group "" ' +
      'in the namespace "default"',
  );
  const shortDurationResult = await adminKubectl.result(['create', 'token', 'robot', '--duration', '5m']);
  t.match(shortDurationResult.stderr, /may not specify a duration less than 10 minutes/);
  await adminKubectl('create', 'serviceaccount', 'passing');
  const revokedKubectl = kubectlWithToken((await adminKubectl('create', 'token', 'passing')).trim());
  await adminKubectl('delete', 'serviceaccount', 'passing');
  const unauthorizedResult = await revokedKubectl.result(['get', 'pods']);
  t.match(unauthorizedResult.stderr, /You must be logged in to the server/);
});

/** A role and a binding that `kubectl auth reconcile` merges into the existing ones. */
const reconcileManifest = `
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: part }
rules: [{ apiGroups: [""], resources: [pods], verbs: [list] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: whole }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: whole }
subjects: [{ kind: User, name: bob, apiGroup: rbac.authorization.k8s.io }]
`;

t.test('all versions of kubectl create, bind, check and reconcile roles', async (t) => {
  for (const path of kubectlsToTest()) {
    const kubectl = cluster.kubectl(path);
    const title = path.split('/').at(-1) ?? path;
    await kubectl('create', 'clusterrole', 'part', '--verb=get', '--non-resource-url=/metrics');
    // The ClusterRole `whole` aggregates the rules of the ClusterRole `part`.
    await kubectl('create', 'clusterrole', 'whole', '--aggregation-rule=acme.com/whole=true');
    await kubectl('create', 'clusterrolebinding', 'whole', '--clusterrole=whole', '--group=devs');
    await kubectl('label', 'clusterrole', 'part', 'acme.com/whole=true');
    const canI = async (...args: readonly string[]) =>
      (await kubectl.result(['auth', 'can-i', ...args])).stdout.trim();
    const asDeveloper = ['--as', 'ann', '--as-group', 'devs'];
    await until(
      'the role is aggregated',
      async () => (await canI('get', '/metrics', ...asDeveloper)) === 'yes',
      {
        timeoutMs: waitTimeoutMs,
      },
    );
    t.equal(await canI('get', '/metrics', '--as', 'ann'), 'no', title);
    const asNode = ['--as', 'system:node:node-1', '--as-group', 'system:nodes'];
    t.equal(
      await canI('get', 'secrets/x', ...asNode),
      "no - no relationship found between node 'node-1' and this object",
      title,
    );
    t.equal(await canI('get', 'pods', '--subresource=log', '--as', 'ann'), 'no', title);
    t.match(await canI('--list', ...asDeveloper), /\[\/metrics\] +\[\] +\[get\]/, title);
    const reconcileResult = await kubectl.result(['auth', 'reconcile', '-f', '-'], reconcileManifest);
    t.match(reconcileResult.stdout, /clusterrole.rbac.authorization.k8s.io\/part reconciled/, title);
    const verbs = await kubectl('get', 'clusterrole', 'part', '-o', 'jsonpath={.rules[*].verbs[*]}');
    t.equal(verbs, 'get list', `${title}: reconcile keeps the existing verbs`);
    const getSubjectsArgs = ['get', 'clusterrolebinding', 'whole', '-o', 'jsonpath={.subjects[*].name}'];
    t.equal(await kubectl(...getSubjectsArgs), 'devs bob', title);
    await kubectl('delete', 'clusterrole/part', 'clusterrole/whole', 'clusterrolebinding/whole');
  }
});
