// Tests single decisions of the StatefulSet controller. A `ControllerFixture` runs the controller against
// fixed objects and records its writes.

import { apiError, type StatefulSet } from '@kubelab/api';
import t from 'tap';
import { statefulSetController } from '../src/controllers/workloads/statefulset.js';
import {
  baseObject,
  ControllerFixture,
  deletionMetadata,
  makeRevisions,
  ownedBy,
  podInState,
  revisionLabels,
  workloadSpec,
} from './controller-fixture.js';

type Spec = Partial<NonNullable<StatefulSet['spec']>>;
const owner = baseObject('StatefulSet', 'web');
const parallelPolicy = { podManagementPolicy: 'Parallel' };
const rollingStrategy = (rollingUpdate: object) => ({
  updateStrategy: { type: 'RollingUpdate', rollingUpdate },
});

/**
 * `podStates` has one word per ordinal. In `- Ready:old Running`, web-0 is missing, web-1 is ready at the old
 * revision, and web-2 has the new revision but is not ready.
 */
function createFixture(spec: Spec, podStates: string): ControllerFixture {
  const pods = podStates.split(' ').flatMap((word, ordinal) => {
    const [state = '', revision = 'new'] = word.split(':');
    const name = `web-${ordinal}`;
    const labels = { 'statefulset.kubernetes.io/pod-name': name, ...revisionLabels(revision).labels };
    const metadata = { labels, ...ownedBy(owner) };
    if (state === 'Terminating') return podInState('Ready', name, { ...deletionMetadata, ...metadata });
    return state === '-' ? [] : podInState(state, name, metadata);
  });
  const set = { ...owner, spec: { ...workloadSpec, ...spec }, status: { currentRevision: 'old' } };
  return new ControllerFixture(
    statefulSetController,
    set,
    ...makeRevisions(set, 'unused', 'old', 'new'),
    ...pods,
  );
}

/**
 * Each case has a title, a spec (one replica by default), the pods' states, and the ordinals that must be
 * deleted.
 */
const deletionCases: [string, Spec, pods: string, ordinals: number[]][] = [
  ['scaling down waits until the remaining pods are ready', {}, 'Running Ready', []],
  ['scaling down waits for a terminating pod', {}, 'Ready Ready Terminating', []],
  ['scaling down deletes the last pod if no other pod is unhealthy', {}, 'Ready Ready Running', [2]],
  ['an unhealthy pod is not deleted while a lower ordinal is unhealthy', {}, 'Ready Running Running', []],
  [
    'a healthy surplus pod is deleted even if another surplus pod is unhealthy',
    {},
    'Ready Running Ready',
    [2],
  ],
  ['Parallel scales down at once', parallelPolicy, 'Running Ready Running Terminating', [2, 1]],
  ['pods below the start ordinal are surplus', { ordinals: { start: 1 } }, 'Ready Ready', [0]],
  [
    'an update waits for a terminating pod',
    { replicas: 2, ...parallelPolicy },
    'Ready:old Terminating:old',
    [],
  ],
  [
    'an update waits until the updated pod is ready',
    { replicas: 2, ...parallelPolicy },
    'Ready:old Running',
    [],
  ],
  [
    'the partition counts from the start ordinal',
    { replicas: 2, ordinals: { start: 1 }, ...rollingStrategy({ partition: 1 }) },
    '- Ready:old Ready',
    [],
  ],
];
for (const [title, spec, pods, deletedOrdinals] of deletionCases)
  t.test(title, async (t) => {
    t.strictSame(
      await createFixture(spec, pods).collectWrites(),
      deletedOrdinals.map((ordinal) => `DELETE pods/web-${ordinal}`),
    );
  });

t.test('a pod below the partition is recreated with the old template', async (t) => {
  for (const [spec, image] of [
    [rollingStrategy({ partition: 1 }), 'old'],
    [rollingStrategy({ partition: 0 }), 'new'],
    [{ updateStrategy: { type: 'OnDelete' } }, 'new'],
  ] as const) {
    const fixture = createFixture({ replicas: 2, ...spec }, '- Ready:old');
    await fixture.collectWrites();
    t.hasStrict(fixture.lastWrite('POST pods'), {
      metadata: revisionLabels(image),
      spec: { containers: [{ image }] },
    });
  }
});

t.test('the update becomes the current revision when all pods have it and are ready', async (t) => {
  for (const [pods, currentRevision, currentReplicas, updatedReplicas, readyReplicas] of [
    ['Ready Ready', 'new', 2, 2, 2],
    ['Ready Running', 'old', 0, 2, 1],
    ['Ready:old Terminating', 'old', 1, 0, 2],
  ] as const) {
    const fixture = createFixture({ replicas: 2, revisionHistoryLimit: 0 }, pods);
    t.strictSame(await fixture.collectWrites(), ['DELETE controllerrevisions/unused']);
    t.hasStrict(fixture.writtenStatus, { currentRevision, currentReplicas, updatedReplicas, readyReplicas });
  }
});

t.test('missing pod-name and pod-index labels are restored', async (t) => {
  const fixture = createFixture({}, 'Ready');
  await fixture.collectWrites();
  await fixture
    .put(podInState('Ready', 'web-0', { ...ownedBy(owner), ...revisionLabels('new') }))
    .collectWrites();
  t.strictSame(fixture.lastWrite('PATCH pods/web-0')?.metadata.labels, {
    'statefulset.kubernetes.io/pod-name': 'web-0',
    'apps.kubernetes.io/pod-index': '0',
  });
});

t.test('a pod waits until a PVC that is about to be deleted is gone', async (t) => {
  const volumeClaimTemplates = [baseObject('PersistentVolumeClaim', 'data')];
  const template = {
    ...workloadSpec.template,
    spec: { containers: [], volumes: [{ name: 'data' }, { name: 'tmp' }] },
  };
  for (const [metadata, whenScaled, shouldWait] of [
    [ownedBy(baseObject('Pod', 'web-0')), 'Delete', true],
    [deletionMetadata, 'Retain', true],
    [ownedBy(baseObject('Pod', 'web-0')), 'Retain', false],
    [ownedBy(baseObject('Pod', 'other')), 'Delete', false],
    [{}, 'Delete', false],
  ] as const) {
    const claim = baseObject('PersistentVolumeClaim', 'data-web-0', metadata);
    const spec = {
      ...workloadSpec,
      template,
      volumeClaimTemplates,
      persistentVolumeClaimRetentionPolicy: { whenScaled },
    };
    const fixture = new ControllerFixture(statefulSetController, { spec, ...owner }, claim);
    t.equal((await fixture.collectWrites()).includes('POST pods'), !shouldWait);
    if (shouldWait) await fixture.remove(claim).collectWrites();
    t.hasStrict(fixture.lastWrite('POST pods'), {
      spec: { volumes: [{ persistentVolumeClaim: { claimName: 'data-web-0' } }, { name: 'tmp' }] },
    });
  }
});

t.test('an error caused by a stale cache records no Event', async (t) => {
  for (const [pods, rejectedMethod, reason] of [
    ['-', 'POST', 'AlreadyExists'],
    ['Failed', 'DELETE', 'NotFound'],
  ] as const) {
    const fixture = createFixture({}, pods);
    fixture.writeErrors.set(rejectedMethod, apiError(reason, 'stale'));
    t.strictSame([(await fixture.collectWrites()).length, fixture.events], [1, []]);
  }
});
