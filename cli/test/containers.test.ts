// Tests `kubelab set-up-containers`, which prepares the certificates and kubeconfig of a Docker Compose
// cluster.

import { execFile } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { chownSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import t from 'tap';

const cliPath = resolve(dirname(fileURLToPath(import.meta.url)), '../../../dist/kubelab.mjs');
const folder = t.testdir({ 'docker-compose.yml': '', out: {}, state: {} });
const pathTo = (path: string) => join(folder, path);
const runKubelab = async (...args: readonly string[]) =>
  (await promisify(execFile)(process.execPath, [cliPath, '--data', pathTo('state'), ...args])).stdout;

t.test('files from the container belong to the owner of the checkout', async (t) => {
  const checkoutFile = pathTo('docker-compose.yml');
  // Only root can change a file's owner. For other users, all files already have the same owner.
  if (process.getuid?.() === 0) chownSync(checkoutFile, 12_345, 12_346);
  const flags = [
    '--kubeconfig',
    pathTo('out/kubeconfig'),
    '--owner-of',
    checkoutFile,
    '--identities',
    pathTo('identities'),
  ];
  await runKubelab('set-up-containers', '--net', '172.30.64', '--port', '6443', ...flags);
  const { uid, gid } = statSync(checkoutFile);
  for (const path of ['out', 'out/kubeconfig']) t.match(statSync(pathTo(path)), { uid, gid }, path);
  t.equal(statSync(pathTo('out/kubeconfig')).mode & 0o777, 0o600, 'only the owner can read the kubeconfig');
  t.strictSame(readdirSync(pathTo('identities/scheduler-0')).sort(), [
    'ca.crt',
    'scheduler-0.crt',
    'scheduler-0.expired.crt',
    'scheduler-0.expired.key',
    'scheduler-0.key',
    'scheduler-0.peers.json',
  ]);
  t.equal(statSync(pathTo('identities/scheduler-0/scheduler-0.key')).mode & 0o777, 0o600);
});

t.test('--any-address writes the version file that the Swarm stack needs', async (t) => {
  const state = t.testdir();
  const flags = ['--net', '10.0.77', '--port', '6443', '--kubeconfig', join(state, 'kubeconfig')];
  await runKubelab('--data', state, 'set-up-containers', ...flags, '--any-address');
  t.match(readFileSync(join(state, 'pki/kubernetes-version'), 'utf8'), /1\.\d+/);
});

t.test('the kubeconfig of a published cluster has its public address', async (t) => {
  const pathTo = (path: string) => join(t.testdirName, path);
  t.testdir({ state: {} });
  const flags = ['--net', '172.30.64', '--port', '6443', '--kubeconfig', pathTo('kubeconfig')];
  await runKubelab('--data', pathTo('state'), 'set-up-containers', ...flags, '--address', '192.0.2.7');
  t.match(readFileSync(pathTo('kubeconfig'), 'utf8'), 'server: https://192.0.2.7:6443');
  const altNamesOf = (name: string) =>
    new X509Certificate(readFileSync(pathTo(`state/pki/${name}.crt`))).subjectAltName;
  t.match(altNamesOf('apiserver-0'), 'IP Address:192.0.2.7');
  t.match(altNamesOf('dashboard-0'), 'IP Address:192.0.2.7');
  t.notMatch(altNamesOf('scheduler-0'), '192.0.2.7');
  await t.rejects(
    runKubelab('set-up-containers', ...flags, '--address', 'lab.local'),
    /must be an IPv4 address/,
  );
});

t.test('incompatible node settings are refused', async (t) => {
  const flags = ['--net', '172.30.64', '--port', '6443', '--kubeconfig', pathTo('other')];
  const setUpWithRuntime = (runtime: string) =>
    runKubelab('set-up-containers', ...flags, '--proxy-mode', 'nftables', '--runtime', runtime);
  await t.rejects(setUpWithRuntime('process'), /KUBELAB_PROXY_MODE=nftables needs KUBELAB_RUNTIME=namespace/);
  await t.resolves(setUpWithRuntime('namespace'));
});

t.test('the dashboard link is for the current context, and is HTTPS by default', async (t) => {
  const readPem = (name: string) => readFileSync(pathTo(`state/pki/${name}`));
  const tls = { cert: readPem('dashboard-0.crt'), key: readPem('dashboard-0.key') };
  const server = createServer(tls, ({ headers }, response) => {
    const user = headers.authorization === 'Bearer secret' ? 'viewer' : 'kubernetes-admin';
    response.end(JSON.stringify({ token: 'once', user, operator: user !== 'viewer' }));
  });
  t.teardown(() => server.close());
  await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening));
  const address = server.address();
  const port = typeof address === 'object' ? address?.port : undefined;
  const link = await runKubelab('dashboard', '--kubeconfig', pathTo('out/kubeconfig'), '--port', `${port}`);
  t.equal(link, `https://127.0.0.1:${port}/login?token=once\n`);

  const cluster = { server: 'https://127.0.0.1:6443', 'certificate-authority': 'state/pki/ca.crt' };
  const twoUsers = {
    'current-context': 'second',
    clusters: [{ name: 'lab', cluster }],
    contexts: ['first', 'second'].map((name) => ({
      name,
      context: { cluster: 'lab', user: name, namespace: 'shop' },
    })),
    users: [
      { name: 'first', user: { token: 'admin' } },
      { name: 'second', user: { token: 'secret' } },
    ],
  };
  writeFileSync(pathTo('two-users'), JSON.stringify(twoUsers));
  const args = [cliPath, 'dashboard', '--kubeconfig', pathTo('two-users'), '--port', `${port}`];
  t.hasStrict(await promisify(execFile)(process.execPath, args), {
    stdout: `https://127.0.0.1:${port}/login?token=once#/workloads?ns=shop\n`,
    stderr: 'This link signs you in as viewer:\n',
  });
});

t.test(
  'a new cluster uses the namespace runtime; an existing one keeps its runtime by default',
  async (t) => {
    const tempDirectory = t.testdir({ state: {}, nodes: {} });
    const flags = [
      '--net=172.30.64',
      '--port=6443',
      `--kubeconfig=${tempDirectory}/kubeconfig`,
      `--nodes-folder=${tempDirectory}/nodes`,
    ];
    const runtimeAfterSetUp = async (runtimeFlag: string) => {
      await runKubelab(
        '--data',
        `${tempDirectory}/state`,
        'set-up-containers',
        ...flags,
        `--runtime=${runtimeFlag}`,
      );
      return readFileSync(`${tempDirectory}/nodes/runtime`, 'utf8').trim();
    };
    t.equal(await runtimeAfterSetUp(''), 'namespace');
    writeFileSync(
      `${tempDirectory}/state/cluster.json`,
      JSON.stringify({ port: 6443, nodes: 2, containers: true }),
    );
    t.equal(await runtimeAfterSetUp(''), 'namespace', 'no choice of processes is recorded');
    t.equal(await runtimeAfterSetUp('process'), 'process');
    t.equal(await runtimeAfterSetUp(''), 'process');
    t.equal(await runtimeAfterSetUp('namespace'), 'namespace');
    t.equal(await runtimeAfterSetUp(''), 'namespace');
  },
);
