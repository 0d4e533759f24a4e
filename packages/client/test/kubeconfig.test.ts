import t from 'tap';
import { readKubeconfig } from '../src/https/kubeconfig.js';
import { simulatedHost } from './support.js';

const fakePem = (name: string) => `-----BEGIN ${name}-----`;

/**
 * Writes a kubeconfig to a simulated disk and parses it. The options override fields of the cluster, of the
 * user, and at the top level.
 */
async function writeAndReadKubeconfig({ cluster = {}, user = {}, top = {} }) {
  const { world, runUntilSettled } = simulatedHost();
  const config = {
    'current-context': 'lab',
    contexts: [{ name: 'other' }, { name: 'lab', context: { cluster: 'c', user: 'u' } }],
    clusters: [{ name: 'c', cluster: { server: 'https://127.0.0.1:6443/', ...cluster } }],
    users: [{ name: 'u', user }],
    ...top,
  };
  await runUntilSettled(world.disk.makeDirectory('/kube'));
  await runUntilSettled(world.disk.writeFileAtomic('/kube/config', JSON.stringify(config)));
  await runUntilSettled(world.disk.writeFileAtomic('/kube/a.pem', fakePem('FILE')));
  return runUntilSettled(readKubeconfig(world.disk, '/kube/config'));
}

t.test('file paths are relative to the kubeconfig, and inline *-data fields take precedence', async (t) => {
  const user = {
    'client-certificate': 'a.pem',
    'client-key': 'a.pem',
    'client-key-data': btoa(fakePem('DATA')),
    tokenFile: 'token',
  };
  t.strictSame(await writeAndReadKubeconfig({ user, cluster: { 'tls-server-name': 'api' } }), {
    server: 'https://127.0.0.1:6443',
    namespace: undefined,
    serverName: 'api',
    skipsVerification: false,
    caPem: undefined,
    certPem: fakePem('FILE'),
    keyPem: fakePem('DATA'),
    token: undefined,
    tokenFile: '/kube/token',
  });
  const top = { contexts: [{ name: 'lab', context: { cluster: 'c' } }] };
  t.hasStrict(await writeAndReadKubeconfig({ top, user, cluster: { 'insecure-skip-tls-verify': true } }), {
    skipsVerification: true,
    keyPem: undefined,
  });
});

t.test('of several files, the first one with an entry counts', async (t) => {
  const files: Readonly<Record<string, object>> = {
    '/a/config': {
      'current-context': 'viewer',
      contexts: [{ name: 'viewer', context: { cluster: 'c', user: 'u', namespace: 'shop' } }],
    },
    '/b/config': {
      'current-context': 'admin',
      clusters: [{ name: 'c', cluster: { server: 'https://127.0.0.1:6443' } }],
      users: [{ name: 'u', user: { tokenFile: 'token' } }],
    },
  };
  const disk = { readFile: async (path: string) => Buffer.from(JSON.stringify(files[path])) };
  t.hasStrict(await readKubeconfig(disk, ...Object.keys(files)), {
    namespace: 'shop',
    tokenFile: '/b/token',
  });
});

t.test('the error for an invalid kubeconfig names the problem and the file', async (t) => {
  for (const [config, reason] of [
    [{ top: { 'current-context': '' } }, 'no current-context'],
    [{ top: { 'current-context': 'other' } }, 'no cluster ""'],
    [{ top: { users: null } }, 'no user "u"'],
    [{ user: { exec: {} } }, '"exec" is not supported'],
    [{ cluster: { 'proxy-url': 'x' } }, '"proxy-url" is not supported'],
    [{ cluster: { server: 'http://127.0.0.1' } }, 'must be a URL'],
    [{ cluster: { server: 'https://' } }, 'must be a URL'],
    [{ cluster: { 'certificate-authority-data': 'eA==' } }, 'not in PEM format'],
    [{ user: { 'client-key': 'a.pem' } }, 'needs both'],
    [{ user: { 'client-key': 'missing.pem' } }, 'missing.pem'],
    [{ user: { token: 5 } }, 'must be a string'],
  ] as const)
    await t.rejects(writeAndReadKubeconfig(config), { message: new RegExp(`^/kube/.*${reason}`) });
});
