// Joins an upstream kubelet to a kubelab cluster with kubeadm. The cluster and the node run in separate
// network namespaces. The pod "real" runs on the upstream node, and the pod "own" on kubelab's node.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { unmetRequirements } from '@kubelab/kubelet';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { testCluster, unreplicatedConfig } from '../src/cluster.js';
import { fetchFromCondaForge } from '../src/foreign-clients.js';
import {
  missingNodePrerequisites,
  nodeImage,
  type RealNode,
  startRealNode,
  writeBusyboxImage,
} from '../src/real-node.js';
import { mustRun, run, runInBackground, until } from '../src/run.js';

const waitOptions = { timeoutMs: 120_000 };
const [hostIp, nodeIp] = ['192.168.77.1', '192.168.77.2'];
// 'rights' stands for root's capabilities.
const missingRequirements = [
  ...(await unmetRequirements(createRealWorld({ host: 'test' }), ['rights'])),
  ...missingNodePrerequisites(),
];
const isIsolated = process.argv[2] === 'isolated';
if (missingRequirements.length > 0) {
  t.pass(t.name, { skip: `needs ${missingRequirements.join('; ')}` });
  process.exit();
}
const fetchBinFolder = async (name: string) => join(await fetchFromCondaForge(`${name}=1.34.3`), 'bin');
const binFolders = [
  await fetchBinFolder('kubernetes-client'),
  await fetchBinFolder('kubernetes-node'),
] as const;
// Run this file again in a new network namespace, because the test changes routes and sysctls.
if (!isIsolated) {
  const command = ['--net', process.execPath, fileURLToPath(import.meta.url), 'isolated'];
  process.exit(spawnSync('unshare', command, { stdio: 'inherit' }).status ?? 1);
}

const serviceAccountPath = '/var/run/secrets/kubernetes.io/serviceaccount';
/** Sends the request that a kubelet sends before its certificate expires. */
const renewalScript = `
  key='-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout /run/renewal.key'
  request=$(openssl req -new $key -subj /O=system:nodes/CN=system:node:real-1 | base64 -w0)
  kubectl --kubeconfig /etc/kubernetes/kubelet.conf --cache-dir /run/kubectl create --validate=false -f - <<END
  apiVersion: certificates.k8s.io/v1
  kind: CertificateSigningRequest
  metadata: {name: renewal}
  spec: {request: $request, signerName: kubernetes.io/kube-apiserver-client-kubelet, usages: [digital signature, client auth]}
END`;
const cluster = testCluster({ port: 12_443, nodes: 1, config: unreplicatedConfig });
const kubectl = cluster.kubectl(join(binFolders[0], 'kubectl'));
const execInPod = (pod: string, line: string) => kubectl('exec', pod, '--', 'sh', '-c', line);
const readField = (object: string, path: string) => kubectl('get', object, '-o', `jsonpath={${path}}`);
const fetchFromPod = (pod: string, url: string) =>
  until(`${pod} gets ${url}`, () => execInPod(pod, `timeout 5 wget -qO- ${url}`), waitOptions);

async function connectToHost(node: RealNode): Promise<void> {
  const hostCommands = [
    'ip link set lo up',
    'sysctl -w net.ipv4.ip_forward=1',
    `ip link add lan type veth peer name eth0 netns ${node.pid}`,
    `ip address add ${hostIp}/24 dev lan`,
    'ip link set lan up',
  ];
  await mustRun('sh', ['-ec', hostCommands.join('\n')]);
  await node.shell(
    `ip address add ${nodeIp}/24 dev eth0; ip link set eth0 up; ip route add default via ${hostIp}`,
  );
}

/** Starts a pod that serves its name at port 8080, behind a Service of that name. */
async function startWebPod(name: string, nodeName: string): Promise<void> {
  const script = `mkdir /www; echo ${name} >/www/index.html; httpd -p 8080 -h /www; echo started; cat`;
  const container = { name: 'main', image: nodeImage, command: ['sh', '-c', script], stdin: true };
  const nodeSelector = { 'kubernetes.io/hostname': nodeName };
  const spec = { nodeSelector, terminationGracePeriodSeconds: 1, containers: [container] };
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name, labels: { app: name } }, spec };
  await mustRun(kubectl.path, ['create', '-f', '-'], {
    env: { KUBECONFIG: cluster.kubeconfig },
    input: JSON.stringify(pod),
  });
  await kubectl('expose', 'pod', name, '--port', '80', '--target-port', '8080');
}

