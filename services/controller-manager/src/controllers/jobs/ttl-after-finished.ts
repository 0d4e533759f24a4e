import type { Job } from '@kubelab/api';
import { ignoringNotFound, keyOf } from '@kubelab/client';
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
      const expiryMs = expiryMsOf(job);
      if (job === undefined || expiryMs === undefined || job.metadata.deletionTimestamp !== undefined)
        return undefined;
      const remainingMs = expiryMs - context.world.clock.nowMs();
      if (remainingMs > 0) return { requeueAfterMs: remainingMs };
      // The user may have extended the TTL since the informer saw the Job.
      const options = { propagationPolicy: 'Foreground' };
      await ignoringNotFound(context.client.for<Job>(jobKind).deleteIfUnchanged(job, options, callContext));
      return undefined;
    };
  },
};
