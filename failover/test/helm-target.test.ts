// Tests the detection of a `helm` that acts on another cluster. A long test does so with the real Helm.
import { readFileSync, writeFileSync } from 'node:fs';
import { Client } from '@kubelab/client';
import type { KnownCluster } from '@kubelab/supervisor/cluster';
import t, { type Test } from 'tap';
import { runHelm } from '../src/install/helm.js';
import { WrongClusterError } from '../src/install/helm-target.js';
import { runTool } from '../src/install/user-tools.js';
import { createHost, makeManifest } from './applications.js';
import { withFakeSession } from './session.js';

/** The file `manifest` stands for the release that the test stores, and `revision` for the one of Helm. */
async function install(t: Test, script: string) {
  const host = createHost(t, { 'bin/helm': `#!/bin/sh\necho "$@" >>calls\n${script}`, revision: '' });
  const read = (name: string): string => readFileSync(host.resolvePath(name), 'utf8');
  const methods: string[] = [];
  const api = new Client({
    request: async ({ method, body }) => {
      methods.push(method);
      if (method === 'POST') {
        const { data } = JSON.parse(Buffer.from(body ?? []).toString());
        writeFileSync(host.resolvePath('manifest'), JSON.parse(atob(atob(data.release))).manifest);
      }
      const items = read('revision') === '' ? [] : [makeManifest('v1/Secret/app', undefined, { uid: '1' })];
      return {
        code: 200,
        headers: {},
        body: body ?? Buffer.from(JSON.stringify({ metadata: { name: 'any' }, items })),
      };
    },
    stream: () => Promise.reject(new Error('expected no stream')),
    close: async () => {},
  });
  const session = await withFakeSession({ objects: [] }, async (fake) => fake);
  const cluster = { cluster: { dataDirectory: host.resolvePath('.') } } as KnownCluster;
  const chart = {
    release: 'app',
    path: 'chart',
    namespace: 'shop',
    values: [],
    set: [],
    kubernetesVersion: undefined,
  };
  const error: unknown = await runHelm(
    { ...session, host, api, access: { ...session.access, read: async () => cluster } },
    { operation: 'install', chart, adapt: async (text) => text },
  ).catch((reason) => reason);
  t.ok(methods.includes('DELETE'), 'the marker is removed', { error });
  return { error, calls: read('calls').replaceAll(host.resolvePath('.'), '').trim().split('\n') };
}

t.test('Helm reads a marker before it installs, with the same target flags', async (t) => {
  const { error, calls } = await install(t, '[ $1 = get ] && /bin/cat manifest || echo 1 >revision');
  t.equal(error, undefined);
  t.match(calls, [
    /^get manifest --kubeconfig=\/kubeconfig --namespace=shop -- kubelab-[\w-]{36}$/,
    /^install --kubeconfig=\/kubeconfig .*--namespace=shop /,
  ]);
});

t.test('a Helm that does not see the marker changes nothing', async (t) => {
  for (const script of ['echo "Error: release: not found" >&2; exit 1', 'echo "$@"']) {
    const { error, calls } = await install(t, script);
    t.type(error, WrongClusterError);
    t.equal(calls.length, 1);
  }
});

t.test("a release that is not in the test's cluster afterwards stops the test", async (t) => {
  const { error } = await install(t, '/bin/cat manifest');
  t.type(error, WrongClusterError);
  t.match(error, { message: /helm history app --namespace shop/ });
});

t.test("the commands that only render do not get the user's cluster", async (t) => {
  const host = createHost(t, {
    'bin/kubectl': '#!/bin/sh\necho $KUBECONFIG $HELM_KUBETOKEN $KUBERNETES_SERVICE_HOST',
  });
  const env = { ...host.env, KUBECONFIG: 'own', HELM_KUBETOKEN: 'own', KUBERNETES_SERVICE_HOST: 'own' };
  const output = await runTool({ ...host, env }, { tool: 'kustomize', parameters: ['.'] });
  t.equal(Buffer.from(output).toString(), '/nonexistent/kubeconfig\n');
});
