import {
  type ControllerRevision,
  deepEqual,
  type PersistentVolumeClaim,
  type Pod,
  podKind,
  type StatefulSet,
  type StatefulSetStatus,
} from '@kubelab/api';
import { type CallContext, keyOf, type ReconcileResult, type WorkQueue } from '@kubelab/client';
import { claimObjects } from '../common/claim.js';
import { Expectations } from '../common/expectations.js';
import { followPods } from '../common/follow-pods.js';
import {
  type Revisions,
  revisionHashLabel,
  syncRevisions,
  templateOf,
  truncateHistory,
} from '../common/revisions.js';
import type { Controller, ControllerContext } from '../controller.js';
import { controllerRevisionKind, persistentVolumeClaimKind, statefulSetKind } from '../kinds.js';
import { availability, isReady } from '../pods.js';
import {
  isTerminating,
  type Layout,
  layOut,
  needsCurrentRevision,
  ordinalOf,
  planStatefulSet,
  type Step,
} from './workloads/statefulset-plan.js';
import {
  createStatefulPod,
  deleteStatefulPod,
  ensureClaims,
  podOfOrdinal,
  syncClaimOwners,
} from './workloads/statefulset-pods.js';

/** The delay until a claim that is being deleted is checked again. */
const claimAgainMs = 1_000;

/**
 * Manages pods with their own names, order and volumes. There are never two pods with the same identity,
 * because the name is the key in the API.
 */
export const statefulSetController: Controller = {
  name: 'statefulset',
  workers: 4,
  start: (context, queue) => {
    const sets = context.informer<StatefulSet>(statefulSetKind);
    context.informer<ControllerRevision>(controllerRevisionKind);
    context.informer<PersistentVolumeClaim>(persistentVolumeClaimKind);
    const expectations = new Expectations();
    sets.handle({
      changed: (set, _old, trace) => queue.add(keyOf(set), trace),
      deleted: (set) => queue.add(keyOf(set)),
    });
    followPods<StatefulSet>(
      context,
      { kind: statefulSetKind, selectorOf: ({ spec }) => spec?.selector },
      queue,
      expectations,
    );
    return (key, call) => reconcile({ context, queue, expectations }, key, call);
  },
};

interface Parts {
  readonly context: ControllerContext;
  readonly queue: WorkQueue;
  readonly expectations: Expectations;
}

async function reconcile(parts: Parts, key: string, call: CallContext): Promise<ReconcileResult | undefined> {
  const { context, queue, expectations } = parts;
  const set = context.informer<StatefulSet>(statefulSetKind).get(key);
  if (set?.spec === undefined) {
    expectations.forget(key);
    return undefined;
  }
  const waitMs = expectations.waitMs(key, context.world.clock.monotonicMs());
  if (waitMs > 0) return { requeueAfterMs: waitMs };
  const pods = await claimObjects<Pod>(
    context,
    {
      owner: set,
      ownerKind: statefulSetKind,
      selector: set.spec.selector,
      kind: podKind,
      candidates: context.informer<Pod>(podKind).inNamespace(set.metadata.namespace),
      adoptable: (pod) => ordinalOf(set, pod.metadata.name) !== undefined,
    },
    call,
  );
  if (set.metadata.deletionTimestamp !== undefined) return undefined;
  const revisions = await syncRevisions(context, set, statefulSetKind, call);
  const layout = layOut(set, pods);
  const nowMs = context.world.clock.nowMs();
  const current =
    revisions.all.find((revision) => revision.metadata.name === set.status?.currentRevision) ??
    revisions.update;
  const update = revisions.update.metadata.name;
  let failure: unknown;
  try {
    if (!(await syncClaims(context, set, layout, call))) queue.addAfter(key, claimAgainMs);
    for (const step of planStatefulSet(set, layout, { update }, nowMs))
      await carryOut(parts, { key, set, pods, current, update: revisions.update }, step, call);
  } catch (error) {
    failure = error;
  }
  await writeStatus(context, set, { pods, revisions, current }, call);
  await truncate(context, set, { pods, revisions, current }, call);
  const minReady = set.spec.minReadySeconds ?? 0;
  const soon = pods.flatMap((pod) => availability(pod, minReady, nowMs).inMs ?? []);
  if (soon.length > 0) queue.addAfter(key, Math.min(...soon) + 50);
  if (failure !== undefined) throw failure;
  return undefined;
}

/**
 * Recreates claims that were deleted before their pod was scheduled, because the pod would wait forever.
 * Returns false while a claim is still being deleted.
 */
