import type { Deployment, Job, KubeObject } from '@kubelab/api';
import { jobCompletions, jobStatus } from '@kubelab/api/job-status';
import { rolloutProgress, rolloutStage } from '@kubelab/api/rollout';
import { rolloutStatusOf } from '@kubelab/api/rollout-status';

/** The progress bar of a workload. */
export interface Progress {
  readonly state: 'complete' | 'progressing' | 'paused' | 'stalled';
  /** The STATUS of a Job in `kubectl get jobs`. */
  readonly label?: string;
  readonly text: string;
  readonly done: number;
  readonly total: number;
}

/** The state and the text of a rollout are those of `kubectl rollout status`. */
export function progressOf(workload: KubeObject): Progress {
  if (workload.kind === 'Job') return jobProgress(workload);
  const { spec, status }: Deployment = workload;
  const { state, text } = rolloutStatusOf(workload);
  const { desired, updated, available } = rolloutProgress(workload);
  const stage = rolloutStage(workload);
  const bar = { done: Math.min(desired, stage === 'updating' ? updated : available), total: desired };
  if (state === 'failed') return { ...bar, state: 'stalled', text };
  if (spec?.paused) return { ...bar, state: 'paused', text };
  const failure = status?.conditions?.find(
    ({ type, status }) => type === 'ReplicaFailure' && status === 'True',
  );
  return {
    ...bar,
    state: stage === 'complete' ? 'complete' : 'progressing',
    text:
      state === 'unsupported'
        ? 'Pods get the new template when they are deleted (OnDelete)'
        : `${text} ${failure?.message ?? ''}`.trim(),
  };
}

const stateByJobStatus: Readonly<Record<string, Progress['state']>> = {
  Complete: 'complete',
  Suspended: 'paused',
  FailureTarget: 'stalled',
  Failed: 'stalled',
};

function jobProgress(job: Job): Progress {
  const { succeeded = 0, active = 0, failed = 0, conditions = [] } = job.status ?? {};
  const label = jobStatus(job);
  const state = stateByJobStatus[label] ?? 'progressing';
  const total = job.spec?.completions ?? 1;
  const counts = [`Completions ${jobCompletions(job)}`];
  if (active > 0) counts.push(`${active} running`);
  if (failed > 0) counts.push(`${failed} failed`);
  const failure = state === 'stalled' ? conditions.find(({ type }) => type === label)?.message : undefined;
  const text = `${counts.join(', ')}${failure ? `: ${failure}` : ''}`;
  return { state, label, text, total, done: Math.min(succeeded, total) };
}

/** A Job that has completed or failed never runs again, so it cannot be suspended. */
export function canSuspend(job: Job): boolean {
  return ['Running', 'Suspended'].includes(jobStatus(job));
}
