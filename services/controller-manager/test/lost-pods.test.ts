import { isSampled } from '@kubelab/telemetry';
import t from 'tap';
import { replicaSetController } from '../src/controllers/workloads/replicaset.js';
import {
  baseObject,
  ControllerFixture,
  deletionMetadata,
  ownedBy,
  podInState,
  workloadSpec,
} from './controller-fixture.js';

/** The controller starts after the loss, as after a failover, so no event brings it a trace. */
async function isCreationTraced(countedReplicas: number, hasEvictedPod: boolean): Promise<boolean[]> {
  const replicaSet = {
    ...baseObject('ReplicaSet', 'web'),
    spec: { replicas: 1, ...workloadSpec },
    status: { replicas: countedReplicas },
  };
  const fixture = new ControllerFixture(replicaSetController, replicaSet);
  if (hasEvictedPod) fixture.put(podInState('Ready', 'old', { ...ownedBy(replicaSet), ...deletionMetadata }));
  await fixture.collectWrites();
  return fixture.incidentSteps
    .filter(({ kind }) => kind === 'pod.created')
    .map(({ trace }) => isSampled(trace));
}

t.test('a new leader traces the replacement of a lost pod', async (t) => {
  t.strictSame(await isCreationTraced(0, true), [true], 'the lost pod is terminating');
  t.strictSame(await isCreationTraced(1, false), [true], 'the lost pod is gone');
  t.strictSame(await isCreationTraced(0, false), [false], 'the ReplicaSet grows');
});
