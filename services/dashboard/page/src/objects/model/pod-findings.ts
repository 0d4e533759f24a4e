import type { ContainerStateTerminated, ContainerStatus, Pod } from '@kubelab/api';

/** One diagnosis in a pod's Status tab, such as a crash loop or a failing probe. */
export interface Finding {
  readonly severity: 'bad' | 'warn' | 'good';
  /** The reason as Kubernetes names it, if there is one: `CrashLoopBackOff`. */
  readonly title: string;
  readonly text: string;
  /** The affected container. */
  readonly container?: string;
}

interface PodEvent {
  readonly reason: string;
  readonly message: string;
  readonly count: number;
}

/** Waiting reasons that are part of a normal startup. */
const normalWaitingReasons = new Set(['ContainerCreating', 'PodInitializing']);
const exitMeanings: Readonly<Record<number, string>> = {
  126: 'the command cannot be executed',
  127: 'the command was not found',
  137: 'killed by SIGKILL',
  139: 'a segmentation fault',
  143: 'terminated by SIGTERM',
};
const probeEventsMax = 3;

/** Explains a pod's state, the most severe finding first. `events` are the pod's Events, latest first. */
export function diagnosePod(pod: Pod, events: readonly PodEvent[]): Finding[] {
  const containers = containerStatusesOf(pod);
  const isReady = conditionOf(pod, 'Ready')?.status === 'True';
  const hasProblem = !isReady || containers.some(({ restartCount }) => restartCount > 0);
  const findings = [
    ...podFindings(pod),
    ...containers.flatMap(containerFindings),
    ...(hasProblem ? probeFindings(events, isReady) : []),
  ];
  if (!findings.some(({ severity }) => severity === 'bad')) findings.push(summarizePod(pod, events));
  const severityOrder = ['bad', 'warn', 'good'];
  return findings.sort((a, b) => severityOrder.indexOf(a.severity) - severityOrder.indexOf(b.severity));
}

/** Init containers come first. */
export function containerStatusesOf({ status }: Pod): ContainerStatus[] {
  return [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
}

/** Returns `exit code 137 (killed by SIGKILL)`. */
export function exitText({ exitCode }: ContainerStateTerminated): string {
  const meaning = exitMeanings[exitCode];
  return `exit code ${exitCode}${meaning === undefined ? '' : ` (${meaning})`}`;
}

function conditionOf({ status }: Pod, type: string) {
  return status?.conditions?.find((condition) => condition.type === type);
}

function podFindings(pod: Pod): Finding[] {
  const { reason = '', message = '' } = pod.status ?? {};
  const findings: Finding[] = reason === '' ? [] : [{ severity: 'bad', title: reason, text: message }];
  const scheduledCondition = conditionOf(pod, 'PodScheduled');
  if (scheduledCondition?.status === 'False')
    findings.push({
      severity: 'bad',
      title: scheduledCondition.reason ?? 'Unschedulable',
      text: scheduledCondition.message ?? '',
    });
  const disruption = conditionOf(pod, 'DisruptionTarget');
  if (disruption?.status === 'True')
    findings.push({
      severity: 'bad',
      title: disruption.reason ?? 'Disrupted',
      text: disruption.message ?? '',
    });
  return findings;
}

function containerFindings({ name, state, lastState, restartCount, ready }: ContainerStatus): Finding[] {
  const { waiting, terminated } = state ?? {};
  const lastExit = terminated ?? lastState?.terminated;
  const restartsText = restartCount === 1 ? 'once' : `${restartCount} times`;
  const sentences = [
    lastExit === undefined
      ? ''
      : `Container ${name} exited with ${exitText(lastExit)}: ${lastExit.reason ?? 'no reason given'}.`,
    restartCount === 0 ? '' : `It was restarted ${restartsText}.`,
  ];
  const lines = [sentences.join(' ').trim(), lastExit?.message?.trim() ?? '', waiting?.message ?? ''];
  const details = { text: lines.filter((line) => line !== '').join('\n'), container: name };
  if (waiting !== undefined && !normalWaitingReasons.has(waiting.reason ?? ''))
    return [{ severity: 'bad', title: waiting.reason ?? 'Waiting', ...details }];
  if (terminated !== undefined)
    return terminated.exitCode === 0
      ? []
      : [{ severity: 'bad', title: terminated.reason ?? 'Error', ...details }];
  return restartCount === 0 ? [] : [{ severity: ready ? 'warn' : 'bad', title: 'Restarted', ...details }];
}

function probeFindings(events: readonly PodEvent[], isReady: boolean): Finding[] {
  return events
    .filter(({ reason }) => reason === 'Unhealthy')
    .slice(0, probeEventsMax)
    .map(({ message, count }) => ({
      severity: isReady ? 'warn' : 'bad',
      title: 'Unhealthy',
      text: count > 1 ? `${message} (${count} times)` : message,
    }));
}

/** Describes a pod whose status names no failure. */
function summarizePod(pod: Pod, events: readonly PodEvent[]): Finding {
  const node = pod.spec?.nodeName ?? '';
  if (pod.status?.phase === 'Succeeded')
    return { severity: 'good', title: 'Completed', text: 'All containers exited with code 0.' };
  if (pod.metadata.deletionTimestamp !== undefined)
    return { severity: 'warn', title: 'Terminating', text: 'The pod was deleted and is shutting down.' };
  if (node === '') return { severity: 'warn', title: 'Pending', text: 'No scheduler has chosen a node yet.' };
  const readyCondition = conditionOf(pod, 'Ready');
  if (readyCondition?.status === 'True')
    return { severity: 'good', title: 'Ready', text: `The pod runs on ${node}.` };
  // A volume that cannot be mounted, or a lost node, only shows in an Event.
  const [latestEvent] = events;
  if (latestEvent !== undefined && /^Failed|^NodeNotReady$/.test(latestEvent.reason))
    return { severity: 'bad', title: latestEvent.reason, text: latestEvent.message };
  return {
    severity: 'warn',
    title: 'Not ready',
    text: readyCondition?.message ?? `The pod is not ready on ${node}.`,
  };
}
