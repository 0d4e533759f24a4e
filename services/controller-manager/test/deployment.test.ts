import { ApiError, type Deployment, type Pod, type ReplicaSet, statusErrors } from '@kubelab/api';
import type { CallContext } from '@kubelab/client';
import { WireError } from '@kubelab/wire';
import t from 'tap';
import { sortForDeletion } from '../src/common/deletion-order.js';
import { slowStart } from '../src/common/pod-control.js';
import { planRollout, scaleProportionally } from '../src/controllers/workloads/deployment-rollout.js';
import { computeRolloutStatus } from '../src/controllers/workloads/deployment-status.js';

const template = { metadata: { name: '', labels: { app: 'a' } }, spec: { containers: [] } };

function makeDeployment(
  replicas: number,
  strategyOptions: { maxSurge?: number | string; maxUnavailable?: number | string } | 'Recreate' = {},
): Deployment {
  const strategy =
    strategyOptions === 'Recreate'
      ? { type: 'Recreate' }
      : {
          type: 'RollingUpdate',
          rollingUpdate: { maxSurge: '25%', maxUnavailable: '25%', ...strategyOptions },
        };
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'd', generation: 1 },
    spec: { replicas, strategy, selector: {}, template },
  };
}

/** Builds a ReplicaSet. A shorter name gives an earlier creation time, so `o` (old) is older than `new`. */
function makeReplicaSet(name: string, replicas: number, available = replicas): ReplicaSet {
  const status = { replicas, availableReplicas: available, readyReplicas: available };
  return {
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata: { name, uid: name, creationTimestamp: `2026-01-0${name.length}T00:00:00Z` },
    spec: { replicas, selector: {} },
    status,
  };
}

/**
 * Maps each ReplicaSet in a plan to its new replica count. The last argument of `planRollout` says whether
 * old pods still exist.
 */
const sizesByName = (steps: { set: ReplicaSet; replicas: number }[]) =>
  Object.fromEntries(steps.map((step) => [step.set.metadata.name, step.replicas]));

t.test(
  'a rolling update first scales up by maxSurge, and scales down only as far as availability allows',
  async (t) => {
    const testDeployment = makeDeployment(4, { maxSurge: 1, maxUnavailable: 1 });
    t.strictSame(
      sizesByName(planRollout(testDeployment, makeReplicaSet('new', 0), [makeReplicaSet('o', 4)], true)),
      { new: 1 },
    );
    t.strictSame(
      sizesByName(planRollout(testDeployment, makeReplicaSet('new', 1, 0), [makeReplicaSet('o', 4)], true)),
      { o: 3 },
    );
    t.strictSame(
      sizesByName(planRollout(testDeployment, makeReplicaSet('new', 2, 2), [makeReplicaSet('o', 3)], true)),
      { o: 1 },
    );
    t.strictSame(
      sizesByName(planRollout(testDeployment, makeReplicaSet('new', 4, 4), [makeReplicaSet('o', 1)], true)),
      { o: 0 },
    );
  },
);

t.test('unavailable pods of an old set are removed first, without reducing availability', async (t) => {
  const testDeployment = makeDeployment(3, { maxSurge: 1, maxUnavailable: 0 });
  t.strictSame(
    sizesByName(planRollout(testDeployment, makeReplicaSet('new', 1, 0), [makeReplicaSet('o', 3, 1)], true)),
    {},
  );
  t.strictSame(
    sizesByName(planRollout(testDeployment, makeReplicaSet('new', 2, 2), [makeReplicaSet('o', 2, 0)], true)),
    { o: 1 },
  );
});

t.test('Recreate waits for the last old pod', async (t) => {
  const testDeployment = makeDeployment(3, 'Recreate');
  t.strictSame(
    sizesByName(planRollout(testDeployment, makeReplicaSet('new', 0), [makeReplicaSet('o', 3)], true)),
    { o: 0 },
  );
  t.strictSame(
    sizesByName(planRollout(testDeployment, makeReplicaSet('new', 0), [makeReplicaSet('o', 0)], true)),
    {},
  );
  t.strictSame(
    sizesByName(planRollout(testDeployment, makeReplicaSet('new', 0), [makeReplicaSet('o', 0)], false)),
    { new: 3 },
  );
});

