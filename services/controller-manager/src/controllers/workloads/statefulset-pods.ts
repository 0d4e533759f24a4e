import {
  ApiError,
  deepEqual,
  type OwnerReference,
  type PersistentVolumeClaim,
  type Pod,
  type PodTemplateSpec,
  podKind,
  type StatefulSet,
} from '@kubelab/api';
import { type CallContext, isNotFound } from '@kubelab/client';
import { unlessGone } from '../../common/claim.js';
import { lostPodsOf } from '../../common/lost-pods.js';
import { podFromTemplate } from '../../common/pod-control.js';
import { revisionHashLabel } from '../../common/revisions.js';
import type { ControllerContext } from '../../controller.js';
import { persistentVolumeClaimKind, statefulSetKind } from '../../kinds.js';
import { controllerReference } from '../../owners.js';

const podNameLabel = 'statefulset.kubernetes.io/pod-name';
const podIndexLabel = 'apps.kubernetes.io/pod-index';

/** Creates a pod with the identity of its ordinal: name, hostname, labels and claims. */
export function podOfOrdinal(
  set: StatefulSet,
  ordinal: number,
  revision: { readonly name: string; readonly template: PodTemplateSpec | undefined },
): Pod {
  const name = `${set.metadata.name}-${ordinal}`;
  const pod = podFromTemplate(set, statefulSetKind, revision.template, name);
  const claims = (set.spec?.volumeClaimTemplates ?? []).map((template) => ({
    name: template.metadata.name,
    persistentVolumeClaim: { claimName: claimName(set, template, ordinal), readOnly: false },
  }));
  const others = (pod.spec?.volumes ?? []).filter(
    (volume) => !claims.some((claim) => claim.name === volume.name),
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
      ...(subdomain === '' ? {} : { subdomain }),
      ...(claims.length + others.length === 0 ? {} : { volumes: [...claims, ...others] }),
    },
  };
}

function claimName(set: StatefulSet, template: PersistentVolumeClaim, ordinal: number): string {
  return `${template.metadata.name}-${set.metadata.name}-${ordinal}`;
}

/**
 * Creates missing claims of a pod. Returns false while a claim is being deleted, because a pod that
 * used it would lose its volume.
 */
export async function ensureClaims(
  context: ControllerContext,
  set: StatefulSet,
  ordinal: number,
  call: CallContext,
): Promise<boolean> {
  const { namespace } = set.metadata;
  const podName = `${set.metadata.name}-${ordinal}`;
  const claims = context.informer<PersistentVolumeClaim>(persistentVolumeClaimKind);
  for (const template of set.spec?.volumeClaimTemplates ?? []) {
    const name = claimName(set, template, ordinal);
    const known = claims.get(`${namespace}/${name}`);
    if (known?.metadata.deletionTimestamp !== undefined) return false;
    if (known !== undefined) continue;
    const { status: _status, ...rest } = template;
    const owners = retentionOwners(set, undefined, false);
    const claim: PersistentVolumeClaim = {
      ...rest,
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: {
        ...template.metadata,
        name,
        ...(namespace === undefined ? {} : { namespace }),
        labels: { ...template.metadata.labels, ...set.spec?.selector.matchLabels },
        ...(owners.length === 0 ? {} : { ownerReferences: owners }),
      },
    };
    await createClaim(context, set, claim, podName, call);
  }
  return true;
}

async function createClaim(
  context: ControllerContext,
  set: StatefulSet,
  claim: PersistentVolumeClaim,
  podName: string,
  call: CallContext,
): Promise<void> {
  const { trace } = call;
  const inSet = `Pod ${podName} in StatefulSet ${set.metadata.name}`;
  try {
    await context.client.for<PersistentVolumeClaim>(persistentVolumeClaimKind).create(claim, call);
  } catch (error) {
    // The claim exists, but the watch has not reported it yet. The next reconciliation finds it.
    if (!(error instanceof ApiError) || error.reason === 'AlreadyExists') throw error;
    const message = `create Claim ${claim.metadata.name} for ${inSet} failed error: ${error.message}`;
    context.events.record(set, { type: 'Warning', reason: 'FailedCreate', message, trace });
    throw error;
  }
  const message = `create Claim ${claim.metadata.name} ${inSet} success`;
  context.events.record(set, { type: 'Normal', reason: 'SuccessfulCreate', message, trace });
}

