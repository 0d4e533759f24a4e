import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { SpanRecord } from '@kubelab/telemetry';
import t from 'tap';
import { root, testCluster } from '../src/cluster.js';
import { findKubernetesBinary } from '../src/kubernetes.js';
import { mustRun, until } from '../src/run.js';

/**
 * Runs kube-scheduler, kube-controller-manager and the programs in examples/own as components of a kubelab
 * cluster. Instances 0 and 1 of each kind are kubelab's, instance 2 is the upstream binary, and instance 3 is
 * the example program.
 */
const cluster = testCluster({ port: 11_443, nodes: 2 });
const kubectl = cluster.kubectl();
const waitOptions = { timeoutMs: 90_000 };
const componentKinds = ['scheduler', 'controller-manager'];
const builtInInstances = componentKinds.flatMap((kind) => [`${kind}-0`, `${kind}-1`]);
const upstreamInstances = componentKinds.map((kind) => `${kind}-2`);
const examplePath = (name: string) => join(root, 'examples/own', name);

t.setTimeout(600_000);
t.teardown(() => cluster.remove());

const runOnEach = (names: readonly string[], ...command: readonly string[]) =>
  Promise.all(names.map((name) => cluster.kubelab(...command, name)));
const untilRole = (name: string, role: string) =>
  until(`${name} is ${role}`, async () => (await cluster.component(name)).role === role, waitOptions);
const pidOf = (name: string) =>
  until(`${name} runs`, async () => (await cluster.component(name)).pid ?? false, waitOptions);
const survivingPodUids = () =>
  kubectl('get', 'pods', '-l', 'kept', '-o', 'jsonpath={.items[*].metadata.uid}');
const untilActive = (kind: string, namePattern: RegExp) =>
  until(
    `${namePattern} is active`,
    async () => namePattern.test((await cluster.waitForRole(kind, 'active')).name),
    waitOptions,
  );
const waitForRollout = (name: string) => kubectl('rollout', 'status', `deployment/${name}`, '--timeout=50s');
const childPidsOf = async (name: string) =>
  (await mustRun('pgrep', ['-P', String(await pidOf(name))])).trim().split('\n');
/** The state in /proc: `T` is stopped, and `Z` has exited. */
const processStateOf = (pid: string) =>
  existsSync(`/proc/${pid}`) ? /\) (\w)/.exec(readFileSync(`/proc/${pid}/stat`, 'utf8'))?.[1] : 'Z';

/** A workload whose pods must survive the switch between controller-managers. */
const survivingWorkload = (kind: string) => `apiVersion: apps/v1
kind: ${kind}
metadata: { name: ${kind.toLowerCase()} }
spec:
  selector: { matchLabels: { kept: ${kind} } }
  template:
    metadata: { labels: { kept: ${kind} }, annotations: { escapedByGo: a && b } }
    spec: { terminationGracePeriodSeconds: 1, containers: [{ name: echo, image: kubelab/echo }] }
`;
let podUidsBefore = '';

const deploymentWithPvc = (name: string) => `apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: ${name} }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: ${name} }
spec:
  selector: { matchLabels: { app: ${name} } }
  template:
    metadata: { labels: { app: ${name} } }
    spec:
      terminationGracePeriodSeconds: 1
      volumes: [{ name: data, persistentVolumeClaim: { claimName: ${name} } }]
      containers: [{ name: echo, image: kubelab/echo }]
`;

t.test("upstream components join as standbys, and take over when kubelab's components stop", async (t) => {
  const programs = [
    await findKubernetesBinary('kube-scheduler'),
    await findKubernetesBinary('kube-controller-manager'),
  ];
  await cluster.up();
  await kubectl.result(
    ['apply', '-f', '-'],
    ['Deployment', 'StatefulSet', 'DaemonSet'].map(survivingWorkload).join('---\n'),
  );
  await Promise.all(
    componentKinds.map((kind, index) => cluster.kubelab('add', kind, '--program', programs[index] ?? '')),
  );
  for (const kind of componentKinds) await untilRole(`${kind}-2`, 'standby');
  await until('four pods exist', async () => (await survivingPodUids()).split(' ').length === 4, waitOptions);
  podUidsBefore = await survivingPodUids();
  // Pause kubelab's instances first, so that their Leases are not released and still carry their addresses.
  await runOnEach(builtInInstances, 'pause');
  await Promise.all(componentKinds.map((kind) => untilActive(kind, /-2$/)));
  t.equal(
    await until(
      '`kubelab which` succeeds',
      () => cluster.kubelab('which', 'active', 'scheduler'),
      waitOptions,
    ),
    'scheduler-2\n',
  );
  await runOnEach(builtInInstances, 'kill', '--no-wait');
  for (const name of builtInInstances) await untilRole(name, 'standby');
});

