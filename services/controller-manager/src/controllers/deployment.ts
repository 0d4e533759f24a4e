import {
  ApiError,
  type Deployment,
  deepEqual,
  deploymentKind,
  type Pod,
  type PodTemplateSpec,
  podKind,
  type ReplicaSet,
  replicaSetKind,
  stableHash,
  statusErrors,
} from '@kubelab/api';
import { type CallContext, keyOf, type WorkQueue } from '@kubelab/client';
import { claimObjects } from '../common/claim.js';
import type { Controller, ControllerContext } from '../controller.js';
import { controllerOf, controllerReference, isOwnedBy } from '../owners.js';
import { desiredAnnotation, maxAnnotation, surgeOf } from './workloads/deployment-limits.js';
import { planRollout, scaleProportionally } from './workloads/deployment-rollout.js';
import { deploymentStatus } from './workloads/deployment-status.js';

export const revisionAnnotation = 'deployment.kubernetes.io/revision';
const historyAnnotation = 'deployment.kubernetes.io/revision-history';
const hashLabel = 'pod-template-hash';
const annotationsPath = '/metadata/annotations';

export const deploymentController: Controller = {
  name: 'deployment',
  workers: 4,
  start: (context, queue) => {
    const ownerKey = (set: ReplicaSet) => {
      const owner = controllerOf(set);
      return owner?.kind === 'Deployment' ? `${set.metadata.namespace}/${owner.name}` : undefined;
    };
    const enqueueOwner = (set: ReplicaSet, trace: CallContext['trace']) => {
      const key = ownerKey(set);
      if (key !== undefined) queue.add(key, trace);
    };
    context.informer<Deployment>(deploymentKind).handle({
      changed: (deployment, _old, trace) => queue.add(keyOf(deployment), trace),
      deleted: (deployment) => queue.add(keyOf(deployment)),
    });
    context.informer<ReplicaSet>(replicaSetKind).handle({
      changed: (set, _old, trace) => enqueueOwner(set, trace),
      deleted: (set, trace) => enqueueOwner(set, trace),
    });
    // The strategy Recreate waits until the last old pod has disappeared.
    context.informer<Pod>(podKind).handle({
      deleted: (pod, trace) => {
        const set = context
          .informer<ReplicaSet>(replicaSetKind)
          .get(`${pod.metadata.namespace}/${controllerOf(pod)?.name}`);
        if (set !== undefined) enqueueOwner(set, trace);
      },
    });
    return (key, call) => reconcile(context, queue, key, call);
  },
};

/** Performs the next steps of the rollout, then updates the Deployment's status. */
async function reconcile(
  context: ControllerContext,
  queue: WorkQueue,
  key: string,
  call: CallContext,
): Promise<undefined> {
  const deployment = context.informer<Deployment>(deploymentKind).get(key);
  if (deployment?.spec === undefined) return undefined;
  const sets = await claimObjects<ReplicaSet>(
    context,
    {
      owner: deployment,
      ownerKind: deploymentKind,
      selector: deployment.spec.selector,
      kind: replicaSetKind,
      candidates: context.informer<ReplicaSet>(replicaSetKind).inNamespace(deployment.metadata.namespace),
    },
    call,
  );
  const isTerminating = deployment.metadata.deletionTimestamp !== undefined;
  const revised = isTerminating ? deployment : await roll(context, deployment, sets, call);
  const owned = context
    .informer<ReplicaSet>(replicaSetKind)
    .inNamespace(deployment.metadata.namespace)
    .filter((set) => isOwnedBy(set, deployment));
  const current = newSetOf(deployment, owned);
  const { status, checkAfterMs } = deploymentStatus(deployment, owned, current, context.world.clock.nowMs());
  // The revision is written with the status, where a changed annotation makes no new generation.
  if (revised !== deployment || !deepEqual(status, deployment.status))
    await context.client.for<Deployment>(deploymentKind).updateStatus({ ...revised, status }, call);
  if (checkAfterMs !== undefined) queue.addAfter(key, checkAfterMs);
  return undefined;
}