/**
 * Returns the owners of a claim (KEP-1847): the set, if claims are deleted with it, or the pod, if it is
 * removed by scaling down and its claims are deleted with it. Without a policy Delete there is no owner.
 */
export function retentionOwners(
  set: StatefulSet,
  pod: Pod | undefined,
  condemned: boolean,
): OwnerReference[] {
  const { whenDeleted, whenScaled } = set.spec?.persistentVolumeClaimRetentionPolicy ?? {};
  if (condemned && whenScaled === 'Delete' && pod !== undefined) return [controllerReference(podKind, pod)];
  return whenDeleted === 'Delete' ? [controllerReference(statefulSetKind, set)] : [];
}

/** Updates the owners of a pod's claims according to the current policy. */
export async function syncClaimOwners(
  context: ControllerContext,
  set: StatefulSet,
  { pod, ordinal }: { readonly pod: Pod; readonly ordinal: number },
  condemned: boolean,
  call: CallContext,
): Promise<void> {
  const { namespace, uid: setUid } = set.metadata;
  for (const template of set.spec?.volumeClaimTemplates ?? []) {
    const name = claimName(set, template, ordinal);
    const claim = context
      .informer<PersistentVolumeClaim>(persistentVolumeClaimKind)
      .get(`${namespace}/${name}`);
    if (claim === undefined) continue;
    const known = claim.metadata.ownerReferences ?? [];
    const mine = known.filter(
      (reference) =>
        reference.uid === setUid || (reference.kind === 'Pod' && reference.name === pod.metadata.name),
    );
    const others = known.filter((reference) => !mine.includes(reference));
    // An object has at most one controller, so the policy does not apply to another controller's claim.
    const wanted = others.some(({ controller }) => controller === true)
      ? []
      : retentionOwners(set, pod, condemned);
    if (deepEqual(mine, wanted)) continue;
    const { uid, resourceVersion } = claim.metadata;
    const patch = { metadata: { uid, resourceVersion, ownerReferences: [...others, ...wanted] } };
    const client = context.client.for<PersistentVolumeClaim>(persistentVolumeClaimKind);
    await unlessGone(client.patch({ namespace, name }, 'merge', patch, call));
  }
}

/**
 * Creates a pod and records the Events of StatefulSets. Throws on failure, because the next pod must
 * not be created before this one.
 */
export async function createStatefulPod(
  context: ControllerContext,
  set: StatefulSet,
  pod: Pod,
  call: CallContext,
): Promise<void> {
  const what = `create Pod ${pod.metadata.name} in StatefulSet ${set.metadata.name}`;
  const { trace } = call;
  try {
    const timeMs = context.tracer?.nowMs();
    lostPodsOf(context).created(set, await context.client.for<Pod>(podKind).create(pod, call), {
      timeMs,
      trace,
    });
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    const message = `${what} failed error: ${why}`;
    context.events.record(set, { type: 'Warning', reason: 'FailedCreate', message, trace });
    throw error;
  }
  context.events.record(set, {
    type: 'Normal',
    reason: 'SuccessfulCreate',
    message: `${what} successful`,
    trace,
  });
}

export async function deleteStatefulPod(
  context: ControllerContext,
  set: StatefulSet,
  pod: Pod,
  call: CallContext,
): Promise<void> {
  const { namespace, name, uid } = pod.metadata;
  const what = `delete Pod ${name} in StatefulSet ${set.metadata.name}`;
  const { trace } = call;
  try {
    await context.client.for<Pod>(podKind).delete({ namespace, name }, { preconditions: { uid } }, call);
  } catch (error) {
    if (isNotFound(error)) return;
    const why = error instanceof Error ? error.message : String(error);
    const message = `${what} failed error: ${why}`;
    context.events.record(set, { type: 'Warning', reason: 'FailedDelete', message, trace });
    throw error;
  }
  context.events.record(set, {
    type: 'Normal',
    reason: 'SuccessfulDelete',
    message: `${what} successful`,
    trace,
  });
}
