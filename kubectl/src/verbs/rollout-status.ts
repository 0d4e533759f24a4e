import type { DaemonSet, Deployment, KubeObject, StatefulSet } from '@kubelab/api';
import { type RolloutStage, rolloutStage } from '@kubelab/api';
import { KubectlError } from '../contract.js';
import { requireRollouts } from '../revisions.js';
import type { Verb } from '../session.js';
import { readSelectedObjects, reportNoResources, selectorFlags } from '../targets.js';
import { deadlineOf, watchUntil } from '../watch-until.js';

export const rolloutStatus: Verb = {
  name: 'rollout status',
  usage: 'TYPE/NAME [--timeout=DURATION]',
  flags: ['--timeout=DURATION', '-w, --watch', ...selectorFlags],
  async run(session) {
    const shouldWatch = session.args.isEnabled('watch', true);
    const workloads = await readSelectedObjects(session, { allowsBareType: true });
    if (workloads.length === 0) reportNoResources(session);
    await session.tryEach(workloads, async (workload) => {
      requireRollouts(workload, 'status viewer');
      let lastProgress = '';
      const isDone = await watchUntil(session, workload, deadlineOf(session), (object) => {
        if (object === undefined) throw new KubectlError('object has been deleted');
        const progress = progressOf(object);
        if (progress !== lastProgress) session.print(progress);
        lastProgress = progress;
        return !shouldWatch || !progress.startsWith('Waiting');
      });
      if (!isDone) throw new KubectlError('timed out waiting for the condition');
    });
  },
};

/** Returns kubectl's line for a workload. It begins with "Waiting" until the rollout is complete. */
function progressOf(object: KubeObject): string {
  const { kind } = object;
  const stage = rolloutStage(object);
  if (stage === 'unobserved')
    return `Waiting for ${kind === 'DaemonSet' ? 'daemon set' : kind.toLowerCase()} spec update to be observed...`;
  if (kind === 'Deployment') return deploymentProgress(object, stage);
  return kind === 'DaemonSet' ? daemonSetProgress(object, stage) : statefulSetProgress(object, stage);
}

function deploymentProgress({ metadata: { name }, spec, status }: Deployment, stage: RolloutStage): string {
  const {
    replicas = 0,
    updatedReplicas: updatedCount = 0,
    availableReplicas: availableCount = 0,
    conditions = [],
  } = status ?? {};
  if (conditions.some(({ reason }) => reason === 'ProgressDeadlineExceeded'))
    throw new KubectlError(`deployment "${name}" exceeded its progress deadline`);
  const waitingPrefix = `Waiting for deployment "${name}" rollout to finish:`;
  const desiredCount = spec?.replicas ?? 1;
  if (stage === 'updating')
    return `${waitingPrefix} ${updatedCount} out of ${desiredCount} new replicas have been updated...`;
  if (stage === 'terminating')
    return `${waitingPrefix} ${replicas - updatedCount} old replicas are pending termination...`;
  if (stage === 'unavailable')
    return `${waitingPrefix} ${availableCount} of ${updatedCount} updated replicas are available...`;
  return `deployment "${name}" successfully rolled out`;
}

function daemonSetProgress({ metadata: { name }, spec, status }: DaemonSet, stage: RolloutStage): string {
  requireRollingUpdate(spec?.updateStrategy?.type);
  const {
    desiredNumberScheduled: desiredCount = 0,
    updatedNumberScheduled: updatedCount = 0,
    numberAvailable: availableCount = 0,
  } = status ?? {};
  const waitingPrefix = `Waiting for daemon set "${name}" rollout to finish:`;
  if (stage === 'updating')
    return `${waitingPrefix} ${updatedCount} out of ${desiredCount} new pods have been updated...`;
  if (stage === 'unavailable')
    return `${waitingPrefix} ${availableCount} of ${desiredCount} updated pods are available...`;
  return `daemon set "${name}" successfully rolled out`;
}

function statefulSetProgress({ spec, status }: StatefulSet, stage: RolloutStage): string {
  requireRollingUpdate(spec?.updateStrategy?.type);
  const {
    readyReplicas: readyCount = 0,
    updatedReplicas: updatedCount = 0,
    currentReplicas = 0,
    currentRevision,
    updateRevision,
  } = status ?? {};
  const desiredCount = spec?.replicas ?? 1;
  if (stage === 'unavailable') return `Waiting for ${desiredCount - readyCount} pods to be ready...`;
  const partition = spec?.updateStrategy?.rollingUpdate?.partition;
  if (partition !== undefined)
    return stage === 'updating'
      ? `Waiting for partitioned roll out to finish: ${updatedCount} out of ${desiredCount - partition} new pods have been updated...`
      : `partitioned roll out complete: ${updatedCount} new pods have been updated...`;
  return stage === 'complete'
    ? `statefulset rolling update complete ${currentReplicas} pods at revision ${currentRevision}...`
    : `Waiting for statefulset rolling update to complete ${updatedCount} pods at revision ${updateRevision}...`;
}

function requireRollingUpdate(strategy: string | undefined): void {
  if (strategy !== 'RollingUpdate')
    throw new KubectlError('rollout status is only available for RollingUpdate strategy type');
}
