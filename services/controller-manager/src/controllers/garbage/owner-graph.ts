import { deepEqual, type KindInfo, type KubeObject } from '@kubelab/api';
import type { CallContext, WorkQueue } from '@kubelab/client';
import type { ControllerContext } from '../../controller.js';
import { type GraphNode, isBeingDeleted, ownersOf, waitsForDependents } from './objects.js';

/**
 * The graph of owners and dependents, based on the informers. Any of them may lag or lack a kind, so the
 * graph only says which objects to examine.
 */
export class OwnerGraph {
  readonly #context: ControllerContext;
  readonly #queue: WorkQueue;
  readonly #nodesByUid = new Map<string, GraphNode>();
  readonly #dependentsByOwner = new Map<string, Set<string>>();
  /**
   * The kinds of objects that have left the graph but still have dependents. A custom kind may be removed
   * together with its objects.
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
    this.#context.informer<KubeObject>(kind, { isOptional: true }).addHandlers({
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
      if (this.#dependentsByOwner.has(uid)) this.#deletedOwnerKinds.set(uid, kind);
      for (const dependent of this.#dependentsByOwner.get(uid) ?? []) this.#queue.add(dependent);
    }
  }
}
