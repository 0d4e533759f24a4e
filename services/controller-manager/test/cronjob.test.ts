import type { CronJob, Job, Pod } from '@kubelab/api';
import t from 'tap';
import { parseSchedule } from '../src/controllers/jobs/cron-schedule.js';
import { mostRecentScheduleTime } from '../src/controllers/jobs/cronjob.js';
import { cronJobKind, jobKind } from '../src/kinds.js';
import { controllerReference } from '../src/owners.js';
import { type PodBehavior, TestCluster } from './harness.js';

const formatIsoMinute = (ms: number | undefined) =>
  ms === undefined ? 'never' : new Date(ms).toISOString().slice(0, 16);
const scheduleCases: readonly (readonly [schedule: string, zone: string, after: string, next: string])[] = [
  ['*/15 * * * *', 'UTC', '2026-01-01T00:07:30', '2026-01-01T00:15'],
  ['0 0 1 1 *', 'UTC', '2026-01-01T00:00', '2027-01-01T00:00'],
  ['30 4 1,15 * 5', 'UTC', '2026-01-01T05:00', '2026-01-02T04:30'],
  ['0 22 * * 1-5', 'UTC', '2026-01-02T23:00', '2026-01-05T22:00'],
  ['5 4 * * sun', 'UTC', '2026-01-01T00:00', '2026-01-04T04:05'],
  ['+5,,7 * * * *', 'UTC', '2026-01-01T00:00', '2026-01-01T00:05'],
  [', * * * *', 'UTC', '2026-01-01T00:00', 'never'],
  ['@every 1m500us', 'UTC', '2026-01-01T00:00', '2026-01-01T00:01'],
  ['@every 0s', 'UTC', '2026-01-01T00:00:59', '2026-01-01T00:01'],
  ['0 12 29 feb *', 'UTC', '2026-03-01T00:00', '2028-02-29T12:00'],
  ['0 0 30 2 *', 'UTC', '2026-01-01T00:00', 'never'],
  ['@hourly', 'UTC', '2026-01-01T00:00', '2026-01-01T01:00'],
  ['@weekly', 'UTC', '2026-01-01T00:00', '2026-01-04T00:00'],
  ['@every 1h30m', 'UTC', '2026-01-01T00:00', '2026-01-01T01:30'],
  ['0 9 * * *', 'Europe/Berlin', '2026-01-01T00:00', '2026-01-01T08:00'],
  ['0 9 * * *', 'Europe/Berlin', '2026-07-01T00:00', '2026-07-01T07:00'],
  ['0 0 * * *', 'America/New_York', '2026-01-01T00:00', '2026-01-01T05:00'],
  ['30 2 * * *', 'Europe/Berlin', '2026-03-29T00:00', '2026-03-30T00:30'],
  ['15 10 * * *', 'Asia/Kolkata', '2026-01-01T00:00', '2026-01-01T04:45'],
];
t.test('schedules are parsed as in crontab(5) and Kubernetes', async (t) => {
  for (const [schedule, zone, startTime, expectedNextRun] of scheduleCases)
    t.equal(
      formatIsoMinute(parseSchedule(schedule, zone).next(Date.parse(`${startTime}Z`))),
      expectedNextRun,
      `${schedule} ${zone}`,
    );
  for (const invalidSchedule of [
    '* * * *',
    '60 * * * *',
    '* 24 * * *',
    '*/0 * * * *',
    '5-1 * * * *',
    'x * * * *',
    '@every soon',
  ])
    t.throws(() => parseSchedule(invalidSchedule), { name: 'ScheduleError' }, invalidSchedule);
  t.throws(() => parseSchedule('@daily', 'Mars/Olympus'), /unknown time zone Mars\/Olympus/);
});

const makeCronJob = (spec: object = {}): CronJob => ({
  apiVersion: 'batch/v1',
  kind: 'CronJob',
  metadata: { name: 'tick', namespace: 'default' },
  spec: {
    schedule: '* * * * *',
    jobTemplate: {
      spec: {
        backoffLimit: 0,
        template: {
          metadata: { name: '' },
          spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'node:1' }] },
        },
      },
    },
    ...spec,
  },
});
const startCluster = (
  t: Parameters<typeof TestCluster.start>[0],
  podBehavior: (pod: Pod) => PodBehavior = () => ({ readyAfterMs: 100, exitAfterMs: 1_000 }),
) => TestCluster.start(t, { controllers: ['cronjob', 'job', 'garbage-collector'], podBehavior });
const listJobNames = async (cluster: TestCluster) =>
  (await cluster.list<Job>(jobKind)).map(({ metadata }) => metadata.name).sort();