/** Performs the next steps of the rollout. Returns the Deployment with its current revision. */
async function roll(
  context: ControllerContext,
  deployment: Deployment,
  sets: readonly ReplicaSet[],
  call: CallContext,
): Promise<Deployment> {
  const found = newSetOf(deployment, sets);
  const paused = deployment.spec?.paused === true;
  // Recreate makes the new set only after the old pods have ended.
  const isDraining =
    found === undefined &&
    !paused &&
    deployment.spec?.strategy?.type === 'Recreate' &&
    (sets.some(({ spec }) => (spec?.replicas ?? 0) > 0) || hasRunningPods(context, deployment, sets));
  const current =
    found ?? (paused || isDraining ? undefined : await createSet(context, deployment, sets, call));
  const revised =
    current === undefined || paused
      ? deployment
      : await syncRevision(context, deployment, current, sets, call);
  const old = sets.filter((set) => set.metadata.uid !== current?.metadata.uid);
  if (!isDraining && (current === undefined || isScaling(deployment, sets))) {
    const all = current === undefined || sets.includes(current) ? sets : [...sets, current];
    const steps = scaleProportionally(deployment, all, current);
    for (const { set, replicas } of steps) await scale(context, deployment, set, replicas, call);
    // Continue the rollout only after the informer has the new sizes. A plan based on the old
    // ones would create too many pods.
    if (steps.length > 0) return revised;
  }
  if (paused) return revised;
  const oldPods = hasRunningPods(context, deployment, old);
  for (const { set, replicas } of planRollout(deployment, current, old, oldPods))
    await scale(context, deployment, set, replicas, call);
  await cleanUp(context, deployment, old, call);
  return revised;
}

/** Ended pods no longer run anything, but terminating ones still do. */
function hasRunningPods(
  context: ControllerContext,
  { metadata }: Deployment,
  sets: readonly ReplicaSet[],
): boolean {
  const runs = ({ status }: Pod) => status?.phase !== 'Failed' && status?.phase !== 'Succeeded';
  const pods = context.informer<Pod>(podKind).inNamespace(metadata.namespace);
  return pods.some((pod) => runs(pod) && sets.some((set) => isOwnedBy(pod, set)));
}

function isComplete({ metadata, spec, status }: Deployment): boolean {
  const { updatedReplicas = 0, replicas = 0, availableReplicas = 0, observedGeneration = 0 } = status ?? {};
  const isWhole = [updatedReplicas, replicas, availableReplicas].every(
    (count) => count === (spec?.replicas ?? 1),
  );
  return isWhole && observedGeneration >= (metadata.generation ?? 0);
}

/**
 * Returns whether the number of replicas changed during a rollout. Each set has an annotation with the
 * number for which it was sized.
 */
function isScaling(deployment: Deployment, sets: readonly ReplicaSet[]): boolean {
  const wanted = String(deployment.spec?.replicas ?? 1);
  return sets.some(
    (set) =>
      (set.spec?.replicas ?? 0) > 0 &&
      set.metadata.annotations?.[desiredAnnotation] !== undefined &&
      set.metadata.annotations[desiredAnnotation] !== wanted,
  );
}

/**
 * Returns the set with the current template. If several have it (after a manual change), returns the oldest.
 */
function newSetOf(deployment: Deployment, sets: readonly ReplicaSet[]): ReplicaSet | undefined {
  const age = ({ metadata }: ReplicaSet) => metadata.creationTimestamp ?? '';
  return sets
    .filter((set) => sameTemplate(set, deployment))
    .sort((a, b) =>
      age(a) === age(b) ? (a.metadata.name < b.metadata.name ? -1 : 1) : age(a) < age(b) ? -1 : 1,
    )[0];
}

/**
 * Returns whether the set was created from the current template. The hash label, which
 * the controller adds, is ignored.
 */
export function sameTemplate(set: ReplicaSet, deployment: Deployment): boolean {
  return deepEqual(bareTemplate(set.spec?.template), bareTemplate(deployment.spec?.template));
}

/** Removes the controller's own label. An empty name counts as absent. */
function bareTemplate(template: PodTemplateSpec | undefined): unknown {
  const { [hashLabel]: _hash, ...labels } = template?.metadata?.labels ?? {};
  const { name = '', ...metadata } = template?.metadata ?? {};
  return { ...template, metadata: { ...metadata, ...(name === '' ? {} : { name }), labels } };
}

