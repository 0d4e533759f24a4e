import { ApiError, type Pod, type PodTemplateSpec, podKind, type StatefulSet } from '@kubelab/api';
import type { CallContext } from '@kubelab/client';
import { getLostPodTracker } from '../../common/lost-pods.js';
import { podFromTemplate } from '../../common/pod-control.js';
import { revisionHashLabel } from '../../common/revisions.js';
import type { ControllerContext } from '../../controller.js';
import { statefulSetKind } from '../../kinds.js';
import { claimNameFor, ensureClaims, syncClaimOwners } from './statefulset-claims.js';
import type { FilledSlot } from './statefulset-plan.js';

const podNameLabel = 'statefulset.kubernetes.io/pod-name';
const podIndexLabel = 'apps.kubernetes.io/pod-index';

/** Builds a StatefulSet pod with the identity of its ordinal: name, hostname, labels and claims. */
export function buildStatefulPod(
  set: StatefulSet,
  ordinal: number,
  revision: { readonly name: string; readonly template: PodTemplateSpec | undefined },
): Pod {
  const name = `${set.metadata.name}-${ordinal}`;
  const pod = podFromTemplate(set, statefulSetKind, revision.template, name);
  const claimVolumes = (set.spec?.volumeClaimTemplates ?? []).map((template) => ({
    name: template.metadata.name,
    persistentVolumeClaim: { claimName: claimNameFor(set, template, ordinal), readOnly: false },
  }));
  const otherVolumes = (pod.spec?.volumes ?? []).filter(
    (volume) => !claimVolumes.some((claim) => claim.name === volume.name),
  );
  const subdomain = set.spec?.serviceName ?? '';
  const labels = {
    ...pod.metadata.labels,
    [podNameLabel]: name,
    [podIndexLabel]: String(ordinal),
    [revisionHashLabel]: revision.name,
  };
  if (pod.spec === undefined) return { ...pod, metadata: { ...pod.metadata, labels } };
  return {
    ...pod,
    metadata: { ...pod.metadata, labels },
    spec: {
      ...pod.spec,
      hostname: name,
      subdomain,
      ...(claimVolumes.length + otherVolumes.length === 0
        ? {}
        : { volumes: [...claimVolumes, ...otherVolumes] }),
    },
  };
}

/**
 * Runs an action on a pod and records its Event. Rethrows errors, so that the controller does not proceed to
 * the next pod.
 */
async function runAndRecordEvent(
  context: ControllerContext,
  {
    set,
    pod,
    verb,
  }: { readonly set: StatefulSet; readonly pod: Pod; readonly verb: 'Create' | 'Update' | 'Delete' },
  { trace }: CallContext,
  action: () => Promise<unknown>,
): Promise<void> {
  const subject = `${verb.toLowerCase()} Pod ${pod.metadata.name} in StatefulSet ${set.metadata.name}`;
  try {
    await action();
  } catch (error) {
    // AlreadyExists and NotFound get no Event: they usually mean that the watch is behind.
    if (!(error instanceof ApiError) || error.reason === 'AlreadyExists' || error.reason === 'NotFound')
      throw error;
    const message = `${subject} failed error: ${error.message}`;
    context.events.record(set, { type: 'Warning', reason: `Failed${verb}`, message, trace });
    throw error;
  }
  context.events.record(set, {
    type: 'Normal',
    reason: `Successful${verb}`,
    message: `${subject} successful`,
    trace,
  });
}

export function createStatefulPod(
  context: ControllerContext,
  set: StatefulSet,
  { pod, ordinal }: FilledSlot,
  callContext: CallContext,
): Promise<void> {
  return runAndRecordEvent(context, { set, pod, verb: 'Create' }, callContext, async () => {
    await ensureClaims(context, set, ordinal, callContext);
    const timeMs = context.tracer?.nowMs();
    const lostPods = getLostPodTracker(context);
    const creationContext = lostPods.traceCreation(set, pod, callContext);
    const createdPod = await context.client.for<Pod>(podKind).create(pod, creationContext);
    lostPods.recordCreation(set, createdPod, { timeMs, trace: creationContext.trace });
  });
}

/** Restores the labels of a pod's identity, and applies the retention policy to its claims. */
export async function repairStatefulPod(
  context: ControllerContext,
  set: StatefulSet,
  slot: FilledSlot,
  callContext: CallContext,
): Promise<void> {
  const { pod, ordinal } = slot;
  const { name, labels } = pod.metadata;
  const hasNewOwners = await syncClaimOwners(context, set, slot, false, callContext);
  if (!hasNewOwners && labels?.[podNameLabel] === name) return;
  const patch = { metadata: { labels: { [podNameLabel]: name, [podIndexLabel]: String(ordinal) } } };
  await runAndRecordEvent(context, { set, pod, verb: 'Update' }, callContext, () =>
    context.client.for(podKind).patch(pod, 'merge', patch, callContext),
  );
}

export function deleteStatefulPod(
  context: ControllerContext,
  set: StatefulSet,
  pod: Pod,
  callContext: CallContext,
): Promise<void> {
  return runAndRecordEvent(context, { set, pod, verb: 'Delete' }, callContext, () =>
    context.client.for(podKind).delete(pod, {}, callContext),
  );
}