async function syncClaims(
  context: ControllerContext,
  set: StatefulSet,
  layout: Layout,
  call: CallContext,
): Promise<boolean> {
  let areThere = true;
  for (const { ordinal, pod } of layout.slots) {
    if (pod === undefined) continue;
    await syncClaimOwners(context, set, { pod, ordinal }, false, call);
    if (pod.status?.phase === 'Pending')
      areThere = (await ensureClaims(context, set, ordinal, call)) && areThere;
  }
  for (const slot of layout.condemned) await syncClaimOwners(context, set, slot, true, call);
  return areThere;
}

async function carryOut(
  { context, queue, expectations }: Parts,
  about: {
    readonly key: string;
    readonly set: StatefulSet;
    readonly pods: readonly Pod[];
    readonly current: ControllerRevision;
    readonly update: ControllerRevision;
  },
  step: Step,
  call: CallContext,
): Promise<void> {
  const { key, set, pods, current, update } = about;
  const nowMs = context.world.clock.monotonicMs();
  if (step.do !== 'create') {
    const { pod } = step;
    if (step.do === 'replace') {
      const failed = pod.status?.phase === 'Failed';
      const reason = failed ? 'RecreatingFailedPod' : 'RecreatingTerminatedPod';
      const message = `StatefulSet ${key} is recreating ${failed ? 'failed' : 'terminated'} Pod ${pod.metadata.name}`;
      context.events.record(set, { type: failed ? 'Warning' : 'Normal', reason, message, trace: call.trace });
    }
    await deleteStatefulPod(context, set, pod, call);
    return;
  }
  if (!(await ensureClaims(context, set, step.ordinal, call))) {
    queue.addAfter(key, claimAgainMs);
    return;
  }
  // The status may still count the pod that the update has deleted.
  const stays = needsCurrentRevision(set, step.ordinal, countOfRevision(pods, current.metadata.name));
  const revision = stays ? current : update;
  const template = templateOf(revision) ?? set.spec?.template;
  const pod = podOfOrdinal(set, step.ordinal, { name: revision.metadata.name, template });
  expectations.expect(key, 1, [], nowMs);
  try {
    await createStatefulPod(context, set, pod, call);
  } catch (error) {
    expectations.created(key);
    throw error;
  }
}

function countOfRevision(pods: readonly Pod[], name: string): number {
  return pods.filter((pod) => !isTerminating(pod) && pod.metadata.labels?.[revisionHashLabel] === name)
    .length;
}

async function writeStatus(
  context: ControllerContext,
  set: StatefulSet,
  seen: {
    readonly pods: readonly Pod[];
    readonly revisions: Revisions;
    readonly current: ControllerRevision;
  },
  call: CallContext,
): Promise<void> {
  const { revisions, current } = seen;
  const nowMs = context.world.clock.nowMs();
  const pods = seen.pods.filter((pod) => ordinalOf(set, pod.metadata.name) !== undefined);
  const currentName = current.metadata.name;
  const updateName = revisions.update.metadata.name;
  const ready = pods.filter((pod) => pod.status?.phase === 'Running' && isReady(pod));
  const minReady = set.spec?.minReadySeconds ?? 0;
  const available = ready.filter((pod) => availability(pod, minReady, nowMs).available).length;
  const updated = countOfRevision(pods, updateName);
  // The update becomes the current revision when all pods have it and are ready.
  const isDone =
    set.spec?.updateStrategy?.type !== 'OnDelete' && updated === pods.length && ready.length === pods.length;
  const status: StatefulSetStatus = {
    observedGeneration: set.metadata.generation ?? 0,
    replicas: pods.length,
    readyReplicas: ready.length,
    availableReplicas: available,
    currentReplicas: isDone ? updated : countOfRevision(pods, currentName),
    updatedReplicas: updated,
    currentRevision: isDone ? updateName : currentName,
    updateRevision: updateName,
    collisionCount: revisions.collisionCount,
    ...(set.status?.conditions === undefined ? {} : { conditions: set.status.conditions }),
  };
  if (deepEqual(status, set.status)) return;
  await context.client.for<StatefulSet>(statefulSetKind).updateStatus({ ...set, status }, call);
}

async function truncate(
  context: ControllerContext,
  set: StatefulSet,
  seen: {
    readonly pods: readonly Pod[];
    readonly revisions: Revisions;
    readonly current: ControllerRevision;
  },
  call: CallContext,
): Promise<void> {
  const { pods, revisions, current } = seen;
  const live = new Set(pods.map((pod) => pod.metadata.labels?.[revisionHashLabel]));
  const isLive = ({ metadata: { name } }: ControllerRevision) =>
    live.has(name) || name === current.metadata.name || name === revisions.update.metadata.name;
  await truncateHistory(context, set, revisions.all, isLive, call);
}
