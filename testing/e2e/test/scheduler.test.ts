import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { testCluster, unreplicatedConfig } from '../src/cluster.js';
import { kubeJson } from '../src/kubectl.js';
import { until } from '../src/run.js';

/**
 * The scheduler with real apiservers and kubelets: why pods are pending, what unblocks
 * them, and the events about it.
 */
const cluster = testCluster({
  port: 18_443,
  nodes: 2,
  config: { ...unreplicatedConfig, schedulers: 2, without: ['cloud-controller-manager', 'dashboard'] },
});
const waitOptions = { timeoutMs: 60_000 };

t.teardown(() => cluster.remove());

const podManifest = (name: string, spec: Record<string, unknown>, cpu = '10m') =>
  JSON.stringify({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, labels: { app: name } },
    spec: {
      terminationGracePeriodSeconds: 1,
      containers: [
        { name: 'main', image: 'busybox', args: ['-c', 'sleep 1000'], resources: { requests: { cpu } } },
      ],
      ...spec,
    },
  });

const apply = (manifest: string) => cluster.kubectl().applyText(manifest);

const nodeOf = async (name: string) => (await cluster.kubectl().json('get', 'pod', name)).at('spec.nodeName');
const schedulingMessageOf = async (name: string) => {
  const pod = await cluster.kubectl().json('get', 'pod', name);
  const conditions = kubeJson({ items: pod.at('status.conditions') ?? [] }).items();
  return conditions.find((condition) => condition.at('type') === 'PodScheduled')?.at('message');
};

t.test('pending pods are explained, and scheduling survives a failover', { timeout: 240_000 }, async (t) => {
  await cluster.up();
  const kubectl = cluster.kubectl();

  await apply(podManifest('selective', { nodeSelector: { disk: 'ssd' } }));
  const expectedMessage =
    "0/2 nodes are available: 2 node(s) didn't match Pod's node affinity/selector. no new claims to deallocate, preemption: 0/2 nodes are available: 2 Preemption is not helpful for scheduling.";
  await until(
    'the condition is set',
    async () => (await schedulingMessageOf('selective')) === expectedMessage,
    waitOptions,
  );
  const events = await until(
    'an event is recorded',
    async () => {
      const text = await kubectl('get', 'events', '--field-selector', 'involvedObject.name=selective');
      return text.includes('FailedScheduling') && text;
    },
    waitOptions,
  );
  t.ok(events.includes(expectedMessage));

  const whyResult = await cluster.kubelabResult('why', 'selective', '-o', 'json');
  t.equal(whyResult.code, 1);
  const [decision] = kubeJson({ items: JSON.parse(whyResult.stdout) }).items();
  t.equal(decision?.at('outcome'), 'unschedulable');
  // `refused` lists the filter plugins that rejected nodes, each with the nodes that it rejected.
  t.equal(decision?.at('refused.0.plugin'), 'NodeAffinity');
  t.strictSame(
    new Set([decision?.at('refused.0.nodes.0'), decision?.at('refused.0.nodes.1')]),
    new Set(['node-1', 'node-2']),
  );

  await kubectl('label', 'node', 'node-2', 'disk=ssd');
  await until('the pod is on node-2', async () => (await nodeOf('selective')) === 'node-2', waitOptions);
  t.match(await cluster.kubelab('why', 'selective'), /was scheduled to node-2/);

  await kubectl('cordon', 'node-1');
  await kubectl('cordon', 'node-2');
  await apply(podManifest('waiting', {}));
  await until(
    'the condition says that the nodes are unschedulable',
    async () => String(await schedulingMessageOf('waiting')).includes('2 node(s) were unschedulable'),
    waitOptions,
  );
  const manifestPath = join(cluster.dataDirectory, 'what-if.json');
  writeFileSync(manifestPath, podManifest('question', { tolerations: [{ operator: 'Exists' }] }));
  t.match(await cluster.kubelab('why', '-f', manifestPath), /would be scheduled to node-[12]/);
  t.notOk((await kubectl('get', 'pods')).includes('question'), '`kubelab why -f` creates no pod');
  await cluster.kubelab('kill', (await cluster.waitForRole('scheduler', 'active')).name);
  await kubectl('uncordon', 'node-1');
  await until('the pod is on node-1', async () => (await nodeOf('waiting')) === 'node-1', waitOptions);
  t.match(
    await cluster.kubelab('why', 'selective'),
    /was scheduled to node-2/,
    'the earlier decision is still recorded after the scheduler was killed',
  );
});

t.test('a high-priority pod preempts a low-priority pod', { timeout: 120_000 }, async (t) => {
  const kubectl = cluster.kubectl();
  await kubectl('uncordon', 'node-2');
  const cpus = String((await kubectl.json('get', 'node', 'node-1')).at('status.allocatable.cpu'));
  // More than half of a node, so that two of these pods do not fit on one node.
  const largeCpuRequest = `${Math.floor(Number.parseInt(cpus, 10) * 600)}m`;
  for (const name of ['low-1', 'low-2']) await apply(podManifest(name, {}, largeCpuRequest));
  await until(
    'both low-priority pods are scheduled',
    async () => (await nodeOf('low-1')) !== undefined && (await nodeOf('low-2')) !== undefined,
    waitOptions,
  );
  await apply(podManifest('high', { priorityClassName: 'system-cluster-critical' }, largeCpuRequest));
  const nodeName = await until('the high-priority pod is scheduled', async () => nodeOf('high'), waitOptions);
  const lowPriorityPods = await kubectl.json('get', 'pods', '-l', 'app in (low-1,low-2)');
  const remainingPods = lowPriorityPods
    .items()
    .filter((pod) => pod.at('metadata.deletionTimestamp') === undefined);
  t.equal(remainingPods.length, 1, 'one low-priority pod is preempted');
  t.not(remainingPods[0]?.at('spec.nodeName'), nodeName);
  t.match(
    await kubectl('get', 'events', '--field-selector', 'reason=Preempted'),
    /Preempted by pod [-0-9a-f]+ on node node-[12]/,
  );
});

t.test(
  '`kubelab why` names the client that bound a pod, and reports a stopped scheduler or cluster',
  { timeout: 120_000 },
  async (t) => {
    const runExpectingError = async (...args: string[]) => {
      const { code, stderr } = await cluster.kubelabResult(...args);
      t.equal(code, 1, args.join(' '));
      return stderr;
    };
    await apply(podManifest('by-hand', { schedulerName: 'mine' }));
    const binding = {
      apiVersion: 'v1',
      kind: 'Binding',
      metadata: { name: 'by-hand' },
      target: { name: 'node-2' },
    };
    await cluster.kubectl().result(['create', '-f', '-'], JSON.stringify(binding));
    const reportsBindingClient = async () =>
      /was bound to node-2 by .*kubectl/.test((await cluster.kubelabResult('why', 'by-hand')).stderr);
    await until('why names the client that bound the pod', reportsBindingClient, waitOptions);
    await cluster.kubelab('stop', 'scheduler');
    t.match(await runExpectingError('why', 'by-hand'), /^kubelab: no scheduler is running/);
    await cluster.down();
    t.match(await runExpectingError('why', 'by-hand'), /^kubelab: no cluster is running here/);
    t.match(await runExpectingError('trace', '--limit', '5'), /^kubelab: no cluster is running here/);
  },
);
