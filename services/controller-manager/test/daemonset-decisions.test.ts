// Tests single decisions of the DaemonSet controller. A `ControllerFixture` runs the controller against fixed
// objects and records its writes.

import type { Pod } from '@kubelab/api';
import t from 'tap';
import { daemonSetController } from '../src/controllers/workloads/daemonset.js';
import { pinToNode } from '../src/controllers/workloads/daemonset-plan.js';
import {
  atSecond,
  baseObject,
  ControllerFixture,
  deletionMetadata,
  type Metadata,
  makeRevisions,
  ownedBy,
  podInState,
  revisionLabels,
  workloadSpec,
} from './controller-fixture.js';

const daemonSet = { ...baseObject('DaemonSet', 'web'), spec: workloadSpec };
const surgeStrategy = { maxSurge: 1, maxUnavailable: 0 };
/** Builds a pod from a name of the form NODE-REVISION: `a-old` runs on node a and has the old revision. */
function makeDaemonPod(name: string, state = 'Ready', metadata: Metadata = {}): Pod {
  const [node, revision = ''] = name.split('-');
  return podInState(state, name, { ...ownedBy(daemonSet), ...revisionLabels(revision), ...metadata }, node);
}

/** Sets up the DaemonSet with the nodes a and b, and a node t that has a NoSchedule taint. */
function createFixture(spec: object, ...pods: Pod[]): ControllerFixture {
  const taintedNode = { ...baseObject('Node', 't'), spec: { taints: [{ key: 'k', effect: 'NoSchedule' }] } };
  const revisions = makeRevisions(daemonSet, 'old', 'unused', 'spare', 'new');
  return new ControllerFixture(
    daemonSetController,
    { ...daemonSet, spec: { ...workloadSpec, ...spec } },
    baseObject('Node', 'a'),
    baseObject('Node', 'b'),
    taintedNode,
    ...revisions,
    ...pods,
  );
}

const [oldPodOnA, oldPodOnB, newPodOnA, newPodOnB] = [
  makeDaemonPod('a-old'),
  makeDaemonPod('b-old'),
  makeDaemonPod('a-new'),
  makeDaemonPod('b-new'),
];
/** `writes` lists the names of the deleted pods, and "create" for each created pod. */
const cases: [string, rollingUpdate: object, Pod[], writes: string][] = [
  [
    'an unavailable old pod is deleted first and counts against maxUnavailable',
    {},
    [oldPodOnA, makeDaemonPod('b-old', 'Running')],
    'b-old',
  ],
  [
    'a percentage of unavailable pods is rounded up',
    { maxUnavailable: '60%' },
    [oldPodOnA, oldPodOnB],
    'a-old b-old',
  ],
  [
    'a terminating pod is not replaced while it still runs',
    {},
    [makeDaemonPod('a-new', 'Ready', deletionMetadata), oldPodOnB],
    '',
  ],
  [
    'a terminating pod that has failed is replaced',
    {},
    [makeDaemonPod('a-new', 'Failed', deletionMetadata), oldPodOnB],
    'create',
  ],
  [
    'a surge does not wait for a terminating pod',
    surgeStrategy,
    [makeDaemonPod('a-new', 'Ready', deletionMetadata), newPodOnB],
    'create',
  ],
  ['a surge starts on one node', surgeStrategy, [oldPodOnA, oldPodOnB], 'create'],
  [
    'a surge waits for its new pod',
    surgeStrategy,
    [oldPodOnA, makeDaemonPod('a-new', 'Running'), oldPodOnB],
    '',
  ],
  [
    'replacing an unready old pod does not count against maxSurge',
    surgeStrategy,
    [oldPodOnA, makeDaemonPod('b-old', 'Running')],
    'create create',
  ],
  [
    'an unready old pod is deleted before its replacement is ready',
    surgeStrategy,
    [makeDaemonPod('a-old', 'Running'), makeDaemonPod('a-new', 'Running'), newPodOnB],
    'a-old',
  ],
  [
    'an old pod on a tainted node gets no successor',
    surgeStrategy,
    [newPodOnA, newPodOnB, makeDaemonPod('t-old')],
    't-old',
  ],
  [
    'the old pod on a tainted node stays while another node has no ready pod',
    surgeStrategy,
    [newPodOnA, makeDaemonPod('b-new', 'Running'), makeDaemonPod('t-old')],
    '',
  ],
  [
    'if a node has two pods, the newer pod is deleted regardless of revision',
    {},
    [makeDaemonPod('a-old', 'Ready', { creationTimestamp: atSecond(0) }), newPodOnA, newPodOnB],
    'a-old',
  ],
  [
    'for a missing node, an unscheduled pod is deleted but a scheduled pod is not',
    {},
    [newPodOnA, newPodOnB, makeDaemonPod('x-new'), pinToNode(makeDaemonPod('-new', 'Pending'), 'x')],
    '-new',
  ],
];
for (const [title, rollingUpdate, pods, expected] of cases)
  t.test(title, async (t) => {
    const writes = await createFixture({ updateStrategy: { rollingUpdate } }, ...pods).collectWrites();
    t.equal(writes.join(' ').replaceAll('DELETE pods/', '').replaceAll('POST pods', 'create'), expected);
  });