const minuteMs = 60_000;
const jobNameMinutesAgo = (cluster: TestCluster, minutesAgo: number) =>
  `tick-${Math.floor(cluster.world.clock.nowMs() / minuteMs) - minutesAgo}`;

t.test(
  'a cron job creates one job per minute, named by its time, and respects the history limit',
  async (t) => {
    const cluster = await startCluster(t);
    await cluster.create(cronJobKind, makeCronJob({ successfulJobsHistoryLimit: 2 }));
    await cluster.advance(minuteMs + 5_000);
    t.strictSame(await listJobNames(cluster), [jobNameMinutesAgo(cluster, 0)]);
    await cluster.advance(4 * minuteMs);
    t.strictSame(await listJobNames(cluster), [jobNameMinutesAgo(cluster, 1), jobNameMinutesAgo(cluster, 0)]);
    const { status } = await cluster.get<CronJob>(cronJobKind, 'tick');
    t.ok(status?.lastScheduleTime?.endsWith(':00Z'));
    t.ok(status?.lastSuccessfulTime);
    t.match((await cluster.events('SuccessfulCreate'))[0], /^SuccessfulCreate: Created (job tick-|pod)/);
    t.match((await cluster.events('SawCompletedJob'))[0], /Saw completed job: tick-\d+, condition: Complete/);
    const [job] = await cluster.list<Job>(jobKind);
    t.match(job?.metadata.ownerReferences, [{ kind: 'CronJob', name: 'tick', controller: true }]);
    t.match(job?.metadata.annotations, { 'batch.kubernetes.io/cronjob-scheduled-timestamp': /:00Z$/ });
    t.strictSame(cluster.errors, []);
  },
);

t.test('Forbid skips a run while another is active, Replace stops it, Allow starts both', async (t) => {
  for (const [concurrencyPolicy, expectedJobCount] of [
    ['Forbid', 1],
    ['Replace', 1],
    ['Allow', 3],
  ] as const) {
    const cluster = await startCluster(t, () => ({ readyAfterMs: 100, stopAfterMs: 100 }));
    await cluster.create(cronJobKind, makeCronJob({ concurrencyPolicy }));
    await cluster.advance(3 * minuteMs + 5_000);
    t.equal((await listJobNames(cluster)).length, expectedJobCount, concurrencyPolicy);
    const { status } = await cluster.get<CronJob>(cronJobKind, 'tick');
    t.equal(status?.active?.length, expectedJobCount);
    const skipEvents = await cluster.events('JobAlreadyActive');
    if (concurrencyPolicy === 'Forbid')
      t.match(skipEvents[0], /prior execution is running and concurrency policy is Forbid/);
    if (concurrencyPolicy === 'Replace')
      t.strictSame(await listJobNames(cluster), [jobNameMinutesAgo(cluster, 0)]);
  }
});

