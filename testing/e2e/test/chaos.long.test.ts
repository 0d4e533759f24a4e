import t from 'tap';
import { testCluster } from '../src/cluster.js';
import { ClusterUnderTest, eventually } from '../src/cluster-under-test.js';

/**
 * Injects every kind of fault with the command line, checks its effect, and heals it. The consistency checker
 * (`kubelab verdict`) runs throughout and must report no violations. chaos-objects.long.test.ts does the same
 * with API objects.
 */
const cluster = testCluster({ port: 21_443, nodes: 2 });
const inspector = new ClusterUnderTest(cluster);

t.teardown(async () => {
  await inspector.close();
  await cluster.remove();
});

/** Injects a fault, waits for its effect, heals it, and checks that no fault is left. */
async function injectAndHeal(
  args: readonly string[],
  hasEffect: (targets: readonly string[]) => Promise<boolean>,
): Promise<void> {
  // Take the targets from the response, because a role such as "leader" may resolve to another component
  // later.
  const { id, targets }: { id: string; targets: string[] } = JSON.parse(
    await cluster.kubelab('chaos', 'inject', ...args, '-o', 'json'),
  );
  await eventually(`${args.join(' ')} shows`, () => hasEffect(targets));
  await cluster.kubelab('chaos', 'heal', id);
  t.strictSame(await inspector.faultyComponents(), [], `${args.join(' ')} is healed`);
}

const pidOf = async (name = '') => (await inspector.component(name)).pid;
const listEchoPods = async () =>
  (await cluster.kubectl()('get', 'pods', '-l', 'app=echo', '-o', 'name')).trim().split('\n').sort();

t.test('the cluster and the consistency checker start', async () => {
  await cluster.up();
  await cluster.kubelab('verdict', 'start');
  await inspector.deployEchoExample();
});

t.test('process faults kill, restart, pause and stop components', async () => {
  const originalPids = new Map((await inspector.components()).map(({ name, pid }) => [name, pid]));
  const hasRestarted = async (name = '') => ![originalPids.get(name), null].includes(await pidOf(name));
  await injectAndHeal(['kill', 'leader'], ([name]) => hasRestarted(name));
  await injectAndHeal(['restart', 'apiserver-1'], ([name]) => hasRestarted(name));
  await injectAndHeal(['pause', 'node-2'], () => inspector.isInState('node-2', 'paused'));
  await injectAndHeal(['stop', 'active', 'scheduler'], ([name = '']) => inspector.isInState(name, 'stopped'));
  await injectAndHeal(['kill', 'node-2', '--whole-node'], () =>
    inspector.isInState('kube-proxy-2', 'stopped'),
  );
  await cluster.untilReady();
});

t.test('a new leader is elected when a partition isolates the leader', async () => {
  // An isolated member has link faults towards both other members.
  const isIsolated = async (name: string) =>
    Object.keys((await inspector.activeFaultsOf(name)).links).length === 2;
  for (const flags of [[], ['--one-way']])
    await injectAndHeal(['partition', 'leader', '/', 'etcd-raft', ...flags], async () => {
      const leaders = (await inspector.components()).filter(({ role }) => role === 'leader');
      const isolationResults = await Promise.all(leaders.map(({ name }) => isIsolated(name)));
      return isolationResults.includes(false);
    });
});

