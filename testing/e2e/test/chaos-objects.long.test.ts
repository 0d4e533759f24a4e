import t from 'tap';
import { root, testCluster } from '../src/cluster.js';
import { ClusterUnderTest, eventually } from '../src/cluster-under-test.js';
import { faultNames, faultObjects } from '../src/fault-objects.js';

/**
 * Injects every kind of fault as an API object, also while the chaos engine (chaos-0, the component that
 * injects faults) is killed. Afterwards, the consistency checker (`kubelab verdict`) must report no
 * violations.
 */
const cluster = testCluster({ port: 22_443, nodes: 2 });
const inspector = new ClusterUnderTest(cluster);

t.teardown(async () => {
  await inspector.close();
  await cluster.remove();
});

/**
 * For each kind of fault, a check that the fault is in effect. Kinds that are not listed take effect once and
 * heal immediately.
 */
const effectChecks: Readonly<Record<string, () => Promise<boolean>>> = {
  stop: () => inspector.isInState('scheduler-1', 'stopped'),
  pause: () => inspector.isInState('node-2', 'paused'),
  partition: async () =>
    (await inspector.activeFaultsOf('etcd-raft-1')).links['etcd-raft-0']?.[0]?.blocked === true,
  link: async () => (await inspector.activeFaultsOf('apiserver-0')).links['node-1']?.[0]?.delayMs === 100,
  disk: async () => (await inspector.activeFaultsOf('etcd-raft-0')).disk?.fsyncDelayMs === 300,
  clock: async () => (await inspector.activeFaultsOf('scheduler-0')).skewMs === -10_000,
  api: async () =>
    /InternalError/.test((await cluster.kubectl().result(['get', 'secret', 'unlucky'])).stderr),
};

t.test('the cluster starts, the API has Fault objects, and the consistency checker starts', async (t) => {
  await cluster.up();
  await cluster.kubelab('verdict', 'start');
  t.match(await cluster.kubectl()('get', 'crd'), /faults\.chaos\.kubelab\.dev/);
  t.match(await cluster.kubectl()('explain', 'fault.spec.duration'), /heals\s+after\s+this\s+time/);
  await inspector.deployEchoExample();
});

t.test('a pod partition fails in the process runtime, which cannot enforce it', async (t) => {
  const kubectl = cluster.kubectl();
  await kubectl('apply', '-f', `${root}/examples/chaos/pod-partition.yaml`);
  await kubectl('wait', '--for=jsonpath={.status.phase}=Failed', 'fault/pod-partition', '--timeout=60s');
  t.match(
    (await kubectl.json('get', 'fault', 'pod-partition')).at('status.message'),
    /cannot be enforced.*no pod matches/,
  );
  await kubectl('delete', 'fault', 'pod-partition', '--timeout=60s');
});

t.test('all kinds of faults can be active at once, and deleting their objects heals them', async (t) => {
  const kubectl = cluster.kubectl();
  const getStatusField = (name: string, field: string) =>
    kubectl('get', 'fault', name, '-o', `jsonpath={.status.${field}}`);
  t.match(await kubectl.result(['apply', '-f', '-'], faultObjects), { code: 0 });
  for (const name of faultNames)
    await eventually(`fault/${name} is in force`, async () => {
      const phase = await getStatusField(name, 'phase');
      const hasEffect = effectChecks[name];
      return hasEffect === undefined
        ? phase === 'Injected' || phase === 'Healed'
        : phase === 'Injected' && hasEffect();
    });
  await eventually('the fault with a schedule is injected again', async () => {
    return (await getStatusField('pods', 'injections')) === '2';
  });
  await eventually(
    'the status counts the affected requests',
    async () => Number(await getStatusField('api', 'hits')) > 0,
  );
  t.match(await kubectl('get', 'faults'), /NAME\s+KIND\s+TARGET\s+PHASE\s+INJECTIONS\s+HITS\s+AGE/);
  t.match(await kubectl('get', 'events', '--field-selector', 'reason=Injected'), /fault\/partition/);
  t.match(await cluster.kubelab('trace', 'fault/partition'), /condition Injected = True/, 'fault is traced');
  const patchArgs = ['patch', 'fault', 'stop', '--type=merge', '-p', '{"spec":{"target":"leader"}}'];
  t.match((await kubectl.result(patchArgs)).stderr, /cannot change/);
  await kubectl('delete', 'faults', '--all', '--timeout=60s');
  t.strictSame(await inspector.faultyComponents(), []);
  await cluster.untilReady();
  await inspector.untilVerdictIsClean(t);
});

t.test('a restarted chaos engine still heals faults, and reapplies them to a restarted target', async (t) => {
  const delayFaultArgs = ['link', 'scheduler-0', 'apiserver', '--delay', '10ms', '--duration', '1h'];
  await cluster.kubelab('chaos', 'inject', ...delayFaultArgs);
  await cluster.kubelab('chaos', 'inject', 'pause', 'node-2', '--duration', '3s');
  const { pid } = await inspector.component('chaos-0');
  await cluster.kubelab('kill', 'chaos-0');
  await cluster.kubelab('kill', 'scheduler-0');
  await eventually('chaos-0 and scheduler-0 are ready again', async () => {
    const engine = await inspector.component('chaos-0');
    return engine.pid !== pid && engine.ready && (await inspector.component('scheduler-0')).ready;
  });
  await eventually('the link is delayed again', async () => {
    return 'apiserver-0' in (await inspector.activeFaultsOf('scheduler-0')).links;
  });
  await eventually('node-2 is resumed', () => inspector.isInState('node-2', 'running'));
  // The command may get no response, because it kills the engine that should respond.
  await cluster.kubelabResult('chaos', 'inject', 'kill', 'chaos-0');
  await eventually('`chaos heal` succeeds', async () => {
    return (await cluster.kubelabResult('chaos', 'heal')).code === 0;
  });
  t.strictSame(await inspector.faultyComponents(), []);
  t.match(await cluster.kubelab('chaos', 'heal'), /no fault was active/);
});

t.test('an unsupported link fault is rejected, and the cluster is healthy after all faults', async (t) => {
  const linkFaultArgs = ['link', 'endpoint-0', 'apiserver-0', '--block'];
  const { code, stderr } = await cluster.kubelabResult('chaos', 'inject', ...linkFaultArgs);
  t.equal(code, 2);
  t.match(stderr, /forwards raw HTTPS traffic.*kill, pause or stop/);
  await inspector.untilFaultFree();
  await cluster.untilReady();
  // Nodes that could not renew their leases have lost their pods. On a busy machine, new pods take some time.
  const rolloutArgs = ['rollout', 'status', 'deployment/echo', '--timeout=20s'];
  await eventually('the pods are back', async () => (await cluster.kubectl().result(rolloutArgs)).code === 0);
  t.ok((await inspector.timeWrite()).tookMs > 0);
  const faults: { state: string }[] = JSON.parse(await cluster.kubelab('chaos', 'list', '-o', 'json'));
  t.ok(faults.every(({ state }) => state === 'healed' || state === 'failed'));
});
