// Tests single decisions of the Job controller. A `ControllerFixture` runs the controller against fixed
// objects and records its writes.

import type { Job, Pod } from '@kubelab/api';
import t from 'tap';
import { jobController } from '../src/controllers/jobs/job.js';
import { countPods, trackingFinalizer } from '../src/controllers/jobs/job-accounting.js';
import { Backoff } from '../src/controllers/jobs/job-backoff.js';
import { decideOutcome } from '../src/controllers/jobs/job-conditions.js';
import {
  completionIndexKey,
  indexFailureCountAnnotation,
  indexIgnoredCountAnnotation,
} from '../src/controllers/jobs/job-indexes.js';
import { planPods } from '../src/controllers/jobs/job-pods.js';
import { matchFailurePolicy } from '../src/controllers/jobs/job-policy.js';
import {
  atSecond,
  baseObject,
  ControllerFixture,
  deletionMetadata,
  type Metadata,
  ownedBy,
  podInState,
  testStartMs,
  workloadSpec,
} from './controller-fixture.js';

type Spec = Partial<NonNullable<Job['spec']>>;
const makeJob = (spec: Spec = {}, status: Job['status'] = {}): Job => ({
  ...baseObject('Job', 'work'),
  spec: { ...workloadSpec, ...spec },
  status: { startTime: atSecond(-10), ...status },
});
const makePod = (state: string, name = 'x', metadata: Metadata = {}) =>
  podInState(state, name, { finalizers: [trackingFinalizer], ...ownedBy(makeJob()), ...metadata });
const indexedSpec = { completionMode: 'Indexed', completions: 3, parallelism: 3 };
const indexMetadata = (index: number, overrides = {}) => ({
  annotations: { [completionIndexKey]: String(index), ...overrides },
});
const policyForUnreadyPods = (action: string) => ({
  podFailurePolicy: { rules: [{ action, onPodConditions: [{ type: 'Ready', status: 'False' }] }] },
});

function podWithContainers(phase: string, ...statuses: object[]): Pod {
  const containerStatuses = statuses.map((overrides) => ({
    name: 'main',
    image: '',
    imageID: '',
    ready: false,
    restartCount: 0,
    ...overrides,
  }));
  return { ...makePod(phase), status: { phase, containerStatuses } };
}
const exitedStatus = (exitCode: number, seconds = 0) => ({
  state: { terminated: { exitCode, finishedAt: atSecond(seconds) } },
});

t.test('a Job fails or succeeds exactly when a limit or success criterion is reached', async (t) => {
  const makeOnFailureJob = (backoffLimit: number) =>
    makeJob({ backoffLimit, template: { spec: { containers: [], restartPolicy: 'OnFailure' } } });
  const makeRestartedPod = (phase: string) => podWithContainers(phase, { restartCount: 1 });
  const needsTwoIndexes = { successPolicy: { rules: [{ succeededIndexes: '0,2' }] }, ...indexedSpec };
  // Each case has a Job, its pods, and the expected reason. Without a reason, the Job keeps running. Every
  // Job started 10 s ago.
  const cases: [Job, Pod[], reason?: string][] = [
    [makeJob({}, { failed: 6 }), []],
    [makeJob({}, { failed: 6 }), [makePod('Failed')], 'BackoffLimitExceeded'],
    [makeOnFailureJob(2), [makeRestartedPod('Running'), makeRestartedPod('Failed')]],
    [makeOnFailureJob(2), [makeRestartedPod('Running'), makeRestartedPod('Pending')], 'BackoffLimitExceeded'],
    [makeOnFailureJob(0), [makePod('Running')]],
    [makeJob({ backoffLimit: 1 }), [makeRestartedPod('Running')]],
    [makeJob({ activeDeadlineSeconds: 11 }), []],
    [makeJob({ activeDeadlineSeconds: 10 }), [], 'DeadlineExceeded'],
    [makeJob({ activeDeadlineSeconds: 10, suspend: true }), []],
    [makeJob({ activeDeadlineSeconds: 10 }, { conditions: [{ type: 'Suspended', status: 'True' }] }), []],
    [makeJob({ maxFailedIndexes: 1, ...indexedSpec }, { failedIndexes: '0' }), []],
    [
      makeJob({ maxFailedIndexes: 1, ...indexedSpec }, { failedIndexes: '0,1' }),
      [],
      'MaxFailedIndexesExceeded',
    ],
    [makeJob(needsTwoIndexes, { completedIndexes: '0,1,3-9' }), []],
    [makeJob(needsTwoIndexes, { completedIndexes: '0,2' }), [], 'SuccessPolicy'],
    [makeJob(), [makePod('Succeeded'), makePod('Running', 'y')]],
    [makeJob(policyForUnreadyPods('FailJob')), [makePod('Succeeded')], 'CompletionsReached'],
    [
      makeJob(
        {},
        { failed: 9, conditions: [{ type: 'SuccessCriteriaMet', status: 'True', reason: 'Earlier' }] },
      ),
      [],
      'Earlier',
    ],
    [makeJob({}, { conditions: [{ type: 'FailureTarget', status: 'False' }] }), []],
  ];
  t.strictSame(
    cases.map(
      ([testJob, pods]) => decideOutcome(testJob, pods, countPods(testJob, pods), testStartMs)?.reason,
    ),
    cases.map(([, , reason]) => reason),
  );
});