t.test('link faults delay, throttle and drop messages, and can select a message kind', async (t) => {
  await injectAndHeal(
    ['link', 'apiserver', 'etcd-raft', '--delay', '700ms'],
    async () => (await inspector.timeWrite()).tookMs >= 700,
  );
  await injectAndHeal(['link', 'leader', '*', '--drop', 'AppendEntries'], async () => {
    try {
      return (await inspector.timeWrite()).tookMs >= 3_000;
    } catch {
      return true; // The write timed out after three seconds.
    }
  });
  const rateFlags = ['--loss', '5%', '--duplicate', '5%', '--reorder', '5%', '--bandwidth', '64KB/s'];
  await injectAndHeal(['link', 'etcd-raft-0', 'etcd-raft-1', ...rateFlags], async () => {
    const { links } = await inspector.activeFaultsOf('etcd-raft-0');
    return links['etcd-raft-1']?.[0]?.bandwidthBytesPerSecond === 64_000;
  });
  const args = ['link', 'apiserver', 'node', '--messages', 'watch pods', '--delay', '2s'];
  t.match((await cluster.kubelabResult('chaos', 'inject', ...args)).stderr, /not "node"/);
  await injectAndHeal(
    args.map((word) => (word === 'node' ? 'kubelet' : word)),
    async () => {
      const podsBefore = await listEchoPods();
      const startedAtMs = performance.now();
      await cluster.kubectl()('scale', 'deployment/echo', `--replicas=${podsBefore.length + 1}`);
      await cluster.kubectl()('rollout', 'status', 'deployment/echo', '--timeout=60s');
      return performance.now() - startedAtMs >= 2_000;
    },
  );
});

t.test('disk faults replace the leader or crash a member, and clock faults shift timestamps', async () => {
  await injectAndHeal(['disk', 'leader', '--fsync-delay', '4s'], async ([slowMember]) => {
    await inspector.timeWrite().catch(() => undefined);
    return (await inspector.findByRole('etcd-raft', 'leader')).name !== slowMember;
  });
  const pid = await pidOf('etcd-raft-0');
  await injectAndHeal(['disk', 'etcd-raft-0', '--full'], async () => {
    await inspector.timeWrite().catch(() => undefined);
    return ![pid, null].includes(await pidOf('etcd-raft-0'));
  });
  await cluster.untilReady();
  await injectAndHeal(['clock', 'apiserver', '--skew', '1h'], async () => {
    const { name } = await inspector.timeWrite();
    const outputFormat = 'jsonpath={.metadata.creationTimestamp}';
    const createdAt = await cluster.kubectl()('get', 'configmap', name, '-o', outputFormat);
    return Date.parse(createdAt) > Date.now() + 1_800_000;
  });
});

// A pod fault deletes `--count` pods, which the Deployment then replaces.
t.test('pods', async (t) => {
  const podsBefore = await listEchoPods();
  const output = await cluster.kubelab('chaos', 'inject', 'pod', 'default/app=echo', '--count', '2');
  const deletedPods = podsBefore.filter((pod) => output.includes(pod.replace('pod/', '')));
  t.equal(deletedPods.length, 2, output.trim());
  await eventually('new pods replace the deleted pods', async () => {
    const currentPods = await listEchoPods();
    return currentPods.length === podsBefore.length && deletedPods.every((pod) => !currentPods.includes(pod));
  });
});

t.test(
  'both apiservers share the --count of an API fault, and `chaos list` counts affected requests',
  async (t) => {
    const conflictFaultArgs = [
      'api',
      'fail',
      '--code=409',
      '--verbs=create',
      '--object-name=unlucky',
      '--count=2',
    ];
    const { id } = JSON.parse(await cluster.kubelab('chaos', 'inject', ...conflictFaultArgs, '-o', 'json'));
    const createConfigMap = async () =>
      (await cluster.kubectl().result(['create', 'configmap', 'unlucky'])).code;
    t.strictSame([await createConfigMap(), await createConfigMap(), await createConfigMap()], [1, 1, 0]);
    await cluster.kubelab('chaos', 'heal', id);
    t.match(await cluster.kubelab('chaos', 'list'), /command +2 +API for all clients .* fail with 409/);
  },
);

t.test('after all faults the cluster is ready, and clients have seen only correct responses', async (t) => {
  await inspector.untilFaultFree();
  await cluster.untilReady();
  await inspector.untilVerdictIsClean(t);
  // `f1` is the ID of the first fault that this file injected.
  const report: unknown = JSON.parse(await cluster.kubelab('chaos', 'report', 'f1', '-o', 'json'));
  t.match(report, { faultId: 'f1', leaderlessMs: Number, lostWrites: 0, failedRequests: Number });
  const reportText = await cluster.kubelab('chaos', 'report', 'f1');
  t.match(reportText, /^kill leader: observed for .*\n {2}without a leader for [\d.]+ m?s; /);
});
