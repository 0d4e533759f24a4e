import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { namespaceKind } from '@kubelab/api';
import { Client, connectApiserver } from '@kubelab/client';
import { connectKubeconfig } from '@kubelab/client/https';
import { hostProgram } from '@kubelab/client/program';
import { loadTls } from '@kubelab/pki';
import { silentTelemetry } from '@kubelab/telemetry';
import { createLinks } from '@kubelab/wire';
import t from 'tap';
import { pick, startReadyServer } from './harness.js';

// Own process: this file tests clients that connect with a kubeconfig. One is a hosted program: an external
// binary that a kubelab component (its host) starts. The watchdog of that program kills the host's process
// group, so other test files must not share this process.
const server = await startReadyServer();
t.teardown(() => server.stop());
const { world, directory, apiserver } = server;
const telemetry = silentTelemetry(world, 'test', 'test');
const accountsPath = '/api/v1/namespaces/default/serviceaccounts';
await server.call('POST', accountsPath, { body: { metadata: { name: 'robot' } } });
const token = String(
  (await server.call('POST', `${accountsPath}/robot/token`, { body: { spec: {} } })).at('status.token'),
);
const robotUser = 'system:serviceaccount:default:robot';
const url = `https://127.0.0.1:${apiserver.secureAddress.port}`;

const openTransport = async (path: string) =>
  (await connectKubeconfig({ world, log: telemetry.log }, { path, userAgent: 'test' })).transport;

function writeKubeconfig(user: object, cluster: object = {}): string {
  const path = join(directory, 'test.conf');
  const config = {
    clusters: [{ name: 'c', cluster: { server: url, 'certificate-authority': 'ca.crt', ...cluster } }],
    users: [{ name: 'u', user }],
    contexts: [{ name: 'x', context: { cluster: 'c', user: 'u' } }],
    'current-context': 'x',
  };
  writeFileSync(path, JSON.stringify(config));
  return path;
}

/** Returns the user's name, or the HTTP status code if the request is rejected. */
async function fetchUserName(kubeconfig: string): Promise<unknown> {
  const path = '/apis/authentication.k8s.io/v1/selfsubjectreviews';
  const { code, body } = await (await openTransport(kubeconfig)).request({
    method: 'POST',
    path,
    body: Buffer.from('{}'),
  });
  return code < 300 ? pick(JSON.parse(Buffer.from(body).toString()), 'status.userInfo.username') : code;
}

t.test('a kubeconfig provides certificates and tokens, inline or in adjacent files', async (t) => {
  writeFileSync(join(directory, 'token'), `${token}\n`);
  t.equal(
    await fetchUserName(writeKubeconfig({ 'client-certificate': 'admin.crt', 'client-key': 'admin.key' })),
    'kubernetes-admin',
  );
  t.equal(await fetchUserName(writeKubeconfig({ token })), robotUser);
  t.equal(await fetchUserName(writeKubeconfig({ tokenFile: 'token' })), robotUser);
  const wrongNameClient = new Client(
    await openTransport(writeKubeconfig({ token }, { 'tls-server-name': 'other' })),
  );
  await t.rejects(wrongNameClient.for(namespaceKind).list(), {
    code: 503,
    message: /cannot be reached.*altnames/,
  });
  t.equal(await fetchUserName(writeKubeconfig({ token }, { 'tls-server-name': '127.0.0.1' })), robotUser);
  await t.rejects(fetchUserName(writeKubeconfig({ token }, { 'tls-server-name': '127.9.9.9' })), /altnames/);
});

t.test('a kubeconfig that cannot be used is refused, with its name and the reason', async (t) => {
  const cases: readonly [object, object, RegExp][] = [
    [{ exec: { command: 'aws' } }, {}, /test\.conf: "exec" is not supported: .*a token/],
    [{ 'client-certificate': 'admin.crt' }, {}, /needs both/],
    [{ 'client-certificate': 'admin.crt', 'client-key': 'ca.key' }, {}, /credentials cannot be used/],
    [{ tokenFile: 'none' }, {}, /credentials cannot be used: .*none/],
    [{ token: 'two\nlines' }, {}, /token/],
    [{ token: 7 }, {}, /"token" must be a string/],
    [{}, { server: 'http://127.0.0.1:1' }, /must be a URL like https/],
    [{}, { 'certificate-authority-data': 'AAAA' }, /not in PEM format/],
  ];
  for (const [user, cluster, message] of cases)
    await t.rejects(openTransport(writeKubeconfig(user, cluster)), message);
});

t.test("a hosted program gets its host's identity only with the token in its kubeconfig", async (t) => {
  const pathTo = (name: string) => join(directory, name);
  const tls = await loadTls(world, {
    caFile: pathTo('ca.crt'),
    certFile: pathTo('admin.crt'),
    keyFile: pathTo('admin.key'),
  });
  const context = { world, telemetry, links: createLinks() };
  const transport = connectApiserver(context, { addresses: [apiserver.address], tls });
  const hostedProgram = await hostProgram({
    world,
    telemetry,
    transport,
    tls,
    name: 'scheduler-2',
    address: apiserver.address,
    lease: 'kube-scheduler',
    kubernetesFlags: {},
    program: { path: '/bin/sleep', args: ['60'], directory: pathTo('program') },
  });
  t.teardown(() => hostedProgram.stop().then(() => transport.close()));
  const kubeconfigPath = pathTo('program/kubeconfig');
  t.equal(await fetchUserName(kubeconfigPath), 'kubernetes-admin');
  const { cluster } = JSON.parse(Buffer.from(await world.disk.readFile(kubeconfigPath)).toString())
    .clusters[0];
  t.equal(await fetchUserName(writeKubeconfig({ token }, cluster)), robotUser);
  t.equal(await fetchUserName(writeKubeconfig({ token: 'wrong' }, cluster)), 401);
  t.equal(await fetchUserName(writeKubeconfig({}, cluster)), 401);
});