t.test(
  'concurrencyPolicy ignores a manual Job, but applies to a scheduled Job missing from the status',
  async (t) => {
    const scheduledAnnotations = {
      'batch.kubernetes.io/cronjob-scheduled-timestamp': '2026-01-01T00:00:00Z',
    };
    const manualAnnotations = { 'cronjob.kubernetes.io/instantiate': 'manual' };
    for (const [concurrencyPolicy, annotations, expectedJobs] of [
      ['Forbid', manualAnnotations, (cluster: TestCluster) => ['other', jobNameMinutesAgo(cluster, 1)]],
      ['Replace', manualAnnotations, (cluster: TestCluster) => ['other', jobNameMinutesAgo(cluster, 0)]],
      ['Forbid', scheduledAnnotations, () => ['other']],
      ['Replace', scheduledAnnotations, (cluster: TestCluster) => [jobNameMinutesAgo(cluster, 0)]],
    ] as const) {
      const cluster = await startCluster(t, () => ({ readyAfterMs: 100, stopAfterMs: 100 }));
      const owner = await cluster.create(cronJobKind, makeCronJob({ concurrencyPolicy }));
      await cluster.create<Job>(jobKind, {
        apiVersion: 'batch/v1',
        kind: 'Job',
        metadata: {
          name: 'other',
          namespace: 'default',
          annotations,
          ownerReferences: [controllerReference(cronJobKind, owner)],
        },
        ...makeCronJob().spec?.jobTemplate,
      });
      await cluster.advance(2 * minuteMs);
      const isManual = annotations === manualAnnotations;
      const label = `${concurrencyPolicy}, ${isManual ? 'manual' : 'lost'}`;
      t.strictSame(await listJobNames(cluster), expectedJobs(cluster), label);
      const text = 'UnexpectedJob: Saw a job that the controller did not create or forgot: other';
      t.strictSame(await cluster.events('UnexpectedJob'), isManual ? [text] : [], label);
      t.strictSame(cluster.errors, []);
    }
  },
);

t.test('a suspended cron job starts nothing; afterwards only the latest missed run starts', async (t) => {
  const cluster = await startCluster(t);
  await cluster.create(cronJobKind, makeCronJob({ suspend: true }));
  await cluster.advance(5 * minuteMs + 5_000);
  t.strictSame(await listJobNames(cluster), []);
  await cluster.patch(cronJobKind, 'tick', { spec: { suspend: false } });
  await cluster.advance(3_000);
  t.strictSame(await listJobNames(cluster), [jobNameMinutesAgo(cluster, 0)]);
});

t.test('a schedule with an impossible date is reported in an Event', async (t) => {
  const cluster = await startCluster(t);
  await cluster.create(cronJobKind, makeCronJob({ timeZone: 'Europe/Berlin', schedule: '59 23 31 2 *' }));
  await cluster.advance(2 * minuteMs);
  t.strictSame(await listJobNames(cluster), []);
  t.strictSame(await cluster.events('InvalidSchedule'), [
    'InvalidSchedule: invalid schedule: 59 23 31 2 * : time difference between two schedules is less than 1 second',
  ]);
  t.strictSame(cluster.errors, []);
});

t.test('failed jobs have their own history limit', async (t) => {
  const cluster = await startCluster(t, () => ({ readyAfterMs: 100, exitAfterMs: 500, exitCode: 1 }));
  await cluster.create(cronJobKind, makeCronJob({ failedJobsHistoryLimit: 1 }));
  await cluster.advance(4 * minuteMs + 30_000);
  t.equal((await listJobNames(cluster)).length, 1);
});

t.test(
  'only the latest missed run is due, even after 100 misses, and none is due past the deadline',
  async (t) => {
    const schedule = parseSchedule('* * * * *');
    const parseTime = (text: string) => Date.parse(text);
    const cronJobLastRunAt = (lastScheduleTime: string, overrides: object = {}): CronJob => ({
      ...makeCronJob(overrides),
      status: { lastScheduleTime },
    });
    const fewMissed = mostRecentScheduleTime(
      cronJobLastRunAt('2026-01-01T00:00:00Z'),
      schedule,
      parseTime('2026-01-01T00:05:30Z'),
    );
    t.strictSame([formatIsoMinute(fewMissed.scheduledAtMs), fewMissed.missedCount], ['2026-01-01T00:05', 5]);
    const pastDeadline = mostRecentScheduleTime(
      cronJobLastRunAt('2026-01-01T00:00:00Z', { startingDeadlineSeconds: 10, schedule: '0 * * * *' }),
      parseSchedule('0 * * * *'),
      parseTime('2026-01-01T01:05:30Z'),
    );
    t.equal(pastDeadline.scheduledAtMs, undefined);
    const manyMissed = mostRecentScheduleTime(
      cronJobLastRunAt('2026-01-01T00:00:00Z'),
      schedule,
      parseTime('2026-01-03T12:00:30Z'),
    );
    t.ok(manyMissed.missedCount > 100);
    t.equal(formatIsoMinute(manyMissed.scheduledAtMs), '2026-01-03T12:00');
  },
);
