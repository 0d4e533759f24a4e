import t from 'tap';
import { testCluster, unreplicatedConfig } from '../src/cluster.js';
import { untilPodsReady, waitTimeoutMs, writeClusterIpEcho } from '../src/echo.js';
import { detectClusterIpHttpPort } from '../src/low-ports.js';
import { until } from '../src/run.js';

/**
 * Tests NetworkPolicies in the process runtime, where pods are host processes.
 * services/kubelet/test/runtime-suite/namespace-policies.test.ts tests packet filtering in the namespace
 * runtime.
 */
const cluster = testCluster({
  port: 16_843,
  nodes: 1,
  config: { ...unreplicatedConfig, without: ['cloud-controller-manager', 'dashboard'] },
});

t.teardown(() => cluster.remove());

const clientPod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'client', labels: { app: 'client' } },
  spec: { containers: [{ name: 'main', image: 'busybox', command: ['sh', '-c', 'exec sleep 600'] }] },
};
const policyAllowing = (app: string) => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { name: 'echo' },
  spec: {
    podSelector: { matchLabels: { app: 'echo' } },
    ingress: [{ from: [{ podSelector: { matchLabels: { app } } }] }],
  },
});
/** Sends a request to the Service, and prints the HTTP status or the error code. */
const requestScript = `require('node:http')
  .get({ host: process.env.ECHO_SERVICE_HOST, port: process.env.ECHO_SERVICE_PORT }, (answer) => console.log(answer.resume().statusCode))
  .on('error', (error) => console.log(error.code))`;

t.test('a policy decides which pods reach a Service, and `kubelab why` names the policy', async (t) => {
  await cluster.up();
  const kubectl = cluster.kubectl();
  await kubectl('apply', '-f', writeClusterIpEcho(cluster.dataDirectory));
  await untilPodsReady(kubectl, 3);
  const apply = async (object: object) => {
    await kubectl.applyText(JSON.stringify(object));
  };
  await apply(clientPod);
  await kubectl('wait', '--for=condition=Ready', 'pod/client', `--timeout=${waitTimeoutMs / 1000}s`);
  const sendRequest = async (...envArguments: readonly string[]) =>
    (await kubectl('exec', 'client', '--', 'env', ...envArguments, 'node', '-e', requestScript)).trim();
  const waitForResult = (expected: string) =>
    until(`the answer is ${expected}`, async () => (await sendRequest()) === expected, {
      timeoutMs: waitTimeoutMs,
    });
  const runWhy = () => cluster.kubelabResult('why', 'client', '--to', 'service/echo:80');

  await waitForResult('200');
  await apply(policyAllowing('other'));
  await waitForResult('ECONNRESET');
  // The runtime uses NODE_OPTIONS to make Node.js connect from the pod's IP. Without that variable, the
  // client connects from the machine's address, like a non-Node.js program. The policy must still block it.
  t.equal(
    await sendRequest('--unset=NODE_OPTIONS', `ECHO_SERVICE_PORT=${await detectClusterIpHttpPort()}`),
    'ECONNRESET',
  );
  const blockedResult = await runWhy();
  t.equal(blockedResult.code, 1);
  t.match(blockedResult.stdout, /blocked by NetworkPolicy default\/echo/);
  await apply(policyAllowing('client'));
  await waitForResult('200');
  const allowedResult = await runWhy();
  t.equal(allowedResult.code, 0);
  t.match(allowedResult.stdout, /allowed by rule 1 of NetworkPolicy default\/echo/);
});

t.test('`services` prints the URL of a NodePort', async (t) => {
  const kubectl = cluster.kubectl();
  await kubectl('create', 'service', 'nodeport', 'listed', '--tcp=80');
  const nodePort = (await kubectl.json('get', 'service', 'listed')).at('spec.ports.0.nodePort');
  t.match(JSON.parse(await cluster.kubelab('services', 'listed', '-o', 'json')), [
    { name: 'listed', url: `http://127.0.0.1:${nodePort}` },
  ]);
  t.match(await cluster.kubelabResult('services', 'listed', '-n', 'kube-system'), {
    code: 1,
    stderr: 'there is no Service or Ingress listed in the namespace kube-system',
  });
});
