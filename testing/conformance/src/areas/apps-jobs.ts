// Conformance checks for Jobs and CronJobs. Each check receives a `Lab`: an API client with a separate
// namespace. Expected values are partial patterns, so `[{}]` matches any list with one item.

import { propertiesOf } from '@kubelab/world/helpers';
import type { ApiObject, Manifest } from '../api-object.js';
import { type ConformanceCheck, checkFactoryFor } from '../contract.js';
import type { Lab } from '../lab.js';
import { absent, expect, fieldAt, including } from '../match.js';
import { busybox, podTemplate } from '../samples.js';
import { checkStatusSubresource, testStatus } from '../verbs.js';

const baseCheck = checkFactoryFor('apps');
/** Defines a check that needs nodes, unlike `baseCheck`. */
const check = (title: string, run: (lab: Lab) => Promise<void>) =>
  baseCheck(title, run, { needs: ['nodes'] });

function makeJob(script: string, spec: object = {}, podSpec: object = {}): Manifest {
  const containers = [{ name: 'main', image: busybox, command: ['sh', '-c', script] }];
  return {
    metadata: { name: 'job' },
    spec: { template: podTemplate('job', { restartPolicy: 'Never', containers, ...podSpec }), ...spec },
  };
}

/** Creates an Indexed Job; the script finds its index in JOB_COMPLETION_INDEX. */
function createIndexedJob(
  lab: Lab,
  script: string,
  completions: number,
  spec: object = {},
): Promise<ApiObject> {
  return lab.create(
    'jobs',
    makeJob(script, { completionMode: 'Indexed', completions, parallelism: completions, ...spec }),
  );
}

function finishedStatus(type: 'Complete' | 'Failed', reason?: string) {
  return { conditions: including({ type, status: 'True', ...(reason === undefined ? {} : { reason }) }) };
}

function untilJobStatus(lab: Lab, status: object): Promise<ApiObject> {
  return lab.untilMatches('jobs', 'job', { status }, 45_000);
}

const failOddIndexes = 'exit $((JOB_COMPLETION_INDEX % 2))';
const exitOnlyIndexZero = 'test "$JOB_COMPLETION_INDEX" = 0 || sleep 3600';
const exitCodePolicy = (action: string, values = [3]) => ({
  rules: [{ action, onExitCodes: { operator: 'In', values } }],
});

async function checkSuccessPolicy(lab: Lab, rule: object, script = exitOnlyIndexZero): Promise<void> {
  await createIndexedJob(lab, script, 2, { successPolicy: { rules: [rule] } });
  const completedJob = await untilJobStatus(lab, finishedStatus('Complete', 'SuccessPolicy'));
  expect(
    fieldAt(completedJob, 'status.conditions'),
    including({ type: 'SuccessCriteriaMet', reason: 'SuccessPolicy' }),
  );
  await lab.untilListMatches(
    'pods',
    'app=job',
    (items: unknown) => !including({ status: { phase: 'Running' } })(items),
  );
}