t.test('the status counts nodes, and revisions that pods still use are not pruned', async (t) => {
  const fixture = createFixture(
    { revisionHistoryLimit: 2 },
    oldPodOnA,
    makeDaemonPod('b-new', 'Running'),
    makeDaemonPod('t-new'),
  );
  t.strictSame(await fixture.collectWrites(), ['DELETE controllerrevisions/unused']);
  t.strictSame(fixture.writtenStatus, {
    desiredNumberScheduled: 2,
    currentNumberScheduled: 2,
    numberMisscheduled: 1,
    numberReady: 1,
    updatedNumberScheduled: 1,
    numberAvailable: 1,
    numberUnavailable: 1,
    observedGeneration: 1,
  });
  await fixture.put({ ...baseObject('Node', 'a'), status: { phase: 'Running' } }).collectWrites();
  t.equal(fixture.writtenStatus, undefined, 'a node status change triggers no reconciliation');
});

t.test('failed pods are deleted after 0, 1, 2 and 4 s; a spec change resets the backoff', async (t) => {
  const failedPod = makeDaemonPod('a-new', 'Failed');
  const fixture = createFixture({}, failedPod, newPodOnB);
  const expectedDeletion = ['DELETE pods/a-new'];
  const failAgain = async (pod = failedPod) => {
    await fixture.remove(failedPod).collectWrites();
    fixture.put(pod);
  };
  t.strictSame(await fixture.collectWrites(), expectedDeletion);
  for (const waitMs of [1_000, 2_000, 4_000]) {
    await failAgain();
    t.strictSame(
      [await fixture.collectWrites(waitMs - 100), await fixture.collectWrites(110)],
      [[], expectedDeletion],
    );
  }
  await failAgain(makeDaemonPod('a-new', 'Succeeded'));
  t.strictSame(await fixture.collectWrites(), expectedDeletion);
  await failAgain();
  t.strictSame(
    await fixture.put({ ...daemonSet, ...baseObject('DaemonSet', 'web', { generation: 2 }) }).collectWrites(),
    expectedDeletion,
  );
  t.match(fixture.events, [
    /^FailedDaemonPod/,
    /^SuccessfulDelete/,
    /^SuccessfulCreate/,
    /^SucceededDaemonPod/,
  ]);
});

t.test('default DaemonSet tolerations override only matching template tolerations', async (t) => {
  const notReadyToleration = { key: 'node.kubernetes.io/not-ready', operator: 'Exists', effect: 'NoExecute' };
  const unrelatedTolerations = [
    { ...notReadyToleration, key: 'k' },
    { ...notReadyToleration, effect: 'NoSchedule' },
    { key: 'node.kubernetes.io/unreachable', effect: 'NoExecute' },
  ];
  // The pod has six default tolerations and the three unrelated ones. hostNetwork adds one for
  // network-unavailable.
  for (const [hostNetwork, expectedCount] of [
    [false, 9],
    [true, 10],
  ] as const) {
    const spec = {
      containers: [],
      hostNetwork,
      tolerations: [{ tolerationSeconds: 5, ...notReadyToleration }, ...unrelatedTolerations],
    };
    const tolerations = pinToNode({ ...newPodOnA, spec }, 'a').spec?.tolerations ?? [];
    t.strictSame(
      [tolerations.slice(0, 4), tolerations.length],
      [[notReadyToleration, ...unrelatedTolerations], expectedCount],
    );
  }
});

t.test('a node with two pods is counted by its older pod, and the name breaks a tie', async (t) => {
  // The old pods were created at second -100.
  for (const [createdAtSecond, numberReady] of [
    [-99, 2],
    [-100, 1],
  ] as const) {
    const surgePod = makeDaemonPod('a-new', 'Running', { creationTimestamp: atSecond(createdAtSecond) });
    const fixture = createFixture(
      { updateStrategy: { rollingUpdate: surgeStrategy } },
      makeDaemonPod('a-old'),
      surgePod,
      makeDaemonPod('b-old'),
    );
    await fixture.collectWrites();
    t.match(fixture.writtenStatus, { numberReady, numberUnavailable: 2 - numberReady });
  }
});