t.test('the first matching rule of a podFailurePolicy applies, and exit code 0 matches none', async (t) => {
  const rules = [
    { action: 'Count', onExitCodes: { operator: 'In', values: [1] } },
    { action: 'FailIndex', onExitCodes: { containerName: 'side', operator: 'In', values: [2] } },
    { action: 'FailJob', onExitCodes: { operator: 'NotIn', values: [2] } },
    { action: 'Ignore', onPodConditions: [{ type: 'DisruptionTarget', status: 'True' }] },
  ];
  const actionFor = (failedPod: Pod) =>
    matchFailurePolicy(makeJob({ podFailurePolicy: { rules } }), failedPod).action;
  const containers = [
    {},
    exitedStatus(0),
    exitedStatus(1),
    exitedStatus(2),
    { name: 'side', ...exitedStatus(2) },
    exitedStatus(3),
  ];
  t.equal(
    containers.map((status) => actionFor(podWithContainers('Failed', status))).join(),
    'Count,Count,Count,Count,FailIndex,FailJob',
  );
  for (const [type, status, action] of [
    ['DisruptionTarget', 'True', 'Ignore'],
    ['DisruptionTarget', 'False', 'Count'],
    ['Ready', 'True', 'Count'],
  ] as const)
    t.equal(actionFor({ ...makePod('Failed'), status: { conditions: [{ type, status }] } }), action);
});

t.test('a terminating pod counts as failed, unless the Job awaits its exit or succeeded', async (t) => {
  const pods = [
    makePod('Running', 'going', deletionMetadata),
    makePod('Running', 'busy'),
    makePod('Failed', 'failed'),
  ];
  for (const [spec, endingCondition, expectedFailedUids, expectedReleases] of [
    [{}, undefined, 'going,failed', 2],
    [{ podReplacementPolicy: 'Failed' }, undefined, 'failed', 1],
    [policyForUnreadyPods('Count'), undefined, 'failed', 1],
    [{}, 'SuccessCriteriaMet', 'failed', 3],
    [{}, 'FailureTarget', 'going,busy,failed', 3],
  ] as const) {
    const { status, podsToRelease } = countPods(makeJob(spec), pods, endingCondition);
    t.strictSame(
      [status.uncountedTerminatedPods?.failed?.join(), podsToRelease.length],
      [expectedFailedUids, expectedReleases],
    );
  }
  t.equal(
    countPods({ ...makeJob(), ...baseObject('Job', 'work', deletionMetadata) }, pods).podsToRelease.length,
    3,
  );
});

