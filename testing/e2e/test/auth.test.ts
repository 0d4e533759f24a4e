import { readdirSync, readFileSync } from 'node:fs';
import { get } from 'node:https';
import { join } from 'node:path';
import t from 'tap';
import { testCluster, unreplicatedConfig } from '../src/cluster.js';
import { type HttpResponse, readResponse } from '../src/http.js';
import { until } from '../src/run.js';

/**
 * Tests authentication and authorization in a multi-process cluster, for users and pods:
 * certificates, tokens and roles. kubectls.test.ts has the commands that need a stock kubectl.
 */
const cluster = testCluster({ port: 17_640, nodes: 1, config: unreplicatedConfig });
const waitTimeoutMs = 60_000;
const kubectl = cluster.kubectl();

t.teardown(() => cluster.remove());

function listPodsWith(token: string): Promise<HttpResponse> {
  const url = `https://127.0.0.1:${cluster.port}/api/v1/pods`;
  const headers = { authorization: `Bearer ${token}` };
  return readResponse(get(url, { ca: cluster.certificate('admin').ca, headers, agent: false }), url);
}

const apply = (manifest: string) => kubectl.applyText(manifest);

const mountPath = '/var/run/secrets/kubernetes.io/serviceaccount';
/** A pod that declares the same token volume that the ServiceAccount admission plugin adds. */
const podManifest = `
apiVersion: v1
kind: Pod
metadata: { name: in-cluster }
spec:
  serviceAccountName: robot
  terminationGracePeriodSeconds: 1
  containers:
    - name: main
      image: kubelab/echo
      volumeMounts: [{ name: api, mountPath: ${mountPath}, readOnly: true }]
  volumes:
    - name: api
      projected:
        sources:
          - serviceAccountToken: { path: token, expirationSeconds: 3607 }
          - configMap: { name: kube-root-ca.crt, items: [{ key: ca.crt, path: ca.crt }] }
          - downwardAPI: { items: [{ path: namespace, fieldRef: { fieldPath: metadata.namespace } }] }
`;

/**
 * A program that calls the API like any program in a pod: by the Service's address, with the mounted token
 * and CA. The pod runs as a host process, so KUBELAB_MOUNTS maps its mount paths to host folders.
 */
const apiClientScript = `
const { readFileSync } = require('node:fs');
const { get } = require('node:https');
const folder = JSON.parse(process.env.KUBELAB_MOUNTS)['${mountPath}'];
const read = (name) => readFileSync(folder + '/' + name, 'utf8');
const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = process.env;
const path = '/api/v1/namespaces/' + read('namespace') + '/configmaps/kube-root-ca.crt';
const headers = { authorization: 'Bearer ' + read('token') };
get({ host, port, path, ca: read('ca.crt'), headers }, (answer) => {
  console.log(answer.statusCode);
  process.exit();
});
`;

t.test('the cluster starts', async (t) => {
  await cluster.up();
  await cluster.untilReady();
  await kubectl('create', 'serviceaccount', 'robot');

  t.test('a program in a pod can call the API with its mounted token', async () => {
    await kubectl('create', 'role', 'reader', '--verb=get,list', '--resource=configmaps');
    await kubectl('create', 'rolebinding', 'reader', '--role=reader', '--serviceaccount=default:robot');
    await apply(podManifest);
    await kubectl('wait', 'pod/in-cluster', '--for=condition=Ready', '--timeout=60s');
    const requestFromPod = async () =>
      (await kubectl('exec', 'in-cluster', '--', 'node', '-e', apiClientScript)).trim();
    await until('the binding grants access', async () => (await requestFromPod()) === '200', {
      timeoutMs: waitTimeoutMs,
    });
    await kubectl('delete', 'rolebinding', 'reader');
    await until('access is revoked', async () => (await requestFromPod()) === '403', {
      timeoutMs: waitTimeoutMs,
    });
    await kubectl('delete', 'pod', 'in-cluster');
    await kubectl('delete', 'role', 'reader');
  });

  t.test('token Secrets get a token, or are removed if their service account does not exist', async (t) => {
    const tokenSecretManifest = (name: string, account: string) => `
apiVersion: v1
kind: Secret
metadata: { name: ${name}, annotations: { kubernetes.io/service-account.name: ${account} } }
type: kubernetes.io/service-account-token
---`;
    await apply(`${tokenSecretManifest('kept', 'robot')}${tokenSecretManifest('orphan', 'ghost')}`);
    const readToken = async () => (await kubectl.json('get', 'secret', 'kept')).at('data.token');
    const encodedToken = await until('the Secret has a token', readToken, { timeoutMs: waitTimeoutMs });
    const token = Buffer.from(String(encodedToken), 'base64').toString();
    t.match(await listPodsWith(token), { code: 403, body: 'system:serviceaccount:default:robot' });
    const listSecretNames = async () => kubectl('get', 'secrets', '-o', 'name');
    await until(
      'the Secret without an account is deleted',
      async () => !(await listSecretNames()).includes('orphan'),
      {
        timeoutMs: waitTimeoutMs,
      },
    );
    await kubectl('delete', 'secret', 'kept');
    const isTokenRejected = async () => (await listPodsWith(token)).code === 401;
    await until('the token of the deleted Secret is rejected', isTokenRejected, { timeoutMs: waitTimeoutMs });
  });

  t.test('expired bootstrap tokens are deleted automatically', async (t) => {
    const bootstrapTokenManifest = (id: string, expiration: string) => `
apiVersion: v1
kind: Secret
metadata: { name: bootstrap-token-${id}, namespace: kube-system }
type: bootstrap.kubernetes.io/token
stringData:
  token-id: ${id}
  token-secret: 0123456789abcdef
  usage-bootstrap-authentication: "true"
  expiration: "${expiration}"
---`;
    await apply(
      `${bootstrapTokenManifest('aaaaaa', '2020-01-01T00:00:00Z')}${bootstrapTokenManifest('bbbbbb', '2099-01-01T00:00:00Z')}`,
    );
    const listSecretNames = () => kubectl('get', 'secrets', '-n', 'kube-system', '-o', 'name');
    const isExpiredTokenGone = async () => !(await listSecretNames()).includes('aaaaaa');
    await until('the expired token is deleted', isExpiredTokenGone, { timeoutMs: waitTimeoutMs });
    t.match(await listSecretNames(), 'bootstrap-token-bbbbbb');
  });

  t.test('every component had the necessary permissions, and no log contains a token', async (t) => {
    const logFolder = join(cluster.dataDirectory, 'logs');
    for (const name of readdirSync(logFolder)) {
      const text = readFileSync(join(logFolder, name), 'utf8');
      const forbiddenLines = text.split('\n').filter((line) => line.includes('is forbidden: User'));
      t.strictSame(forbiddenLines, [], `${name}: nothing was refused`);
      t.notMatch(text, /eyJ[\w-]+\.eyJ/, `${name}: no token`);
    }
  });
});
