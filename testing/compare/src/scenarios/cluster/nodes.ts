// Node lifecycle, pod CIDR allocation and taint-based eviction. Each scenario runs on Kubernetes and on
// kubelab, and the results are compared. `covers` lists the controllers under test. `snapshot` records the
// objects and Events under a label. An `exclusive` scenario runs alone in the cluster. A `silent` node stops
// renewing its Lease.

import type { Node } from '@kubelab/api';
import type { Scenario, Session } from '../../contract.js';
import { appMetadata, makeManifest, makePod, makeService, withRequests } from './objects.js';
import { createAndSettle, schedulePods, untilEvent, untilGone, untilPhase } from './steps.js';

const tolerateAll = { tolerations: [{ operator: 'Exists' }] };

function waitForTaintCount(session: Session, count: number): Promise<void> {
  const hasTaints = async () => ((await session.get<Node>('nodes/a'))?.spec?.taints ?? []).length === count;
  return session.until(`${count} taints`, hasTaints, 90_000);
}

export const nodeScenarios: readonly Scenario[] = [
  {
    name: 'node-pod-cidrs',
    covers: ['node-ipam'],
    exclusive: true,
    podRange: '10.244.0.0/22',
    async run(session) {
      const waitForPodCidr = (name: string) =>
        session.until(
          `${name} has a CIDR`,
          async () => (await session.get<Node>(`nodes/${name}`))?.spec?.podCIDR,
        );
      const addNode = async (name: string, spec: object = {}) => {
        await session.kubelet.addNode(name, { spec });
        await waitForPodCidr(name);
        await session.settle();
      };
      await addNode('a');
      await session.request({ path: '/api/v1/nodes/a' });
      await addNode('own', { podCIDR: '10.244.1.0/24' });
      await addNode('b');
      await session.delete('nodes/a');
      await addNode('c');
      await addNode('d');
      await session.kubelet.addNode('waiting');
      await session.settle();
      await session.delete('nodes/b');
      await waitForPodCidr('waiting');
      // Compare only the set of CIDRs. Kubernetes sometimes processes a node twice, and then skips one CIDR
      // until all other CIDRs are allocated.
      session.record('ranges', (await session.list<Node>('nodes')).map(({ spec }) => spec?.podCIDRs).sort());
      await session.kubectl(
        'get events -A --field-selector=involvedObject.name=waiting,reason=CIDRNotAvailable -o jsonpath={..type},{..source},{..message}',
      );
    },
  },
  {
    name: 'node-conditions',
    covers: ['node-lifecycle', 'ttl'],
    exclusive: true,
    async run(session) {
      await session.kubelet.addNode('a', {
        metadata: { labels: { 'kubernetes.io/os': 'linux', 'kubernetes.io/arch': 'arm64' } },
      });
      const setConditions = (status: string, ...types: string[]) =>
        session.patch(
          'nodes/a/status',
          { status: { conditions: types.map((type) => ({ type, status })) } },
          'strategic',
        );
      await setConditions('True', 'PIDPressure');
      await waitForTaintCount(session, 1);
      await session.kubectl('taint node a own:NoSchedule');
      await setConditions('True', 'MemoryPressure', 'DiskPressure', 'NetworkUnavailable');
      await session.snapshot('under pressure');
      await setConditions('False', 'PIDPressure', 'DiskPressure');
      await session.snapshot('relieved');
    },
  },
  {
    name: 'node-not-ready',
    covers: ['node-lifecycle'],
    exclusive: true,
    slow: true,
    async run(session) {
      for (const name of ['a', 'b']) await session.kubelet.addNode(name);
      await schedulePods(session, makePod(appMetadata('web'), { nodeName: 'a', ...tolerateAll }));
      await session.create(makeService('web'));
      const waitUntilMs = Date.now() + 6_000;
      await session.until('the controller has seen the node ready', async () => Date.now() > waitUntilMs);
      await session.kubelet.setNode('a', 'unready');
      await waitForTaintCount(session, 2);
      await session.snapshot('not ready');
      await session.kubelet.setNode('a', 'ready');
      await waitForTaintCount(session, 0);
      await session.snapshot('ready again');
    },
  },
  {
    name: 'node-lost',
    covers: ['node-lifecycle', 'taint-eviction', 'pod-garbage-collector'],
    exclusive: true,
    slow: true,
    async run(session) {
      for (const name of ['a', 'b', 'c']) await session.kubelet.addNode(name);
      await schedulePods(
        session,
        makePod('stays', { nodeName: 'a', ...tolerateAll }),
        makePod('leaves', {
          nodeName: 'a',
          tolerations: [{ operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 1 }],
        }),
        makePod({ name: 'orphan', finalizers: ['example.com/hold'] }, { nodeName: 'c' }),
      );
      for (const name of ['a', 'c']) await session.kubelet.setNode(name, 'silent');
      await session.delete('nodes/c');
      await waitForTaintCount(session, 2);
      await untilEvent(session, 'TaintManagerEviction');
      await session.until(
        'the orphan is deleted',
        async () => (await session.get('pods/orphan'))?.metadata.deletionTimestamp,
        90_000,
      );
      // In Kubernetes, two independent control loops add the taints, so the order of the taints varies.
      await session.snapshot('unreachable', { nondeterministic: ['Node.spec.taints'] });
      const taints = (await session.get<Node>('nodes/a'))?.spec?.taints ?? [];
      session.record('taints', Object.fromEntries(taints.map((taint) => [taint.effect, taint])));
      await session.kubectl('get nodes,pods');
      await session.kubectl('taint node a node.kubernetes.io/out-of-service:NoSchedule');
      await untilGone(session, 'pods/leaves');
      await session.patch('pods/orphan', { metadata: { finalizers: null } });
    },
  },
  {
    name: 'taint-eviction',
    covers: ['taint-eviction'],
    exclusive: true,
    async run(session) {
      await session.kubelet.addNode('a');
      const podWithTolerations = (name: string, ...seconds: (number | undefined)[]) =>
        makePod(name, {
          tolerations: seconds.map((tolerationSeconds) => ({
            key: 'repair',
            operator: 'Exists',
            effect: 'NoExecute',
            tolerationSeconds,
          })),
        });
      await schedulePods(
        session,
        makePod('at-once'),
        podWithTolerations('soon', 1),
        podWithTolerations('late', 600),
        podWithTolerations('never', undefined, 1),
      );
      await session.kubelet.holdTermination(true);
      await session.kubectl('taint node a repair:NoExecute');
      await session.until(
        'the toleration ends',
        async () => (await session.get('pods/soon'))?.metadata.deletionTimestamp,
      );
      await session.snapshot('evicted');
      await session.kubectl('taint node a repair-');
      await session.snapshot('cancelled');
      await session.kubelet.holdTermination(false);
    },
  },
  {
    name: 'unscheduled-terminating',
    covers: ['pod-garbage-collector'],
    slow: true,
    async run(session) {
      await session.create(
        makePod({ name: 'web', finalizers: ['example.com/hold'] }, { schedulerName: 'other' }),
      );
      await session.delete('pods/web');
      await untilPhase(session, 'pods/web', 'Failed');
      await session.snapshot('failed');
      await session.patch('pods/web', { metadata: { finalizers: null } });
    },
  },
  {
    name: 'node-without-status',
    covers: ['node-lifecycle', 'ttl'],
    exclusive: true,
    async run(session) {
      await createAndSettle(session, makeManifest('v1', 'Node', 'a'));
      await schedulePods(session, makePod('web'));
      await session.snapshot('registered');
      await session.kubectl('get nodes');
    },
  },
  {
    name: 'node-drain',
    covers: ['node-lifecycle'],
    exclusive: true,
    async run(session) {
      await session.kubelet.addNode('a');
      await schedulePods(session, makePod('web', withRequests({ cpu: '100m' })));
      await session.kubectl('drain a');
      await session.kubectl('drain a --force');
      await session.snapshot('drained');
      await session.kubectl('get nodes --show-labels');
    },
  },
];
