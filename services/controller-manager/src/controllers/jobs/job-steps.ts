import type { Job, Pod } from '@kubelab/api';
import { keyOf, podSubject } from '@kubelab/client';
import type { Step } from '@kubelab/telemetry';
import type { JobOutcome } from './job-conditions.js';

/** At most this many failed pods, the newest, are listed as causes. */
const causesMax = 3;

/**
 * Returns the entry ("step") for kubelab's incident timeline when a Job fails because its pods failed.
 * Returns undefined for other outcomes, and if the failure was already recorded.
 */
export function buildFailureStep(
  job: Job,
  pods: readonly Pod[],
  { type, reason }: JobOutcome,
): Step | undefined {
  const isAlreadyReported = job.status?.conditions?.some((condition) => condition.type === 'FailureTarget');
  const createdAtMsOf = ({ metadata }: Pod) => Date.parse(metadata.creationTimestamp ?? '');
  const failedPods = pods.filter(hasFailedContainer).sort((a, b) => createdAtMsOf(b) - createdAtMsOf(a));
  if (type !== 'FailureTarget' || isAlreadyReported || failedPods.length === 0) return undefined;
  return {
    kind: 'job.failed',
    subject: `job/${keyOf(job)}`,
    text: `marks Job ${keyOf(job)} as failed (${reason})`,
    title: `Job ${keyOf(job)} failed (${reason})`,
    causes: failedPods
      .slice(0, causesMax)
      .map((pod) => ({ kind: 'container.crashed', subject: podSubject(pod) })),
  };
}

function hasFailedContainer({ status = {} }: Pod): boolean {
  const containers = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])];
  return containers.some(({ state, lastState }) => (state?.terminated ?? lastState?.terminated)?.exitCode);
}
