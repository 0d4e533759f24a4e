import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findNamespaceRuntimeProblems } from '@kubelab/kubelet';
import { MockRegistry } from '@kubelab/registry/mock';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { minimalConfig, testCluster } from '../src/cluster.js';
import { buildProgramLayer } from '../src/machine-images.js';
import { until } from '../src/run.js';

/**
 * Tests image pulls in a cluster with real containers. A mock registry on loopback is configured as the
 * mirror for all registries.
 */
const cluster = testCluster({ port: 20_443, nodes: 2, config: minimalConfig });

const deploymentYaml = (name: string, image: string) => `
apiVersion: apps/v1
kind: Deployment
metadata: { name: ${name} }
spec:
  replicas: 2
  selector: { matchLabels: { app: ${name} } }
  template:
    metadata: { labels: { app: ${name} } }
    spec:
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          labelSelector: { matchLabels: { app: ${name} } }
      containers: [{ name: main, image: '${image}' }]
`;

t.test('images from a registry', async (t) => {
  const missingRequirements = await findNamespaceRuntimeProblems(createRealWorld({ host: 'test' }));
  if (missingRequirements.length > 0)
    return void t.pass(t.name, { skip: `needs ${missingRequirements.join('; ')}` });
  const registry = await MockRegistry.start();
  t.teardown(async () => {
    await cluster.remove();
    await registry.close();
  });
  const layer = buildProgramLayer('/bin/sh', '/bin/sleep');
  const config = {
    Entrypoint: ['/bin/sh', '-c', 'echo "hello from $NAME"; exec sleep 3600'],
    Env: ['NAME=image'],
  };
  const { digest } = registry.addImage('library/web', '1.0', [layer], { config });
  registry.addImage('team/private', 'latest', [layer], { config });
  const password = 'a-secret-word';
  const validAuthorization = `Basic ${Buffer.from(`me:${password}`).toString('base64')}`;
  registry.intercept = ({ url, headers }, response) => {
    if (!url?.startsWith('/v2/team/') || headers.authorization === validAuthorization) return false;
    response.writeHead(401, { 'www-authenticate': 'Basic realm="team"' }).end();
    return true;
  };
  for (const host of ['docker.io', '_default']) {
    mkdirSync(join(cluster.dataDirectory, 'certs.d', host), { recursive: true });
    writeFileSync(
      join(cluster.dataDirectory, 'certs.d', host, 'hosts.toml'),
      `server = "http://${registry.host}"\n`,
    );
  }
  await cluster.up('--runtime', 'namespace');
  const apply = async (text: string) => {
    const file = join(cluster.dataDirectory, 'objects.yaml');
    writeFileSync(file, text);
    await cluster.kubelab('kubectl', 'apply', '-f', file);
  };
  const getPodTable = async () => cluster.kubelab('kubectl', 'get', 'pods');
  const waitForRunningPods = async (name: string, count: number) =>
    until(
      `${count} pods of ${name} run`,
      async () => {
        const lines = (await getPodTable()).split('\n').filter((line) => line.startsWith(`${name}-`));
        return lines.filter((line) => /1\/1\s+Running/.test(line)).length === count;
      },
      { timeoutMs: 60_000 },
    );

  await t.test('a Deployment on two nodes fetches its image once', async (t) => {
    await apply(deploymentYaml('web', 'web:1.0'));
    await waitForRunningPods('web', 2);
    t.equal(
      registry.countRequests(/GET .*blobs/),
      2,
      'the layer and the image configuration are each fetched once',
    );
    t.match(registry.requests[0], '?ns=docker.io');
    const podsJson = await cluster.kubelab('kubectl', 'get', 'pods', '-o', 'json');
    t.match(podsJson, `"imageID": "docker.io/library/web@${digest}"`);
    t.match(await cluster.kubelab('images'), new RegExp(`web +1\\.0 +${digest.slice(7, 19)} .*registry`));
  });

  await t.test('busybox is pulled from the registry instead of using the built-in substitute', async (t) => {
    registry.addImage('library/busybox', '1.36', [layer], { config });
    await apply(deploymentYaml('named', 'busybox:1.36'));
    await waitForRunningPods('named', 2);
    t.match(
      await cluster.kubelab('kubectl', 'get', 'pods', '-o', 'json'),
      'docker.io/library/busybox@sha256',
    );
  });

  await t.test('a private image needs the Secret, which pods get from their service account', async (t) => {
    const auths = { 'registry.example': { username: 'me', password } };
    const stringData = { '.dockerconfigjson': JSON.stringify({ auths }) };
    await apply(deploymentYaml('refused', 'registry.example/team/private'));
    await until(
      'the pull is refused',
      async () => /ErrImagePull|ImagePullBackOff/.test(await getPodTable()),
      {
        timeoutMs: 60_000,
      },
    );
    const secret = {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'pull' },
      type: 'kubernetes.io/dockerconfigjson',
    };
    const account = {
      apiVersion: 'v1',
      kind: 'ServiceAccount',
      metadata: { name: 'default' },
      imagePullSecrets: [{ name: 'pull' }],
    };
    await apply(
      JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [{ ...secret, stringData }, account] }),
    );
    await apply(deploymentYaml('private', 'registry.example/team/private'));
    await waitForRunningPods('private', 2);
    const logs = execFileSync('sh', ['-c', 'cat "$1"/logs/*', 'sh', cluster.dataDirectory], {
      encoding: 'latin1',
      maxBuffer: 2 ** 28,
    });
    const events = await cluster.kubelab('kubectl', 'get', 'events', '-o', 'json');
    t.match(events, /pull access denied/);
    for (const text of [logs, events])
      t.notMatch(text, new RegExp(`${password}|${validAuthorization.slice(6)}`));
  });
});
