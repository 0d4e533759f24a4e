import type { Job } from '@kubelab/api';
import { keyOf } from '@kubelab/client';
import { ignoringNotFound } from '../../common/claim.js';
import type { Controller } from '../../controller.js';
import { jobKind } from '../../kinds.js';

/**
 * Returns when a finished job is deleted according to ttlSecondsAfterFinished, or undefined if it is kept.
 */
function expiryMsOf(job: Job | undefined): number | undefined {
  const ttlSeconds = job?.spec?.ttlSecondsAfterFinished;
  const finishedCondition = job?.status?.conditions?.find(
    (condition) =>
      condition.status === 'True' && (condition.type === 'Complete' || condition.type === 'Failed'),
  );
  if (ttlSeconds === undefined || finishedCondition?.lastTransitionTime === undefined) return undefined;
  return Date.parse(finishedCondition.lastTransitionTime) + ttlSeconds * 1000;
}

/** Deletes finished jobs and their pods when their TTL expires. */
export const ttlAfterFinishedController: Controller = {
  name: 'ttl-after-finished',
  workers: 1,
  start: (context, queue) => {
    const jobs = context.informer<Job>(jobKind);
    jobs.addHandlers({
      changed: (job) =>
        job.metadata.deletionTimestamp === undefined &&
        expiryMsOf(job) !== undefined &&
        queue.add(keyOf(job)),
    });
    return async (key, callContext) => {
      const job = jobs.get(key);
      const cachedExpiryMs = expiryMsOf(job);
      if (job === undefined || cachedExpiryMs === undefined || job.metadata.deletionTimestamp !== undefined)
        return undefined;
      const remainingMs = cachedExpiryMs - context.world.clock.nowMs();
      if (remainingMs > 0) return { requeueAfterMs: remainingMs };
      const { namespace, name, uid } = job.metadata;
      // Read the current object, because the watch may be behind and the user may have extended the TTL.
      const liveJob = await ignoringNotFound(
        context.client.for<Job>(jobKind).get(namespace, name, callContext),
      );
      const liveExpiryMs = expiryMsOf(liveJob);
      if (liveJob?.metadata.uid !== uid || liveExpiryMs === undefined) return undefined;
      if (liveExpiryMs > context.world.clock.nowMs())
        return { requeueAfterMs: liveExpiryMs - context.world.clock.nowMs() };
      const options = { propagationPolicy: 'Foreground', preconditions: { uid } };
      await ignoringNotFound(
        context.client.for<Job>(jobKind).delete({ namespace, name }, options, callContext),
      );
      return undefined;
    };
  },
};
