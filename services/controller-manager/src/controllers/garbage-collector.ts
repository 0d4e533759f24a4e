import {
  deepEqual,
  findKind,
  groupVersionOf,
  type KindInfo,
  type KubeObject,
  kinds,
  type OwnerReference,
  servesKind,
} from '@kubelab/api';
import type { CallContext, WorkQueue } from '@kubelab/client';
import { ignoringNotFound } from '../common/claim.js';
import type { Controller, ControllerContext } from '../controller.js';
import { findCustomKind, watchCustomKinds } from '../custom-kinds.js';

const foregroundFinalizer = 'foregroundDeletion';
const orphanFinalizer = 'orphan';
/** Events are left out: they have no owners or dependents, and there are many. */
const collectedKinds = kinds.filter(({ kind }) => kind !== 'Event');

interface GraphNode {
  readonly kind: KindInfo;
  readonly object: KubeObject;
}

/**
 * The state of a referenced owner: it exists (`solid`, the upstream term), awaits the deletion of its
 * dependents (`waiting`), does not exist (`absent`), or cannot be looked up (`unknown`).
 */
type OwnerState = 'solid' | 'waiting' | 'absent' | 'unknown';

const finalizersOf = ({ metadata }: KubeObject): readonly string[] => metadata.finalizers ?? [];
const ownersOf = ({ metadata }: KubeObject): readonly OwnerReference[] => metadata.ownerReferences ?? [];
const isBeingDeleted = ({ metadata }: KubeObject): boolean => metadata.deletionTimestamp !== undefined;
const waitsForDependents = (object: KubeObject): boolean =>
  isBeingDeleted(object) && finalizersOf(object).includes(foregroundFinalizer);

/**
 * Implements cascading deletion. Dependents are deleted after all their owners (background), are deleted
 * before their owner (foreground), or only lose their owner reference (orphan). Owners are identified by uid,
 * so a new object with an old name is not an owner.
 * https://kubernetes.io/docs/concepts/architecture/garbage-collection/
 */
export const garbageCollector: Controller = {
  name: 'garbage-collector',
  workers: 2,
  start: (context, queue) => {
    const graph = new OwnerGraph(context, queue);
    for (const kind of collectedKinds) if (servesKind(context.world, kind)) graph.watchKind(kind);
    watchCustomKinds(context, {
      added: (kind) => {
        graph.watchKind(kind);
        graph.revisitDependentsOf(kind);
      },
      removed: (kind) => {
        context.releaseInformer(kind);
        graph.removeKind(kind);
      },
    });
    return async (uid, callContext) => {
      const node = graph.getNode(uid);
      if (node === undefined) return undefined;
      if (isBeingDeleted(node.object))
        await processFinalizers(context, queue, node, graph.dependents(uid), callContext);
      else await collectIfUnowned(context, graph, node, callContext);
      return undefined;
    };
  },
};

/** The graph of owners and dependents, based on the informers. */
class OwnerGraph {
  readonly #context: ControllerContext;
  readonly #queue: WorkQueue;
  readonly #nodesByUid = new Map<string, GraphNode>();
  readonly #dependentsByOwner = new Map<string, Set<string>>();
  /**
   * The kinds of deleted objects that still have dependents. A custom kind may be removed together with its
   * objects.
   */
  readonly #deletedOwnerKinds = new Map<string, KindInfo>();

  constructor(context: ControllerContext, queue: WorkQueue) {
    this.#context = context;
    this.#queue = queue;
  }

  getNode(uid: string): GraphNode | undefined {
    return this.#nodesByUid.get(uid);
  }

