// The Job controller. Each scenario runs on Kubernetes and on kubelab, and the results are compared.
// `session.snapshot(label)` records the scenario's objects and Events. After `holdTermination(true)`, deleted
// pods stay terminating.

import type { Scenario, Session } from '../../contract.js';
import { labels, makeJob, makeJobTemplate, makePod } from './manifests.js';
import {
  exitPodWithCode,
  setSpec,
  untilCondition,
  untilCount,
  untilStatus,
  waitForRunningPod,
} from './steps.js';

const webJob = 'jobs/web';
const indexedSpec = (podCount: number) => ({
  completionMode: 'Indexed',
  completions: podCount,
  parallelism: podCount,
});
const exitCodeRule = (code: number, action: string) => ({
  action,
  onExitCodes: { operator: 'In', values: [code] },
});

async function startJob(session: Session, readyCount: number, spec: object = {}): Promise<void> {
  await session.create(makeJob(spec));
  await untilStatus(session, webJob, { ready: readyCount });
}

export const jobScenarios: readonly Scenario[] = [
  {
    name: 'job-completions',
    covers: ['job'],
    run: async (session) => {
      await startJob(session, 2, { completions: 3, parallelism: 2 });
      await session.snapshot('running');
      await exitPodWithCode(session, 0);
      await untilStatus(session, webJob, { succeeded: 1, ready: 2 });
      await session.snapshot('one done');
      await exitPodWithCode(session, 0);
      await exitPodWithCode(session, 0);
      await untilCondition(session, webJob, 'Complete');
      await session.snapshot('complete');
      await session.kubectl('get jobs -o wide');
    },
  },
  {
    name: 'job-work-queue',
    covers: ['job'],
    run: async (session) => {
      await startJob(session, 2, { parallelism: 2 });
      await exitPodWithCode(session, 0);
      await untilStatus(session, webJob, { succeeded: 1 });
      await setSpec(session, webJob, { parallelism: 0 });
      await session.snapshot('the other pod runs on');
      await exitPodWithCode(session, 1);
      await untilCondition(session, webJob, 'Complete');
      await session.snapshot('complete');
    },
  },
  {
    name: 'job-backoff',
    covers: ['job'],
    run: async (session) => {
      await startJob(session, 1, { backoffLimit: 1 });
      await exitPodWithCode(session, 1);
      await untilStatus(session, webJob, { failed: 1 });
      await session.snapshot('waiting');
      await exitPodWithCode(session, 1);
      await untilCondition(session, webJob, 'Failed');
      await session.snapshot('failed');
    },
  },
  {
    name: 'job-restarts',
    covers: ['job'],
    run: async (session) => {
      await startJob(session, 1, {
        backoffLimit: 2,
        template: makeJobTemplate('web:1', { restartPolicy: 'OnFailure' }),
      });
      await session.kubelet.holdTermination(true);
      await session.kubelet.setPod(await waitForRunningPod(session), 'unready', { restarts: 2 });
      await untilStatus(session, webJob, { failed: 1, terminating: 1 });
      await session.snapshot('failing');
      await session.kubelet.holdTermination(false);
      await untilCondition(session, webJob, 'Failed');
      await session.snapshot('failed');
    },
  },
  {
    name: 'job-deadline',
    covers: ['job'],
    run: async (session) => {
      await startJob(session, 2, { parallelism: 2, podReplacementPolicy: 'Failed' });
      await session.kubelet.holdTermination(true);
      await setSpec(session, webJob, { activeDeadlineSeconds: 1 });
      await untilCondition(session, webJob, 'FailureTarget');
      await session.snapshot('failing');
      await session.kubelet.holdTermination(false);
      await untilCondition(session, webJob, 'Failed');
      await session.snapshot('failed');
    },
  },
  {
    name: 'job-indexed',
    covers: ['job'],
    run: async (session) => {
      await startJob(session, 4, indexedSpec(4));
      // The two numbers are the exit code and the pod's completion index.
      await exitPodWithCode(session, 0, 0);
      await exitPodWithCode(session, 0, 3);
      await untilStatus(session, webJob, { succeeded: 2 });
      await session.snapshot('two done');
      await setSpec(session, webJob, indexedSpec(2));
      await untilStatus(session, webJob, { active: 1, terminating: 0 });
      await session.snapshot('shrunk');
      await exitPodWithCode(session, 0, 1);
      await untilCondition(session, webJob, 'Complete');
      await session.snapshot('complete');
    },
  },
  {
    name: 'job-per-index',
    covers: ['job'],
    run: async (session) => {
      await startJob(session, 2, {
        ...indexedSpec(2),
        backoffLimitPerIndex: 1,
        podFailurePolicy: { rules: [exitCodeRule(7, 'Ignore')] },
      });
      await exitPodWithCode(session, 1, 0);
      await exitPodWithCode(session, 7, 1);
      await untilStatus(session, webJob, { ready: 0 });
      await session.snapshot('failed pods keep their finalizers');
      await untilStatus(session, webJob, { ready: 2, failed: 1 });
      await session.snapshot('replaced');
      await exitPodWithCode(session, 1, 0);
      await exitPodWithCode(session, 0, 1);
      await untilCondition(session, webJob, 'Failed');
      await session.snapshot('failed');
    },
  },
  {
    name: 'job-failed-indexes',
    covers: ['job'],
    run: async (session) => {
      await startJob(session, 3, {
        ...indexedSpec(3),
        backoffLimitPerIndex: 5,
        maxFailedIndexes: 1,
        podFailurePolicy: { rules: [exitCodeRule(3, 'FailIndex')] },
      });
      await exitPodWithCode(session, 3, 1);
      await untilStatus(session, webJob, { failed: 1 });
      await session.snapshot('one index has failed');
      await exitPodWithCode(session, 3, 2);
      await untilCondition(session, webJob, 'Failed');
      await session.snapshot('failed');
    },
  },
  {
    name: 'job-failure-policy',
    covers: ['job'],
    run: async (session) => {
      await startJob(session, 1, {
        backoffLimit: 0,
        podFailurePolicy: { rules: [exitCodeRule(7, 'Ignore'), exitCodeRule(42, 'FailJob')] },
      });
      await exitPodWithCode(session, 7);
      await untilStatus(session, webJob, { ready: 0 });
      await session.snapshot('an ignored failure delays the next pod');
      await exitPodWithCode(session, 42);
      await untilCondition(session, webJob, 'Failed');
      await session.snapshot('failed');
    },
  },
  {
    name: 'job-success-policy',
    covers: ['job'],
    run: async (session) => {
      await startJob(session, 3, {
        ...indexedSpec(3),
        successPolicy: { rules: [{ succeededCount: 2 }, { succeededIndexes: '1' }] },
      });
      await session.kubelet.holdTermination(true);
      await exitPodWithCode(session, 0, 1);
      await untilCondition(session, webJob, 'SuccessCriteriaMet');
      await session.snapshot('the others terminate');
      await session.kubelet.holdTermination(false);
      await untilCondition(session, webJob, 'Complete');
      await session.snapshot('complete');
    },
  },
  {
    name: 'job-suspend',
    covers: ['job'],
    run: async (session) => {
      await session.create(makeJob({ suspend: true, parallelism: 2 }));
      await untilCondition(session, webJob, 'Suspended');
      await session.snapshot('born suspended');
      await session.kubectl('describe job web');
      await setSpec(session, webJob, { suspend: false });
      await untilStatus(session, webJob, { ready: 2 });
      await session.snapshot('resumed');
      await setSpec(session, webJob, { suspend: true });
      await untilStatus(session, webJob, { active: 0, terminating: 0 });
      await session.snapshot('suspended');
    },
  },
  {
    name: 'job-pod-deleted',
    covers: ['job'],
    run: async (session) => {
      await startJob(session, 1);
      await session.kubelet.holdTermination(true);
      await session.delete(`pods/${await waitForRunningPod(session)}`);
      await untilStatus(session, webJob, { terminating: 1, failed: 1 });
      await session.snapshot('counted as failed');
      await untilStatus(session, webJob, { ready: 1 });
      await session.snapshot('replaced while it terminates');
    },
  },
  {
    name: 'job-replace-failed',
    covers: ['job'],
    run: async (session) => {
      await startJob(session, 1, { podReplacementPolicy: 'Failed' });
      await session.kubelet.holdTermination(true);
      const name = await waitForRunningPod(session);
      await session.delete(`pods/${name}`);
      await untilStatus(session, webJob, { terminating: 1 });
      await session.snapshot('not counted yet');
      await session.kubelet.setPod(name, 'succeeded');
      await untilCondition(session, webJob, 'Complete');
      await session.snapshot('it has succeeded after all');
    },
  },
  {
    name: 'job-finalizers',
    covers: ['job'],
    run: async (session) => {
      await session.create(makePod('stray'));
      await startJob(session, 1, { manualSelector: true, selector: { matchLabels: labels } });
      await session.snapshot('an adopted pod is tracked');
      await session.patch('pods/stray', { metadata: { labels: null } });
      await untilCount(session, 'pods', 2);
      await untilStatus(session, webJob, { ready: 1 });
      await session.delete(webJob);
      await untilCount(session, 'jobs', 0);
      await session.snapshot('released pods and orphans are not');
    },
  },
  {
    name: 'job-without-pods',
    covers: ['job'],
    run: async (session) => {
      await session.create(makeJob({ completions: 0 }), makeJob({ parallelism: 0 }, { name: 'idle' }));
      await session.create(makeJob({ managedBy: 'example.com/other' }, { name: 'foreign' }));
      await session.create(
        makeJob({ template: makeJobTemplate('web:1', { serviceAccountName: 'none' }) }, { name: 'refused' }),
      );
      await untilCondition(session, webJob, 'Complete');
      await session.snapshot('no pods');
    },
  },
  {
    name: 'job-ttl',
    covers: ['ttl-after-finished'],
    run: async (session) => {
      await startJob(session, 1, { ttlSecondsAfterFinished: 500 });
      await exitPodWithCode(session, 0);
      await untilCondition(session, webJob, 'Complete');
      await session.patch(webJob, {
        metadata: { finalizers: ['example.com/keep'] },
        spec: { ttlSecondsAfterFinished: 1 },
      });
      await untilCount(session, 'pods', 0);
      await session.snapshot('expired');
    },
  },
  {
    name: 'job-partial-backoff',
    divergence: 'status of a Job during a back-off, while other pods run',
    covers: ['job'],
    run: async (session) => {
      await startJob(session, 2, { parallelism: 2, completions: 2 });
      await exitPodWithCode(session, 1);
      await session.settle();
      await session.snapshot('one pod runs during the back-off');
    },
  },
  {
    name: 'job-foreground',
    covers: ['job'],
    run: async (session) => {
      await startJob(session, 1);
      await session.kubelet.holdTermination(true);
      await session.delete(webJob, { propagationPolicy: 'Foreground' });
      await untilStatus(session, webJob, { terminating: 1 });
      // Record only the finalizers. The Job status depends on a race: the pod counts as failed only if it is
      // deleted before its finalizer is removed.
      session.record(
        'finalizers',
        (await session.list('pods')).map(({ metadata }) => metadata.finalizers ?? []),
      );
      await session.kubelet.holdTermination(false);
      await untilCount(session, 'jobs', 0);
    },
  },
];