export const jobChecks: readonly ConformanceCheck[] = [
  check('a Job adopts and releases pods', async (lab) => {
    const { metadata } = await lab.create('jobs', makeJob('sleep 3600', { parallelism: 1 }));
    const [pod] = await lab.untilListMatches('pods', 'app=job', [{ status: { phase: 'Running' } }]);
    const { name = '' } = pod?.metadata ?? {};
    await lab.patch('pods', name, { metadata: { ownerReferences: null } });
    await lab.untilMatches('pods', name, { metadata: { ownerReferences: [{ uid: metadata.uid }] } });
    const labels = Object.fromEntries(Object.keys(pod?.metadata.labels ?? {}).map((label) => [label, null]));
    await lab.patch('pods', name, { metadata: { labels } });
    await lab.untilMatches('pods', name, { metadata: { ownerReferences: absent } });
  }),
  check('evictions do not count against a Job that ignores them', async (lab) => {
    const podFailurePolicy = {
      rules: [{ action: 'Ignore', onPodConditions: [{ type: 'DisruptionTarget', status: 'True' }] }],
    };
    await createIndexedJob(lab, 'sleep 3600', 1, { backoffLimit: 0, podFailurePolicy });
    const [pod] = await lab.untilListMatches('pods', 'app=job', [{ status: { phase: 'Running' } }]);
    const { name = '' } = pod?.metadata ?? {};
    const body = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } };
    await lab.request('POST', lab.path('pods', name, { sub: 'eviction' }), { body });
    // With backoffLimit 0, a replacement pod runs only if the eviction did not count as a failure.
    const isNew = (other: unknown) => other !== name;
    await lab.untilListMatches(
      'pods',
      'app=job',
      [{ metadata: { name: isNew }, status: { phase: 'Running' } }],
      45_000,
    );
    await untilJobStatus(lab, { active: 1, failed: absent, conditions: absent });
  }),
  check('a Job fails at once on a chosen exit code', async (lab) => {
    await lab.create(
      'jobs',
      makeJob('exit 3', { backoffLimit: 6, podFailurePolicy: exitCodePolicy('FailJob') }),
    );
    await untilJobStatus(lab, { ...finishedStatus('Failed', 'PodFailurePolicy'), failed: 1 });
  }),
  baseCheck('Jobs take conditions and annotations at /status', async (lab) => {
    await lab.create('jobs', makeJob('true', { suspend: true }));
    await checkStatusSubresource(lab, 'jobs', 'job', testStatus);
  }),
  check('pods of an Indexed Job know their index', async (lab) => {
    await createIndexedJob(lab, 'echo "index $JOB_COMPLETION_INDEX"', 2);
    await untilJobStatus(lab, { ...finishedStatus('Complete'), succeeded: 2, completedIndexes: '0,1' });
    const indexAnnotation = 'batch.kubernetes.io/job-completion-index';
    for (const pod of (await lab.list('pods')).items) {
      const index = pod.metadata.annotations?.[indexAnnotation];
      expect(fieldAt(pod, 'spec.hostname'), `job-${index}`, 'the host name');
      const { text } = await lab.rawRequest('GET', lab.path('pods', pod.metadata.name, { sub: 'log' }));
      expect(text, `index ${index}\n`, 'the variable');
    }
  }),
  check('a deleted Job takes its pods along', async (lab) => {
    await lab.create('jobs', makeJob('sleep 3600', { parallelism: 2, completions: 2 }));
    await untilJobStatus(lab, { active: 2 });
    await lab.remove('jobs', 'job', { propagationPolicy: 'Foreground' });
    await lab.untilGone('jobs', 'job');
    await lab.untilListMatches('pods', 'app=job', []);
  }),
  check('a Job with a limit for each index finishes the others', async (lab) => {
    await createIndexedJob(lab, failOddIndexes, 4, { backoffLimitPerIndex: 1 });
    await untilJobStatus(lab, {
      ...finishedStatus('Failed'),
      failedIndexes: '1,3',
      completedIndexes: '0,2',
      failed: 4,
      succeeded: 2,
    });
  }),
  check('a suspended Job starts when it is resumed', async (lab) => {
    await lab.create('jobs', {
      ...makeJob('sleep 3600', { suspend: true }),
      metadata: { name: 'job', labels: { lab: lab.id } },
    });
    const change = { metadata: { labels: { step: 'patched' } } };
    expect(await lab.patch('jobs', 'job', change), change);
    const resumeJob = (current: ApiObject) => ({
      ...current,
      spec: { ...propertiesOf(current.spec), suspend: false },
    });
    await lab.replace('jobs', 'job', resumeJob);
    await untilJobStatus(lab, { active: 1 });
    expect((await lab.listInAllNamespaces('jobs', { labelSelector: `lab=${lab.id}` })).items.length, 1);
    await lab.removeByLabel('jobs', `lab=${lab.id}`, { propagationPolicy: 'Background' });
    await lab.untilGone('jobs', 'job');
  }),
  check('an index fails at its first failure on a chosen exit code', async (lab) => {
    const podFailurePolicy = exitCodePolicy('FailIndex');
    await createIndexedJob(lab, 'test "$JOB_COMPLETION_INDEX" = 0 || exit 3', 2, {
      backoffLimitPerIndex: 3,
      podFailurePolicy,
    });
    await untilJobStatus(lab, {
      ...finishedStatus('Failed'),
      failedIndexes: '1',
      completedIndexes: '0',
      failed: 1,
    });
  }),
  check('a container is restarted in its pod until it succeeds', async (lab) => {
    const script = 'if test -e /lab/tried; then exit 0; fi; touch /lab/tried; exit 1';
    const podSpec = { volumes: [{ name: 'lab', emptyDir: {} }], restartPolicy: 'OnFailure' };
    // The path is a separate argument, because the process runtime maps only whole arguments to volumes.
    const command = ['sh', '-c', script.replaceAll('/lab/tried', '"$0"'), '/lab/tried'];
    const containers = [
      { name: 'main', image: busybox, command, volumeMounts: [{ name: 'lab', mountPath: '/lab' }] },
    ];
    await lab.create('jobs', makeJob('', {}, { ...podSpec, containers }));
    await untilJobStatus(lab, { ...finishedStatus('Complete'), succeeded: 1 });
    const [pod] = (await lab.list('pods')).items;
    expect(fieldAt(pod, 'status.containerStatuses.0.restartCount'), 1);
  }),
  check('too many failed indexes end a Job', async (lab) => {
    const script = 'test "$JOB_COMPLETION_INDEX" = 3 && sleep 3600; exit 1';
    await createIndexedJob(lab, script, 4, { backoffLimitPerIndex: 0, maxFailedIndexes: 1 });
    const reason = 'MaxFailedIndexesExceeded';
    const { status } = await untilJobStatus(lab, finishedStatus('Failed', reason));
    expect(propertiesOf(status).conditions, including({ type: 'FailureTarget', reason }));
    await lab.untilListMatches(
      'pods',
      'app=job',
      (items: unknown) => !including({ status: { phase: 'Running' } })(items),
    );
  }),
  check('a Job succeeds with all indexes of a rule', (lab) =>
    checkSuccessPolicy(lab, { succeededIndexes: '0-1' }, 'true'),
  ),
  check('a Job succeeds with enough indexes', (lab) => checkSuccessPolicy(lab, { succeededCount: 1 })),
  check('a Job succeeds with chosen indexes', (lab) => checkSuccessPolicy(lab, { succeededIndexes: '0' })),
];