t.test('replicas that change during a rollout are distributed over the sets', async (t) => {
  const testDeployment = makeDeployment(10, { maxSurge: 0, maxUnavailable: 1 });
  const steps = scaleProportionally(
    testDeployment,
    [makeReplicaSet('new', 2), makeReplicaSet('o', 3)],
    makeReplicaSet('new', 2),
  );
  t.equal(
    steps.reduce((sum, step) => sum + step.replicas, 0),
    10,
  );
  t.strictSame(sizesByName(scaleProportionally(testDeployment, [makeReplicaSet('o', 3)], undefined)), {
    o: 10,
  });
});

t.test('the status has the fields that kubectl rollout status reads', async (t) => {
  const nowMs = Date.UTC(2026, 0, 1);
  const completeStatus = computeRolloutStatus(
    makeDeployment(2),
    { currentSet: makeReplicaSet('new', 2), oldSets: [] },
    nowMs,
  );
  t.match(completeStatus, { replicas: 2, updatedReplicas: 2, availableReplicas: 2, observedGeneration: 1 });
  t.match(completeStatus.conditions, [
    { type: 'Available', status: 'True' },
    { type: 'Progressing', reason: 'NewReplicaSetAvailable' },
  ]);
  const stuckDeployment: Deployment = {
    ...makeDeployment(2),
    status: {
      updatedReplicas: 2,
      replicas: 2,
      conditions: [
        {
          type: 'Progressing',
          status: 'True',
          reason: 'ReplicaSetUpdated',
          lastUpdateTime: '2025-12-31T00:00:00Z',
        },
      ],
    },
  };
  const timedOutStatus = computeRolloutStatus(
    stuckDeployment,
    { currentSet: makeReplicaSet('new', 2, 0), oldSets: [] },
    nowMs,
  );
  t.match(timedOutStatus.conditions, [
    { type: 'Available', status: 'False' },
    { type: 'Progressing', status: 'False', reason: 'ProgressDeadlineExceeded' },
  ]);
});

t.test('a scale-down deletes unscheduled pods first, then unready pods, then the newest', async (t) => {
  const makePod = (name: string, overrides: Partial<Pod>, createdAt = '2026-01-01T00:00:00Z'): Pod => ({
    apiVersion: 'v1',
    kind: 'Pod',
    ...overrides,
    metadata: { name, creationTimestamp: createdAt },
  });
  const readyStatus = {
    phase: 'Running',
    conditions: [{ type: 'Ready', status: 'True', lastTransitionTime: '2026-01-01T00:00:00Z' }],
  };
  const pods = [
    makePod('old', { spec: { containers: [], nodeName: 'n' }, status: readyStatus }),
    makePod(
      'young',
      { spec: { containers: [], nodeName: 'n' }, status: readyStatus },
      '2026-01-02T00:00:00Z',
    ),
    makePod('unready', { spec: { containers: [], nodeName: 'n' }, status: { phase: 'Running' } }),
    makePod('unscheduled', { status: { phase: 'Pending' } }),
  ];
  t.strictSame(
    sortForDeletion(pods).map((sortedPod) => sortedPod.metadata.name),
    ['unscheduled', 'unready', 'young', 'old'],
  );
});

t.test('a creation without a response counts as expected, because the object may still appear', async (t) => {
  const lostResponseError = new ApiError(statusErrors.serviceUnavailable('gone').status, {
    cause: new WireError('unavailable', 'the connection broke'),
  });
  const rejectionError = statusErrors.tooManyRequests('busy', 1);
  const outcomes = [undefined, lostResponseError, rejectionError];
  let notCreatedCount = 0;
  const failure = await slowStart(
    [...Array(9).keys()],
    {},
    async (index) => outcomes[index],
    () => {
      notCreatedCount += 1;
    },
  );
  t.equal(failure, lostResponseError);
  t.equal(notCreatedCount, 7, 'one creation was rejected and six were not attempted');
});

t.test('only the first 16 pod creations of a burst carry the trace context', async (t) => {
  const trace = `00-${'1'.repeat(32)}-${'2'.repeat(16)}-01`;
  const tracedIndexes: number[] = [];
  const create = async (index: number, callContext: CallContext) => {
    if (callContext.trace === trace) tracedIndexes.push(index);
    return undefined;
  };
  t.equal(await slowStart([...Array(500).keys()], { trace }, create, t.fail), undefined);
  t.strictSame(tracedIndexes, [...Array(16).keys()]);
});