t.test('the example scheduler and controller work without a Lease', async (t) => {
  const invalidAddResult = cluster.kubelabResult(
    'add',
    'scheduler',
    '--program',
    await findKubernetesBinary('kube-scheduler'),
    '--',
    '--no-such-flag',
  );
  await cluster.kubelab('add', 'controller-manager', '--program', examplePath('controller.mjs'));
  t.match(await invalidAddResult, {
    code: 1,
    stderr: /removed again: .*kube-scheduler ended with exit code 1.*no-such-flag/s,
  });
  await cluster.kubelab('add', 'scheduler', '--program', examplePath('scheduler.mjs'));
  for (const kind of componentKinds) await untilRole(`${kind}-3`, 'serving');
  await kubectl('apply', '-f', examplePath('pods.yaml'));
  await waitForRollout('own');
  // The four earlier pods are spread 2:2 or 1:3. Either way, the two new pods balance the nodes.
  const nodes = (await kubectl.json('get', 'pods')).items().map((pod) => pod.at('spec.nodeName'));
  t.strictSame(nodes.sort(), ['node-1', 'node-1', 'node-1', 'node-2', 'node-2', 'node-2']);
  const readSchedulerLog = () => cluster.kubelab('logs', 'scheduler-3');
  await until(
    'the decision is logged',
    async () => / goes to node-\d/.test(await readSchedulerLog()),
    waitOptions,
  );
  await kubectl('create', 'configmap', 'counted', '--from-literal=a=1', '--from-literal=b=2');
  await kubectl('label', 'configmap', 'counted', 'count-keys=');
  const getKeyCount = async () =>
    (await kubectl.json('get', 'configmap', 'counted')).at('metadata.annotations.keys');
  t.equal(await until('the keys are counted', getKeyCount, waitOptions), '2');
});

t.test('the replacement components roll out a Deployment with a local volume, in one trace', async (t) => {
  const manifestPath = join(cluster.dataDirectory, 'web.yaml');
  writeFileSync(manifestPath, deploymentWithPvc('web'));
  const spans: SpanRecord[] = JSON.parse(
    await cluster.kubelab('trace', 'apply', '-f', manifestPath, '-o', 'json'),
  );
  await waitForRollout('web');
  /** Returns the component and the user that sent the request with this span name. */
  const senderOf = (name: string) => {
    const { parentSpanId, attributes } = spans.find((span) => span.name === name) ?? {};
    return [spans.find(({ spanId }) => spanId === parentSpanId)?.instance, attributes?.['enduser.id']];
  };
  t.strictSame(senderOf('POST pods'), [
    'controller-manager-2',
    'system:serviceaccount:kube-system:replicaset-controller',
  ]);
  t.strictSame(senderOf('POST pods/binding'), ['scheduler-2', 'system:kube-scheduler']);
  const [pod] = (await kubectl.json('get', 'pods', '-l', 'app=web')).items();
  t.match(
    (await cluster.kubelabResult('why', String(pod?.at('metadata.name')))).stderr,
    /by .*kube-scheduler/,
  );
  await kubectl('set', 'env', 'deployment/web', 'ROUND=2');
  await waitForRollout('web');
  await kubectl('delete', '-f', manifestPath, '--wait=false');
  const countVolumes = async () => (await kubectl.json('get', 'persistentvolumes')).items().length;
  await until('the volume is deleted', async () => (await countVolumes()) === 0, waitOptions);
  t.equal(await survivingPodUids(), podUidsBefore, 'the takeover has replaced no pod');
});

t.test('`pause` stops a custom program, which exits when its wrapper process is killed', async (t) => {
  // kubelab runs a custom program through a wrapper process with two children: the program, and a watchdog
  // that kills the program if the wrapper exits.
  const childPids = await childPidsOf('scheduler-3');
  await cluster.kubelab('pause', 'scheduler-3');
  t.match(childPids.map(processStateOf).sort(), ['S', 'T'], 'the program is stopped, the watchdog is not');
  process.kill(await pidOf('scheduler-3'), 'SIGKILL');
  await until(
    'the children exit',
    async () => childPids.every((pid) => processStateOf(pid) === 'Z'),
    waitOptions,
  );
});

t.test('kubelab components take over again', async (t) => {
  await runOnEach(upstreamInstances, 'kill', '--no-wait');
  // Otherwise Kubernetes' programs would compete for the Leases after their restart.
  await runOnEach(upstreamInstances, 'stop');
  await Promise.all(componentKinds.map((kind) => untilActive(kind, /-[01]$/)));
  await kubectl('create', 'deployment', 'again', '--image=kubelab/echo');
  await waitForRollout('again');
  const [pod] = (await kubectl.json('get', 'pods', '-l', 'app=again')).items();
  t.match(await cluster.kubelab('why', String(pod?.at('metadata.name'))), /node-\d/);
  t.equal(await survivingPodUids(), podUidsBefore);
});