  dependents(uid: string): GraphNode[] {
    return [...(this.#dependentsByOwner.get(uid) ?? [])].flatMap(
      (dependentUid) => this.#nodesByUid.get(dependentUid) ?? [],
    );
  }

  kindOfDeleted(uid: string): KindInfo | undefined {
    return this.#deletedOwnerKinds.get(uid);
  }

  /**
   * Enqueues the objects that have an owner of a newly served kind, because that owner could not be looked up
   * before.
   */
  revisitDependentsOf({ kind }: KindInfo): void {
    for (const [uid, { object }] of this.#nodesByUid)
      if (ownersOf(object).some((owner) => owner.kind === kind)) this.#queue.add(uid);
  }

  watchKind(kind: KindInfo): void {
    const queue = this.#queue;
    this.#context.informer<KubeObject>(kind).addHandlers({
      changed: (object, oldObject, trace) => {
        const uid = object.metadata.uid ?? '';
        this.#nodesByUid.set(uid, { kind, object });
        const hasSameOwners = oldObject !== undefined && deepEqual(ownersOf(oldObject), ownersOf(object));
        if (oldObject !== undefined && !hasSameOwners) this.#unlink(oldObject, trace);
        for (const owner of ownersOf(object))
          this.#dependentsByOwner.set(
            owner.uid,
            (this.#dependentsByOwner.get(owner.uid) ?? new Set()).add(uid),
          );
        if ((ownersOf(object).length > 0 && !hasSameOwners) || isBeingDeleted(object)) queue.add(uid, trace);
        // From now on the object waits for its dependents, so they must be deleted.
        if (waitsForDependents(object) && (oldObject === undefined || !waitsForDependents(oldObject)))
          for (const dependent of this.#dependentsByOwner.get(uid) ?? []) queue.add(dependent, trace);
      },
      deleted: (object, trace) => {
        const uid = object.metadata.uid ?? '';
        this.#nodesByUid.delete(uid);
        this.#unlink(object, trace);
        if (this.#dependentsByOwner.has(uid)) this.#deletedOwnerKinds.set(uid, kind);
        for (const dependent of this.#dependentsByOwner.get(uid) ?? []) queue.add(dependent, trace);
      },
    });
  }

  /** Removes the object from its owners' dependents. An owner that waited for it may now be deleted. */
  #unlink(object: KubeObject, trace: CallContext['trace']): void {
    for (const owner of ownersOf(object)) {
      const siblings = this.#dependentsByOwner.get(owner.uid);
      siblings?.delete(object.metadata.uid ?? '');
      if (siblings?.size === 0) {
        this.#dependentsByOwner.delete(owner.uid);
        this.#deletedOwnerKinds.delete(owner.uid);
      }
      this.#queue.add(owner.uid, trace);
    }
  }

  /** Removes the objects of a custom kind that is no longer served. */
  removeKind(kind: KindInfo): void {
    for (const [uid, node] of this.#nodesByUid) {
      if (node.kind !== kind) continue;
      this.#nodesByUid.delete(uid);
      this.#unlink(node.object, undefined);
      for (const dependent of this.#dependentsByOwner.get(uid) ?? []) this.#queue.add(dependent);
    }
  }
}

/** Handles the orphan and foregroundDeletion finalizers of a terminating object. */
async function processFinalizers(
  context: ControllerContext,
  queue: WorkQueue,
  { kind, object }: GraphNode,
  dependents: readonly GraphNode[],
  callContext: CallContext,
): Promise<void> {
  const uid = object.metadata.uid ?? '';
  if (finalizersOf(object).includes(orphanFinalizer)) {
    for (const dependent of dependents) await removeOwnerReferences(context, dependent, [uid], callContext);
    await removeFinalizer(context, { kind, object }, orphanFinalizer, callContext);
  } else if (finalizersOf(object).includes(foregroundFinalizer)) {
    const blocksOwner = (dependent: GraphNode) =>
      ownersOf(dependent.object).some((owner) => owner.uid === uid && owner.blockOwnerDeletion === true);
    const blockingDependents = dependents.filter(blocksOwner);
    if (blockingDependents.length === 0)
      await removeFinalizer(context, { kind, object }, foregroundFinalizer, callContext);
    // Queue the dependents instead of deleting them here: one that has another owner must stay.
    else
      for (const dependent of blockingDependents)
        if (!isBeingDeleted(dependent.object)) queue.add(dependent.object.metadata.uid ?? '');
  }
}

/**
 * Deletes an object if none of its owners exists, or if the existing ones are waiting for its deletion. If a
 * live owner remains, only the stale owner references are removed (like Kubernetes' attemptToDeleteItem).
 */
async function collectIfUnowned(
  context: ControllerContext,
  graph: OwnerGraph,
  node: GraphNode,
  callContext: CallContext,
): Promise<void> {
  const owners = ownersOf(node.object);
  const states = new Map<string, OwnerState>();
  for (const owner of owners)
    states.set(owner.uid, await lookUpOwnerState(context, graph, node, owner, callContext));
  const has = (state: OwnerState) => [...states.values()].includes(state);
  if (owners.length === 0 || has('unknown')) return;
  if (has('solid')) {
    const staleOwnerUids = [...states].flatMap(([uid, state]) => (state === 'solid' ? [] : [uid]));
    if (staleOwnerUids.length > 0) await removeOwnerReferences(context, node, staleOwnerUids, callContext);
    return;
  }
  const dependents = graph.dependents(node.object.metadata.uid ?? '');
  const propagatesForeground = has('waiting') && dependents.length > 0;
  const blocksAnyOwner = owners.some(({ blockOwnerDeletion }) => blockOwnerDeletion === true);
  // Objects that own each other would wait for each other forever, so clear blockOwnerDeletion. The patch
  // triggers another reconciliation.
  if (propagatesForeground && blocksAnyOwner && dependents.some(({ object }) => waitsForDependents(object))) {
    const nonBlockingOwners = owners.map((owner) => ({ ...owner, blockOwnerDeletion: false }));
    await patchOwners(context, node, nonBlockingOwners, callContext);
  } else
    await deleteIfUnchanged(
      context,
      node,
      propagatesForeground ? 'Foreground' : propagationPolicyOf(node.object),
      callContext,
    );
}

/** Derives the deletion propagation policy from the finalizers that the object already has. */
function propagationPolicyOf(object: KubeObject): string {
  if (finalizersOf(object).includes(orphanFinalizer)) return 'Orphan';
  return finalizersOf(object).includes(foregroundFinalizer) ? 'Foreground' : 'Background';
}

async function lookUpOwnerState(
  context: ControllerContext,
  graph: OwnerGraph,
  { kind, object }: GraphNode,
  owner: OwnerReference,
  callContext: CallContext,
): Promise<OwnerState> {
  const ownerNode = graph.getNode(owner.uid);
  const ownerKind = ownerNode?.kind.kind === owner.kind ? ownerNode.kind : resolveOwnerKind(context, owner);
  if (ownerKind === undefined) {
    const deletedKind = graph.kindOfDeleted(owner.uid);
    const isSameKind = deletedKind?.kind === owner.kind && groupVersionOf(deletedKind) === owner.apiVersion;
    return isSameKind && (kind.namespaced || !deletedKind.namespaced) ? 'absent' : 'unknown';
  }
  const { namespace = '' } = object.metadata;
  if (ownerKind.namespaced && ownerNode !== undefined && ownerNode.object.metadata.namespace !== namespace) {
    const reference = `[${owner.apiVersion}/${owner.kind}, namespace: ${namespace}, name: ${owner.name}, uid: ${owner.uid}]`;
    const message = `ownerRef ${reference} does not exist in namespace ${JSON.stringify(namespace)}`;
    const { resourceVersion: _version, ...metadata } = object.metadata;
    context.events.record(
      { ...object, metadata },
      { type: 'Warning', reason: 'OwnerRefInvalidNamespace', message },
    );
    if (kind.namespaced) return 'absent';
  }
  if (ownerKind.namespaced && !kind.namespaced) return 'unknown';
  // Ask the apiserver before anything is deleted, because the watch may be behind.
  const ownerNamespace = ownerKind.namespaced ? namespace : undefined;
  const ownerObject =
    ownerNode?.kind === ownerKind && ownerNode.object.metadata.name === owner.name
      ? ownerNode.object
      : await ignoringNotFound(context.client.for(ownerKind).get(ownerNamespace, owner.name, callContext));
  if (ownerObject === undefined || ownerObject.metadata.uid !== owner.uid) return 'absent';
  return waitsForDependents(ownerObject) ? 'waiting' : 'solid';
}

function resolveOwnerKind(
  context: ControllerContext,
  { apiVersion, kind }: OwnerReference,
): KindInfo | undefined {
  // An apiVersion is `GROUP/VERSION`, or only `VERSION` for the core group.
  const [first = '', second] = apiVersion.split('/');
  const group = second === undefined ? '' : first;
  // Kubernetes also knows each kind by its name in lowercase.
  const name = kinds.find((builtInKind) => builtInKind.kind.toLowerCase() === kind)?.kind ?? kind;
  return findKind({ group, version: second ?? first, kind: name }) ?? findCustomKind(context, group, kind);
}

/** Deletes the object only if it is unchanged, because it may have got another owner in the meantime. */
async function deleteIfUnchanged(
  context: ControllerContext,
  { kind, object }: GraphNode,
  propagationPolicy: string,
  callContext: CallContext,
): Promise<void> {
  const { namespace, name, uid, resourceVersion } = object.metadata;
  const options = { propagationPolicy, preconditions: { uid, resourceVersion } };
  await ignoringNotFound(context.client.for(kind).delete({ namespace, name }, options, callContext));
}

function removeOwnerReferences(
  context: ControllerContext,
  node: GraphNode,
  uids: readonly string[],
  callContext: CallContext,
): Promise<void> {
  const remainingOwners = ownersOf(node.object).filter((owner) => !uids.includes(owner.uid));
  return patchOwners(context, node, remainingOwners, callContext);
}

async function patchOwners(
  context: ControllerContext,
  { kind, object }: GraphNode,
  ownerReferences: readonly OwnerReference[],
  callContext: CallContext,
): Promise<void> {
  const { namespace, name, uid, resourceVersion } = object.metadata;
  const patch = { metadata: { uid, resourceVersion, ownerReferences } };
  await ignoringNotFound(context.client.for(kind).patch({ namespace, name }, 'merge', patch, callContext));
}

async function removeFinalizer(
  context: ControllerContext,
  { kind, object }: GraphNode,
  finalizer: string,
  callContext: CallContext,
): Promise<void> {
  const { namespace, name, uid, resourceVersion } = object.metadata;
  const finalizers = finalizersOf(object).filter((entry) => entry !== finalizer);
  const patch = { metadata: { uid, resourceVersion, finalizers } };
  await ignoringNotFound(context.client.for(kind).patch({ namespace, name }, 'merge', patch, callContext));
}