/** Returns the revision, an int64. A set without a valid one has revision 0. */
function revisionOf(set: ReplicaSet): bigint {
  const text = set.metadata.annotations?.[revisionAnnotation] ?? '';
  const revision = /^[+-]?\d{1,19}$/.test(text) ? BigInt(text.replace('+', '')) : 0n;
  return BigInt.asIntN(64, revision) === revision ? revision : 0n;
}

function highestRevision(sets: readonly ReplicaSet[]): bigint {
  let highest = 0n;
  for (const set of sets) if (revisionOf(set) > highest) highest = revisionOf(set);
  return highest;
}

function annotationsFor(deployment: Deployment, revision: bigint): Record<string, string> {
  const {
    [revisionAnnotation]: _revision,
    [historyAnnotation]: _history,
    'kubectl.kubernetes.io/last-applied-configuration': _applied,
    ...own
  } = deployment.metadata.annotations ?? {};
  const replicas = deployment.spec?.replicas ?? 1;
  return {
    ...own,
    [revisionAnnotation]: String(revision),
    [desiredAnnotation]: String(replicas),
    [maxAnnotation]: String(replicas + surgeOf(deployment)),
  };
}

async function createSet(
  context: ControllerContext,
  deployment: Deployment,
  sets: readonly ReplicaSet[],
  call: CallContext,
): Promise<ReplicaSet> {
  const { spec, metadata } = deployment;
  const hash = stableHash(spec?.template, deployment.status?.collisionCount ?? 0);
  const labels = { ...spec?.template.metadata?.labels, [hashLabel]: hash };
  const revision = highestRevision(sets) + 1n;
  const name = `${metadata.name}-${hash}`;
  // Without older sets there is nothing to balance, so pods need not wait for a second write.
  const replicas = sets.length === 0 ? (spec?.replicas ?? 1) : 0;
  const set: ReplicaSet = {
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata: {
      name,
      ...(metadata.namespace === undefined ? {} : { namespace: metadata.namespace }),
      labels,
      annotations: annotationsFor(deployment, revision),
      ownerReferences: [controllerReference(deploymentKind, deployment)],
    },
    spec: {
      replicas,
      minReadySeconds: spec?.minReadySeconds ?? 0,
      selector: { ...spec?.selector, matchLabels: { ...spec?.selector.matchLabels, [hashLabel]: hash } },
      template: {
        ...spec?.template,
        metadata: { ...spec?.template.metadata, name: spec?.template.metadata?.name ?? '', labels },
      },
    },
  };
  if (set.spec?.template?.metadata?.name === '') Reflect.deleteProperty(set.spec.template.metadata, 'name');
  const client = context.client.for<ReplicaSet>(replicaSetKind);
  try {
    const created = await client.create(set, call);
    if (replicas > 0) recordScaling(context, deployment, { name, before: 0, replicas }, call);
    return created;
  } catch (error) {
    if (!(error instanceof ApiError) || error.reason !== 'AlreadyExists') throw error;
    const taken = await client.get(metadata.namespace, name, call);
    // Either the watch has not reported this set yet, or the name belongs to another Deployment's set. In the
    // second case a new hash is computed.
    if (isOwnedBy(taken, deployment) && sameTemplate(taken, deployment)) return taken;
    const status = { ...deployment.status, collisionCount: (deployment.status?.collisionCount ?? 0) + 1 };
    await context.client.for<Deployment>(deploymentKind).updateStatus({ ...deployment, status }, call);
    throw error;
  }
}

/**
 * Gives the current set the highest revision, and returns the Deployment with that revision. The caller
 * writes it.
 */
async function syncRevision(
  context: ControllerContext,
  deployment: Deployment,
  current: ReplicaSet,
  sets: readonly ReplicaSet[],
  call: CallContext,
): Promise<Deployment> {
  const { namespace } = deployment.metadata;
  const before = revisionOf(current);
  const next = highestRevision(sets.filter((set) => set.metadata.uid !== current.metadata.uid)) + 1n;
  const revision = before > next ? before : next;
  const annotations = annotationsFor(deployment, revision);
  const known = current.metadata.annotations ?? {};
  const stale = Object.entries(annotations).some(
    ([name, value]) => known[name] !== value && name !== desiredAnnotation && name !== maxAnnotation,
  );
  const minReadySeconds = deployment.spec?.minReadySeconds ?? 0;
  if (stale || (current.spec?.minReadySeconds ?? 0) !== minReadySeconds) {
    const { [desiredAnnotation]: _desired, [maxAnnotation]: _max, ...changed } = annotations;
    // A reused old set keeps a list of its previous revisions.
    if (before !== 0n && before !== revision) {
      const history = [...(known[historyAnnotation] ?? '').split(','), String(before)];
      changed[historyAnnotation] = history.filter((entry) => entry !== '').join(',');
    }
    await context.client
      .for<ReplicaSet>(replicaSetKind)
      .patch(
        { namespace, name: current.metadata.name },
        'merge',
        { metadata: { annotations: changed }, spec: { minReadySeconds } },
        call,
      );
  }
  if (deployment.metadata.annotations?.[revisionAnnotation] === String(revision)) return deployment;
  const revised = { ...deployment.metadata.annotations, [revisionAnnotation]: String(revision) };
  return { ...deployment, metadata: { ...deployment.metadata, annotations: revised } };
}