t.test(
  'the backoff starts when a pod exits, doubles up to ten minutes, and is reset by a success',
  async (t) => {
    /**
     * Returns the second at which the backoff ends: the time of the last failure plus 10 s, doubled for each
     * earlier failure.
     */
    const backoffSecondsAfter = (...finishedPods: Pod[]) => {
      const backoff = new Backoff();
      backoff.recordFinished(finishedPods);
      return Math.max(0, backoff.endsAtMs - testStartMs) / 1000;
    };
    const makeFailedPods = (count: number) =>
      Array.from({ length: count }, (_, number) => makePod('Failed', `x${number}`));
    t.strictSame(
      [1, 2, 6, 7, 9].map((count) => backoffSecondsAfter(...makeFailedPods(count))),
      [10, 20, 320, 600, 600],
    );
    t.equal(
      backoffSecondsAfter(
        podWithContainers('Failed', exitedStatus(1, 3), exitedStatus(1, 7)),
        ...makeFailedPods(1),
      ),
      27,
    );
    t.equal(
      backoffSecondsAfter(
        makePod('Ready', 'x', { deletionTimestamp: atSecond(35), deletionGracePeriodSeconds: 30 }),
      ),
      15,
    );
    t.equal(backoffSecondsAfter(podWithContainers('Succeeded', exitedStatus(0, 1)), ...makeFailedPods(3)), 0);
  },
);

t.test('each index has its own backoff, and a replacement pod inherits the failure counts', async (t) => {
  const pods = [
    makePod(
      'Failed',
      'x',
      indexMetadata(0, { [indexFailureCountAnnotation]: '1', [indexIgnoredCountAnnotation]: '1' }),
    ),
    makePod('Failed', 'y', indexMetadata(0)),
    makePod('Failed', 'z', indexMetadata(1)),
  ];
  const summarizePlan = (action: string, seconds: number) => {
    const testJob = makeJob({
      ...indexedSpec,
      completions: 2,
      backoffLimitPerIndex: 2,
      ...policyForUnreadyPods(action),
    });
    const times = { nowMs: testStartMs + seconds * 1000, backoffEndMs: Number.POSITIVE_INFINITY };
    const { podsToCreate, requeueAfterMs } = planPods(
      testJob,
      { active: [], terminating: [] },
      countPods(testJob, pods),
      times,
    );
    return (
      requeueAfterMs ??
      podsToCreate?.map(({ metadata }) => Object.values(metadata.annotations ?? {}).join(' '))
    );
  };
  // A number is the remaining backoff in milliseconds. A string describes a created pod: its index, counted
  // failures and ignored failures.
  t.strictSame(
    [1, 10, 39, 40].map((seconds) => summarizePlan('Count', seconds)),
    [9_000, ['1 1'], ['1 1'], ['0 2 1', '1 1']],
  );
  t.strictSame([summarizePlan('Ignore', 40), summarizePlan('FailIndex', 40)], [['0 1 2', '1 0 1'], []]);
});

t.test(
  'surplus pods lose their finalizer before they are deleted, and none is created meanwhile',
  async (t) => {
    for (const [spec, index] of [
      [{}, 1],
      [indexedSpec, 0],
      [indexedSpec, 3],
    ] as const) {
      const fixture = new ControllerFixture(
        jobController,
        makeJob(spec),
        makePod('Ready', 'kept', indexMetadata(0)),
        makePod('Running', 'x', indexMetadata(index)),
      );
      t.strictSame(await fixture.collectWrites(), ['PATCH pods/x', 'DELETE pods/x']);
      t.hasStrict(fixture.writtenStatus, { active: 1, ready: 1, terminating: 1, failed: 0 });
    }
  },
);

t.test('a job is Failed only after its last pod has terminated', async (t) => {
  const expiredJob = makeJob({ activeDeadlineSeconds: 1 });
  for (const [state, terminating] of [
    ['Running', 1],
    ['Failed', 0],
  ] as const) {
    const fixture = new ControllerFixture(
      jobController,
      expiredJob,
      makePod(state, 'x', { finalizers: [], ...deletionMetadata }),
    );
    t.strictSame(await fixture.collectWrites(), []);
    t.hasStrict(fixture.writtenStatus, { terminating, conditions: [{ type: 'FailureTarget' }] });
    // The Event about the failure is recorded only once no pod is terminating.
    t.equal(fixture.events.length, 1 - terminating);
  }
});