/** Returns the HTTP status of the API's response to a client without credentials. */
async function anonymousStatus(path: string): Promise<string> {
  const flags = ['-sk', '--noproxy', '*', '-o', '/dev/null', '-w', '%{http_code}'];
  return mustRun('curl', [...flags, `https://${hostIp}:${cluster.port}/api/v1/namespaces/${path}`]);
}

const node = await startRealNode('real-1', binFolders);
t.teardown(async () => {
  if (!t.passing()) t.comment(await node.logs());
  await node.remove();
  await cluster.remove();
});

t.test('the node joins with the commands that `kubelab join-command` prints', async (t) => {
  await connectToHost(node);
  await cluster.up('--runtime', 'namespace', '--advertise-address', hostIp);
  await writeBusyboxImage(join(cluster.dataDirectory, 'busybox'));
  await cluster.kubelab('image', 'load', join(cluster.dataDirectory, 'busybox'));
  t.equal(
    await anonymousStatus('kube-public/configmaps/cluster-info'),
    '403',
    'no anonymous access at first',
  );

  const joinSteps = JSON.parse(await cluster.kubelab('join-command', '-o', 'json'));
  t.equal(await anonymousStatus('kube-public/configmaps/cluster-info'), '200');
  t.equal(await anonymousStatus('kube-public/configmaps/kube-root-ca.crt'), '403');
  await node.shell(joinSteps.network.join('\n'));
  node.startKubelet();
  t.match(await node.shell(`${joinSteps.join} --ignore-preflight-errors SystemVerification`), 'has joined');
  // kube-proxy must not change the conntrack limit, which is global to the machine.
  node.startDaemon('kube-proxy', `exec ${joinSteps.kubeProxy} --conntrack-max-per-core 0`);
  await Promise.all([startWebPod('real', 'real-1'), startWebPod('own', 'node-1')]);
  await until(
    'both pods are ready',
    () => kubectl('wait', '--for=condition=Ready', 'pod/real', 'pod/own'),
    waitOptions,
  );
  t.match(await readField('node/real-1', '.spec.podCIDR'), /^10\.\d+\.128\.0\/24$/);
});

t.test('kubeadm makes and lists tokens; a kubelet may renew its certificate', async (t) => {
  const kubeadmToken = (...args: string[]) =>
    node.shell(`kubeadm token ${args.join(' ')} --kubeconfig /run/admin.conf`);
  await node.shell(`sed s/127.0.0.1/${hostIp}/ ${cluster.kubeconfig} >/run/admin.conf`);
  const [tokenId] = (await kubeadmToken('create')).split('.');
  t.match(
    await kubeadmToken('list'),
    new RegExp(`^(?=[^]*${tokenId}\\.)(?=[^]*made by kubelab join-command)`),
  );
  const getClusterInfo = () => kubectl('get', '-n', 'kube-public', 'configmap', 'cluster-info', '-o', 'yaml');
  await until(
    'the cluster-info ConfigMap is signed',
    async () => (await getClusterInfo()).includes(`jws-kubeconfig-${tokenId}`),
    waitOptions,
  );

  await node.shell(renewalScript);
  const isSigned = () => readField('csr/renewal', '.status.certificate').then((text) => text !== '');
  await until('the certificate is renewed', isSigned, waitOptions);
  t.match(await readField('csr/renewal', '.status.conditions[0].message'), 'self kubelet client');
});

t.test('logs, exec and attach work through the upstream kubelet', async (t) => {
  t.equal(await kubectl('logs', 'real'), 'started\n');
  t.match((await kubectl.result(['logs', 'real', '--previous'])).stderr, 'previous terminated container');
  const logFollower = kubectl.background('logs', '--follow', '--tail=1', 'real');
  t.teardown(() => logFollower.stop());
  await until('the log is followed', async () => logFollower.output().stdout === 'started\n', waitOptions);
  const attachArgs = ['--kubeconfig', cluster.kubeconfig, 'attach', '-i', 'real'];
  await run(kubectl.path, attachArgs, { input: 'attached\n' });
  await until(
    'the input is in the log',
    async () => logFollower.output().stdout.includes('attached'),
    waitOptions,
  );

  const input = 'x'.repeat(3_000_000);
  for (const webSockets of ['true', 'false']) {
    const env = { KUBECONFIG: cluster.kubeconfig, KUBECTL_REMOTE_COMMAND_WEBSOCKETS: webSockets };
    const command = ['exec', '-i', 'real', '--', 'sh', '-c', 'cat; echo failed >&2; exit 3'];
    const { code, stdout, stderr } = await run(kubectl.path, command, { env, input });
    t.strictSame(
      [code, stdout === input, stderr.split('\n')[0]],
      [3, true, 'failed'],
      `WebSocket: ${webSockets}`,
    );
  }
  const ttyCommand = `${kubectl.path} --kubeconfig ${cluster.kubeconfig} exec -it real -- sh -c 'until stty size | grep 31; do sleep 0.1; done'`;
  t.match(await mustRun('script', ['-qec', `stty rows 31 cols 91; ${ttyCommand}`, '/dev/null']), '31 91');
  t.match((await kubectl.result(['exec', 'real', '--', 'absent'])).stderr, 'executable file not found');
});