const minuteMs = 60_000;

/**
 * Creates a CronJob that was due a minute ago, so that its first Job starts at once, and the second at the
 * next full minute.
 */
async function createCronJob(lab: Lab, concurrencyPolicy: string, extraSpec: object = {}): Promise<void> {
  const { spec } = makeJob('sleep 3600');
  await lab.create('cronjobs', {
    metadata: { name: 'cron' },
    spec: { schedule: '* * * * *', concurrencyPolicy, jobTemplate: { spec }, ...extraSpec },
  });
  const lastScheduleTime = `${new Date(Date.now() - 2 * minuteMs).toISOString().slice(0, 19)}Z`;
  await lab.patch('cronjobs', 'cron', { status: { lastScheduleTime } }, { sub: 'status' });
}

/** Waits until a few seconds after the next full minute. */
function sleepUntilNextMinute(lab: Lab, marginMs = 3_000): Promise<void> {
  return lab.sleep(minuteMs - (Date.now() % minuteMs) + marginMs);
}

const cronCheck = (title: string, run: (lab: Lab) => Promise<void>) =>
  baseCheck(title, run, { needs: ['nodes'], limitMs: 110_000 });

export const cronJobChecks: readonly ConformanceCheck[] = [
  cronCheck('a suspended CronJob starts nothing', async (lab) => {
    await createCronJob(lab, 'Allow', { suspend: true });
    await sleepUntilNextMinute(lab);
    expect((await lab.list('jobs')).items, []);
    expect(await lab.read('cronjobs', 'cron'), { status: { active: absent } });
  }),
  cronCheck('CronJob Forbid waits for its Job', async (lab) => {
    await createCronJob(lab, 'Forbid');
    const [firstJob] = await lab.untilListMatches('jobs', undefined, [{}]);
    await sleepUntilNextMinute(lab);
    expect((await lab.list('jobs')).items, [{ metadata: { uid: firstJob?.metadata.uid } }]);
  }),
  cronCheck('CronJob Replace ends its Job for the next', async (lab) => {
    await createCronJob(lab, 'Replace');
    const [firstJob] = await lab.untilListMatches('jobs', undefined, [{}]);
    await sleepUntilNextMinute(lab, 0);
    await lab.untilListMatches('jobs', undefined, [
      { metadata: { uid: (uid: string) => uid !== firstJob?.metadata.uid } },
    ]);
  }),
  cronCheck('CronJob Allow runs Jobs side by side', async (lab) => {
    await createCronJob(lab, 'Allow');
    await lab.untilMatches('cronjobs', 'cron', { status: { active: [{}] } });
    await sleepUntilNextMinute(lab, 0);
    await lab.untilMatches('cronjobs', 'cron', { status: { active: [{}, {}] } });
  }),
];
