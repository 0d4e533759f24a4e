import type { Pod } from '@kubelab/api';
import type { Operation } from '../contract.js';
import { all, count, has, hasCondition, isGone, isSet, readyPods } from './goals.js';
import { jobSpec, object } from './manifests.js';

const job = (spec: object) => object('batch/v1', 'Job', 'work', { spec });
const work = job({});
const cronJob = object('batch/v1', 'CronJob', 'tick', {
  spec: {
    // The simulation starts at midnight on January 1.
    schedule: '1,2 0 1 1 *',
    concurrencyPolicy: 'Forbid',
    successfulJobsHistoryLimit: 1,
    jobTemplate: { spec: jobSpec('tick') },
  },
});

export const jobOperations: readonly Operation[] = [
  {
    name: 'job',
    controllers: ['job', 'ttl-after-finished'],
    stages: [
      {
        text: 'run an Indexed Job',
        act: (user) => user.create(job(jobSpec('work', { completions: 2, completionMode: 'Indexed' }))),
        isDone: all(hasCondition(work, 'Complete'), has(work, 'status.succeeded', 2), count('Pod', 2)),
      },
      {
        text: 'give the Job a TTL',
        act: (user) => user.patch(work, { spec: { ttlSecondsAfterFinished: 0 } }),
        isDone: all(isGone(work), count('Pod', 0)),
      },
    ],
  },
  {
    name: 'failing-job',
    controllers: ['job'],
    stages: [
      {
        text: 'run a Job that must not be retried',
        act: (user) =>
          user.create(job(jobSpec('work', { backoffLimit: 0 }, { 'run-duration': '3s', 'exit-code': '1' }))),
        isDone: all(hasCondition(work, 'Failed'), has(work, 'status.failed', 1), count('Pod', 1)),
      },
    ],
  },
  {
    name: 'job-replacement',
    controllers: ['job'],
    // The deleted pod fails if its container has not started yet, and succeeds if that handles SIGTERM.
    stages: [
      {
        text: "delete a Job's pod as soon as it is bound",
        act: async (user) => {
          await user.create(job(jobSpec('work', { podReplacementPolicy: 'Failed' }, { 'stop-delay': '1h' })));
          await user.delete(
            await user.waitFor((objects) => objects.list<Pod>('Pod').find(({ spec }) => spec?.nodeName)),
          );
        },
        isDone: all(readyPods(1), has(work, 'status.failed', 1), has(work, 'status.ready', 1)),
      },
    ],
  },
  {
    name: 'job-suspension',
    controllers: ['job'],
    setUp: {
      act: (user) => user.create(job(jobSpec('work', { backoffLimit: 0 }, { 'stop-delay': '1h' }))),
      isDone: readyPods(1),
    },
    stages: [
      {
        text: 'suspend a Job, whose deleted pod must not count as a failure',
        act: (user) => user.patch(work, { spec: { suspend: true } }),
        isDone: all(
          count('Pod', 0),
          hasCondition(work, 'Suspended'),
          has(work, 'status.failed', undefined),
          has(work, 'status.terminating', 0),
        ),
      },
    ],
  },
  {
    name: 'cronjob',
    controllers: ['cronjob'],
    setUp: {
      act: async (user) => {
        await user.create(cronJob);
        await user.sleep(52_000 - (user.nowMs % 60_000));
      },
      isDone: count('Job', 0),
    },
    stages: [
      {
        text: 'let a CronJob run twice',
        act: (user) => user.sleep(70_000),
        isDone: all(
          count('Job', 1),
          count('Pod', 1),
          has(cronJob, 'status.lastSuccessfulTime', isSet),
          has(cronJob, 'status.active', undefined),
        ),
      },
    ],
  },
];