/**
 * Changes the size only if it is still the one on which the plan was based. A request of a former leader that
 * was disconnected may arrive after its successor has already continued. (Kubernetes uses the resourceVersion
 * for this; here status writes would cause conflicts.)
 */
async function scale(
  context: ControllerContext,
  deployment: Deployment,
  set: ReplicaSet,
  replicas: number,
  call: CallContext,
): Promise<void> {
  const before = set.spec?.replicas ?? 0;
  const wanted = deployment.spec?.replicas ?? 1;
  const annotations = {
    [desiredAnnotation]: String(wanted),
    [maxAnnotation]: String(wanted + surgeOf(deployment)),
  };
  const same = Object.entries(annotations).every(
    ([name, value]) => set.metadata.annotations?.[name] === value,
  );
  if (before === replicas && same) return;
  const { namespace, name } = set.metadata;
  const patch = [
    { op: 'test', path: '/spec/replicas', value: before },
    { op: 'add', path: '/spec/replicas', value: replicas },
    ...(set.metadata.annotations === undefined ? [{ op: 'add', path: annotationsPath, value: {} }] : []),
    ...Object.entries(annotations).map(([key, value]) => {
      return { op: 'add', path: `${annotationsPath}/${key.replace('/', '~1')}`, value };
    }),
  ];
  try {
    await context.client.for<ReplicaSet>(replicaSetKind).patch({ namespace, name }, 'json', patch, call);
  } catch (error) {
    // A validation error has causes, a failed test of the patch has none.
    if (error instanceof ApiError && error.reason === 'Invalid' && error.status.details?.causes === undefined)
      throw statusErrors.modified(replicaSetKind, name);
    throw error;
  }
  if (before !== replicas) recordScaling(context, deployment, { name, before, replicas }, call);
}

function recordScaling(
  context: ControllerContext,
  deployment: Deployment,
  { name, before, replicas }: { readonly name: string; readonly before: number; readonly replicas: number },
  { trace }: CallContext,
): void {
  const message = `Scaled ${replicas > before ? 'up' : 'down'} replica set ${name} from ${before} to ${replicas}`;
  context.events.record(deployment, { type: 'Normal', reason: 'ScalingReplicaSet', message, trace });
}

/**
 * Deletes empty old sets beyond revisionHistoryLimit, oldest first. Not during a rollout, because an
 * undo may need the previous set.
 */
async function cleanUp(
  context: ControllerContext,
  deployment: Deployment,
  old: readonly ReplicaSet[],
  call: CallContext,
): Promise<void> {
  if (!isComplete(deployment)) return;
  const limit = deployment.spec?.revisionHistoryLimit ?? 10;
  const kept = old.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  const excess = kept
    .sort((a, b) => (revisionOf(a) < revisionOf(b) ? -1 : revisionOf(a) > revisionOf(b) ? 1 : 0))
    .slice(0, Math.max(0, kept.length - limit))
    .filter((set) => (set.spec?.replicas ?? 0) === 0 && (set.status?.replicas ?? 0) === 0)
    .filter(({ metadata, status }) => (metadata.generation ?? 0) <= (status?.observedGeneration ?? 0));
  for (const { metadata } of excess) {
    const target = { namespace: metadata.namespace, name: metadata.name };
    await context.client
      .for<ReplicaSet>(replicaSetKind)
      .delete(target, { propagationPolicy: 'Background', preconditions: { uid: metadata.uid } }, call);
  }
}
