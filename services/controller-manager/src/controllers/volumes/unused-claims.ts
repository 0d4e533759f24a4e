import { type PersistentVolumeClaim, type Pod, podKind } from '@kubelab/api';
import { claimNamesOf } from '@kubelab/api/pod-claims';
import { keyOf } from '@kubelab/client';
import { ignoringNotFound } from '../../common/claim.js';
import { withCondition } from '../../common/conditions.js';
import type { Controller } from '../../controller.js';
import { persistentVolumeClaimKind } from '../../kinds.js';
import { isFinished } from '../../pods.js';

const type = 'Unused';
const unused = {
  type,
  status: 'True',
  reason: 'NoPodsUsingPVC',
  message: 'No pods are currently referencing this PVC',
};
const used = {
  type,
  status: 'False',
  reason: 'PodUsingPVC',
  message: 'A pod is currently referencing this PVC',
};

const claimKeysOf = (pod: Pod) => claimNamesOf(pod).map((name) => `${pod.metadata.namespace}/${name}`);

/**
 * Maintains the Unused condition of each PVC, which shows since when no pod has used the PVC (KEP-5541).
 * Unscheduled pods count as using their PVCs.
 */
export const unusedClaimController: Controller = {
  name: 'persistentvolumeclaim-unused',
  feature: 'PersistentVolumeClaimUnusedSinceTime',
  workers: 1,
  start: (context, queue) => {
    const claims = context.informer<PersistentVolumeClaim>(persistentVolumeClaimKind);
    const pods = context.informer<Pod>(podKind);
    const users = pods.index(claimKeysOf);
    const enqueueClaimsOf = (pod: Pod) => {
      for (const key of claimKeysOf(pod)) queue.add(key);
    };
    pods.addHandlers({
      changed: (pod, old) => (old === undefined || isFinished(pod)) && enqueueClaimsOf(pod),
      deleted: enqueueClaimsOf,
    });
    claims.addHandlers({ changed: (claim) => queue.add(keyOf(claim)) });
    return async (key, callContext) => {
      const claim = claims.get(key);
      if (claim === undefined || claim.metadata.deletionTimestamp !== undefined) return undefined;
      const desiredCondition = users.get(key).every(isFinished) ? unused : used;
      const conditions = claim.status?.conditions;
      if (conditions?.find((condition) => condition.type === type)?.status === desiredCondition.status) return undefined;
      const status = {
        ...claim.status,
        conditions: withCondition(conditions, desiredCondition, context.world.clock.nowMs()),
      };
      await ignoringNotFound(
        context.client.for(persistentVolumeClaimKind).updateStatus({ ...claim, status }, callContext),
      );
      return undefined;
    };
  },
};