t.test("a Job is not reconciled while the cache lacks the controller's last status update", async (t) => {
  const fixture = new ControllerFixture(jobController, makeJob(), makePod('Succeeded'));
  t.strictSame(
    [await fixture.collectWrites(), await fixture.remove(makePod('Succeeded')).collectWrites()],
    [['PATCH pods/x'], []],
  );
});

t.test('the finalizer is removed from pods that no running job will count', async (t) => {
  const finishedJob = makeJob({}, { conditions: [{ type: 'Complete', status: 'True' }] });
  const ownersByPodName = {
    own: ownedBy(finishedJob),
    orphan: { ownerReferences: [] },
    earlier: ownedBy(finishedJob, { uid: 'old' }),
    foreign: ownedBy(baseObject('ReplicaSet', 'r')),
  };
  const pods = Object.entries(ownersByPodName).map(([name, metadata]) => makePod('Running', name, metadata));
  const fixture = new ControllerFixture(
    jobController,
    finishedJob,
    podInState('Running', 'plain'),
    makePod('Failed', 'counted', { finalizers: [] }),
    ...pods,
  );
  t.strictSame((await fixture.collectWrites()).sort(), [
    'PATCH pods/earlier',
    'PATCH pods/orphan',
    'PATCH pods/own',
  ]);
  t.strictSame(
    ['orphan', 'own'].map((name) => fixture.lastWrite(name)?.metadata.resourceVersion !== undefined),
    [true, false],
  );
});

t.test('an indexed pod does not repeat a finalizer or JOB_COMPLETION_INDEX from its template', async (t) => {
  const [indexVariable, otherVariable] = [{ name: 'JOB_COMPLETION_INDEX', value: 'x' }, { name: 'OTHER' }];
  const spec = {
    containers: [{ name: 'a', env: [indexVariable, otherVariable] }],
    initContainers: [{ name: 'b', env: [otherVariable] }],
  };
  const testJob = makeJob({ template: { metadata: makePod('Pending').metadata, spec }, ...indexedSpec });
  const [createdPod] =
    planPods(testJob, { active: [], terminating: [] }, countPods(testJob, []), { nowMs: 0, backoffEndMs: 0 })
      .podsToCreate ?? [];
  t.strictSame(
    [createdPod?.metadata.finalizers, createdPod?.spec?.containers],
    [[trackingFinalizer], spec.containers],
  );
  t.hasStrict(createdPod?.spec?.initContainers, [{ env: [otherVariable, { name: indexVariable.name }] }]);
});

t.test('the pods of a job without indexes have neither an index nor a hostname', async (t) => {
  const fixture = new ControllerFixture(jobController, makeJob());
  await fixture.collectWrites();
  const createdPod = fixture.lastWrite('POST pods');
  t.strictSame(
    [createdPod?.metadata.generateName, createdPod?.metadata.annotations, createdPod?.spec],
    ['work-', undefined, workloadSpec.template.spec],
  );
});

t.test("an index's failed pod keeps its finalizer until its successor exists", async (t) => {
  const [testJob, failedPod] = [
    makeJob({ backoffLimitPerIndex: 1, ...indexedSpec }),
    makePod('Failed', 'x', indexMetadata(0)),
  ];
  t.strictSame(countPods(testJob, [failedPod]).podsToRelease, []);
  t.strictSame(countPods(testJob, [failedPod, makePod('Running', 'y', indexMetadata(0))]).podsToRelease, [
    failedPod,
  ]);
});

t.test('a pod that appears after the deletion of its job loses its finalizer', async (t) => {
  t.strictSame(await new ControllerFixture(jobController, makePod('Pending')).collectWrites(), [
    'PATCH pods/x',
  ]);
});