t.test('port-forward and the pod, Service and node proxies reach the upstream node', async (t) => {
  for (const [port, webSockets] of Object.entries({ 18080: 'true', 18081: 'false' })) {
    const env = { KUBECONFIG: cluster.kubeconfig, KUBECTL_PORT_FORWARD_WEBSOCKETS: webSockets };
    const portForward = runInBackground(kubectl.path, ['port-forward', 'real', `${port}:8080`], { env });
    t.teardown(() => portForward.stop());
    const fetchForwarded = () => mustRun('curl', ['-fsS', '--noproxy', '*', `http://127.0.0.1:${port}/`]);
    t.equal(
      await until('the port is forwarded', fetchForwarded, waitOptions),
      'real\n',
      `WebSocket: ${webSockets}`,
    );
  }
  const getRaw = (path: string) => kubectl('get', '--raw', `/api/v1/${path}`);
  t.equal(await getRaw('namespaces/default/pods/real:8080/proxy/'), 'real\n');
  t.equal(await getRaw('namespaces/default/services/real/proxy/'), 'real\n');
  t.equal(await getRaw('nodes/real-1/proxy/healthz'), 'ok');
  await t.rejects(getRaw('namespaces/default/pods/real:81/proxy/'), /connection refused/);
});

t.test('pods reach the API, DNS, and the pods and Services of the other node', async (t) => {
  t.equal(await fetchFromPod('real', 'http://own'), 'own\n');
  t.equal(await fetchFromPod('own', 'http://real'), 'real\n');
  t.equal(await fetchFromPod('real', `http://${await readField('pod/own', '.status.podIP')}:8080`), 'own\n');
  t.equal(await fetchFromPod('own', `http://${await readField('pod/real', '.status.podIP')}:8080`), 'real\n');
  // busybox has no usable TLS, so the node's curl runs in the network of the pod.
  const [token, address] = (
    await execInPod('real', `cat ${serviceAccountPath}/token; echo; echo $KUBERNETES_SERVICE_HOST`)
  ).split('\n');
  const curlCommand = `curl -fsS --cacert /etc/kubernetes/pki/ca.crt -H 'Authorization: Bearer ${token}'`;
  t.match(
    await node.shell(`nsenter --net=$(ls -d /run/netns/*) ${curlCommand} https://${address}/apis`),
    'APIGroupList',
  );
});

// `kubectl top` must report the usage that the upstream kubelet measures.
t.test('top', async (t) => {
  t.match(
    await until('the node is measured', () => kubectl('top', 'node', 'real-1'), waitOptions),
    /real-1 +\d+m /,
  );
  t.match(
    await until('the pod is measured', () => kubectl('top', 'pod', 'real'), waitOptions),
    /real +\d+m +\d+Mi/,
  );
});

t.test('the node can be drained and deleted, and logs and exec fail while its kubelet is down', async (t) => {
  await kubectl('drain', 'real-1', '--force');
  t.equal(await kubectl('get', 'pods', '-o', 'name'), 'pod/own\n');
  await node.shell('kill -9 $(cat /run/kubelet.pid)');
  await kubectl('run', 'late', '--image', nodeImage, '--overrides', '{"spec":{"nodeName":"real-1"}}');
  await t.rejects(kubectl('logs', 'late'), /10250: connect ECONNREFUSED/);
  await t.rejects(kubectl('exec', 'late', '--', 'true'), /10250: connect ECONNREFUSED/);
  const hasRoute = async () => (await mustRun('ip', ['route'])).includes(`via ${nodeIp}`);
  t.ok(await hasRoute());
  await kubectl('delete', 'node', 'real-1');
  await until('the route is gone', async () => !(await hasRoute()), waitOptions);
});
