// The CronJob controller. Each scenario runs on Kubernetes and on kubelab, and the results are compared.

import type { Job } from '@kubelab/api';
import type { Scenario, Session } from '../../contract.js';
import { makeCronJob } from './manifests.js';
import { exitPodWithCode, setSpec, untilCondition, untilCount, untilStatus } from './steps.js';

const webCronJob = 'cronjobs/web';

/**
 * Schedules the CronJob for the first day of `month`, and backdates its last run so that a run is due now.
 */
async function triggerRunForMonth(session: Session, month: number, lastRunYear = 2020): Promise<void> {
  await setSpec(session, webCronJob, { suspend: true, schedule: `0 0 1 ${month} *` });
  await session.patch(`${webCronJob}/status`, {
    status: { lastScheduleTime: `${lastRunYear}-01-01T00:00:00Z` },
  });
  await setSpec(session, webCronJob, { suspend: false });
}

function untilJobsReady(session: Session): Promise<void> {
  return session.until('the Jobs are ready', async () =>
    (await session.list<Job>('jobs')).every(({ status }) => status?.ready === 1),
  );
}

function untilNoActiveJob(session: Session): Promise<void> {
  return untilStatus(session, webCronJob, { active: 0 });
}

export const cronJobScenarios: readonly Scenario[] = [
  {
    name: 'cronjob-run',
    covers: ['cronjob'],
    run: async (session) => {
      await session.create(makeCronJob({ timeZone: 'Asia/Kolkata' }));
      await triggerRunForMonth(session, 1);
      await untilJobsReady(session);
      await session.snapshot('active');
      await exitPodWithCode(session, 0);
      await untilNoActiveJob(session);
      await session.snapshot('complete');
      await session.kubectl('get cronjobs -o wide');
      await setSpec(session, webCronJob, { successfulJobsHistoryLimit: 0 });
      await session.snapshot('without history');
    },
  },
  {
    name: 'cronjob-concurrency',
    covers: ['cronjob'],
    run: async (session) => {
      await session.create(makeCronJob({ concurrencyPolicy: 'Forbid' }));
      await triggerRunForMonth(session, 1);
      await untilJobsReady(session);
      await triggerRunForMonth(session, 2);
      await session.snapshot('forbidden');
      await setSpec(session, webCronJob, { concurrencyPolicy: 'Replace' });
      await untilJobsReady(session);
      await session.snapshot('replaced');
      await setSpec(session, webCronJob, { concurrencyPolicy: 'Allow' });
      await triggerRunForMonth(session, 3);
      await untilJobsReady(session);
      await session.snapshot('allowed');
    },
  },
  {
    name: 'cronjob-lost-jobs',
    covers: ['cronjob'],
    run: async (session) => {
      await session.create(makeCronJob());
      await triggerRunForMonth(session, 1);
      await exitPodWithCode(session, 1);
      await untilNoActiveJob(session);
      await setSpec(session, webCronJob, { failedJobsHistoryLimit: 0 });
      await untilCount(session, 'jobs', 0);
      await session.snapshot('a failed Job is removed');
      await triggerRunForMonth(session, 2);
      await untilJobsReady(session);
      await session.kubectl('delete jobs --all');
      await untilCount(session, 'pods', 0);
      await session.snapshot('an active Job is missing');
    },
  },
  {
    name: 'cronjob-manual',
    covers: ['cronjob'],
    run: async (session) => {
      await session.create(makeCronJob());
      await session.kubectl('create job manual --from=cronjob/web');
      await untilJobsReady(session);
      await session.snapshot('unexpected');
      await exitPodWithCode(session, 0);
      await untilCondition(session, 'jobs/manual', 'Complete');
      await session.snapshot('complete');
    },
  },
  {
    name: 'cronjob-missed',
    covers: ['cronjob'],
    run: async (session) => {
      await session.create(
        makeCronJob({ startingDeadlineSeconds: 1 }),
        makeCronJob({ schedule: '0 0 31 2 *' }, { name: 'never' }),
      );
      await triggerRunForMonth(session, 1, 1900);
      await session.snapshot('too late');
      await setSpec(session, webCronJob, { startingDeadlineSeconds: null });
      await untilJobsReady(session);
      await session.snapshot('too many missed runs');
    },
  },
];
