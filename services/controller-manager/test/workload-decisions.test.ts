// Tests behaviour common to all workload controllers, and which pod a ReplicaSet deletes on scale-down. A
// `ControllerFixture` runs one controller in virtual time and records its writes without applying them.
import { apiError } from '@kubelab/api';
import t from 'tap';
import { jobController } from '../src/controllers/jobs/job.js';
import { daemonSetController } from '../src/controllers/workloads/daemonset.js';
import { replicaSetController } from '../src/controllers/workloads/replicaset.js';
import { statefulSetController } from '../src/controllers/workloads/statefulset.js';
import {
  baseObject,
  ControllerFixture,
  deletionMetadata,
  labels,
  type Metadata,
  makeRevisions,
  ownedBy,
  podInState,
  revisionLabels,
  workloadSpec,
} from './controller-fixture.js';

for (const [kind, controller, availableField] of [
  ['ReplicaSet', replicaSetController, 'availableReplicas'],
  ['StatefulSet', statefulSetController, 'availableReplicas'],
  ['DaemonSet', daemonSetController, 'numberAvailable'],
  ['Job', jobController, undefined],
] as const) {
  const makeOwner = (metadata: Metadata = {}) => ({
    ...baseObject(kind, 'web', metadata),
    spec: { minReadySeconds: 5, ...workloadSpec },
  });
  const owner = makeOwner();
  const createFixture = (initialOwner = owner) =>
    new ControllerFixture(controller, initialOwner, baseObject('Node', 'a'), ...makeRevisions(owner, 'new'));
  const makePod = (name: string, node = 'a') =>
    podInState('Ready', name, { ...ownedBy(owner), ...revisionLabels('new') }, node);

  t.test(`${kind}: a pod that the watch does not report is created again only after 30 s`, async (t) => {
    const fixture = createFixture();
    t.strictSame(await fixture.collectWrites(), ['POST pods']);
    // Store the written status, because the Job controller does not continue until it observes that status.
    t.strictSame(await fixture.put({ ...owner, status: fixture.writtenStatus }).collectWrites(29_000), []);
    t.strictSame(await fixture.collectWrites(1_100), ['POST pods']);
    await fixture.remove(owner).collectWrites();
    t.strictSame(
      await fixture.put(owner).collectWrites(),
      ['POST pods'],
      'a new owner with the same name does not wait',
    );
  });

  t.test(`${kind}: refused creations and deletions are reported and retried`, async (t) => {
    for (const [pods, rejectedWrite, reason] of [
      [[], 'POST pods', /^FailedCreate/],
      [[makePod('web-0'), makePod('web-1')], 'DELETE pods', /^FailedDelete/],
    ] as const) {
      const ownerWithoutDelay = { ...owner, spec: { ...owner.spec, minReadySeconds: 0 } };
      const fixture = createFixture(ownerWithoutDelay).put(...pods);
      fixture.writeErrors.set(rejectedWrite, apiError('Forbidden', 'no'));
      await fixture.collectWrites();
      await fixture.put({ ...ownerWithoutDelay, status: fixture.writtenStatus }).collectWrites();
      t.ok((await fixture.collectWrites(100)).some((target) => target.startsWith(rejectedWrite)));
      t.ok(fixture.events.some((event) => reason.test(event)));
    }
  });

  t.test(`${kind}: no pod is created while the owner is being deleted`, async (t) => {
    t.strictSame(await createFixture(makeOwner(deletionMetadata)).collectWrites(), []);
  });

  if (availableField !== undefined)
    t.test(`${kind}: the status is written only if it changes, as after minReadySeconds`, async (t) => {
      const fixture = createFixture().put(makePod('web-0'));
      await fixture.collectWrites();
      t.hasStrict(fixture.writtenStatus, { observedGeneration: 1, [availableField]: 0 });
      await fixture.put({ ...owner, status: fixture.writtenStatus }).collectWrites(4_900);
      t.equal(fixture.writtenStatus, undefined);
      await fixture.collectWrites(200);
      t.hasStrict(fixture.writtenStatus, { [availableField]: 1 });
    });
}

t.test(
  'scale-down prefers the lowest pod-deletion-cost, then the node with the most pods of the Deployment',
  async (t) => {
    const makeReplicaSet = (name: string, owner: string, replicas: number) => ({
      ...baseObject('ReplicaSet', name, ownedBy(baseObject('Deployment', owner))),
      spec: { replicas, ...workloadSpec },
    });
    const [set, siblingSet, unrelatedSet] = [
      makeReplicaSet('new', 'web', 1),
      makeReplicaSet('old', 'web', 1),
      makeReplicaSet('other', 'db', 2),
    ];
    const otherPods = [
      podInState('Ready', 'y', ownedBy(set), 'b'),
      podInState('Ready', 'related', ownedBy(siblingSet), 'b'),
      podInState('Failed', 'ended', ownedBy(siblingSet)),
      podInState('Ready', 'db-1', ownedBy(unrelatedSet)),
      podInState('Ready', 'db-2', ownedBy(unrelatedSet)),
    ];
    for (const [cost, deletedPod] of [
      ['0', 'y'],
      ['-1', 'x'],
    ] as const) {
      const annotations = { 'controller.kubernetes.io/pod-deletion-cost': cost };
      const fixture = new ControllerFixture(
        replicaSetController,
        set,
        siblingSet,
        unrelatedSet,
        podInState('Ready', 'x', { annotations, ...ownedBy(set) }),
        ...otherPods,
      );
      t.strictSame(
        [await fixture.collectWrites(), await fixture.put(set).collectWrites()],
        [[`DELETE pods/${deletedPod}`], []],
      );
    }
  },
);

t.test("a ReplicaSet's status reports missing labels and a failed deletion", async (t) => {
  const template = { metadata: { labels: { tier: 'front', ...labels } } };
  const set = { ...baseObject('ReplicaSet', 'web'), spec: { ...workloadSpec, template, replicas: 0 } };
  const fixture = new ControllerFixture(replicaSetController, set, podInState('Running', 'x', ownedBy(set)));
  fixture.writeErrors.set('DELETE', apiError('Forbidden', 'no'));
  await fixture.collectWrites();
  t.hasStrict(fixture.writtenStatus, {
    replicas: 1,
    fullyLabeledReplicas: 0,
    conditions: [{ type: 'ReplicaFailure', reason: 'FailedDelete' }],
  });
});
