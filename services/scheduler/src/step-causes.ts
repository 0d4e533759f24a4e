import type { Pod } from '@kubelab/api';
import { podSubject } from '@kubelab/client';
import type { Step, StepCause, Subject } from '@kubelab/telemetry';

/** Links a scheduling step in the cluster's timeline to its pod and to the earlier steps that led to it. */
export function subjectAndCauses(
  pod: Pod,
  isRetry: boolean,
): Pick<Step, 'causes'> & { subject: Subject<'pod'> } {
  const subject = podSubject(pod);
  // Only pods with an owner have a step `pod.created`. For any other pod, the cause would match an earlier
  // pod of the same name.
  const isOwned = pod.metadata.ownerReferences !== undefined;
  const causes: StepCause[] = isRetry ? [{ kind: 'pod.unschedulable', subject }] : [];
  // The pod's creation is a fallback cause, which applies only if the earlier cause matches no step.
  if (isOwned) causes.push({ kind: 'pod.created', subject, otherwise: true });
  return { subject, causes };
}
