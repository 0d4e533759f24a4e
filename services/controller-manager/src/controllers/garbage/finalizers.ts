import { ApiError, type KindInfo, kinds, qualifiedResource } from '@kubelab/api';
import {
  type CallContext,
  isKindServed,
  keyOf,
  type ReconcileResult,
  runWorkers,
  WorkQueue,
} from '@kubelab/client';
import { isGarbageCollectable } from '../../aggregated-kinds.js';
import type { ControllerContext } from '../../controller.js';
import { discoverKinds } from '../../custom-kinds.js';
import type { Collector } from './collect.js';
import {
  blocksOwner,
  finalizersOf,
  foregroundFinalizer,
  type GraphNode,
  hasStatus404,
  isBeingDeleted,
  isCollected,
  orphanFinalizer,
  orphansDependents,
  ownersOf,
  patchMetadata,
  removeOwnerReferences,
  uidOf,
  waitsForDependents,
} from './objects.js';
import { addOrphanRecord, type OrphanRecords, removeOrphanRecords } from './orphan-records.js';
import type { OwnerGraph } from './owner-graph.js';

const workers = 2;
const concurrentListsMax = 8;
/** An owner waits this long for kinds that cannot be listed (compare kubernetes/kubernetes#127105). */
const unlistableWaitMs = 30_000;
/** The delay of the next pass after a change or a failure. */
const retryMs = 2_000;
/** The delay of the next pass otherwise. Informers that are up to date trigger it earlier. */
const pollMs = 30_000;

interface Listing {
  readonly dependentsOf: (uid: string) => readonly GraphNode[];
  /** The resources and APIs that may have further dependents. */
  readonly unlisted: readonly string[];
  /** As in Kubernetes, no owner waits for an aggregated API that is unavailable. */
  readonly isWorthWaiting: boolean;
}

interface PendingOwner {
  readonly node: GraphNode;
  /** The start of the first pass that could not list everything. */
  unlistableSinceMs?: number;
}

/** The owners of one namespace, by uid. */
interface Scope {
  readonly owners: Map<string, PendingOwner>;
  /** Owners with an orphan record (orphan-records.ts). */
  readonly recordedUids: Set<string>;
}

/**
 * Handles the orphan and foregroundDeletion finalizers. Removing one asserts that no dependent is left, which
 * no cache can show. A pass therefore lists all kinds in the owner's namespace, or in the whole cluster for a
 * cluster-scoped owner. One pass serves all owners that were waiting when it began. Passes have their own
 * workers, so that a list that hangs does not delay background deletions.
 */
export class FinalizerProcessor {
  readonly #context: ControllerContext;
  readonly #graph: OwnerGraph;
  readonly #collector: Collector;
  /** The keys are namespaces, and '' for cluster-scoped owners. */
  readonly #queue: WorkQueue;
  readonly #scopes = new Map<string, Scope>();

  constructor(context: ControllerContext, graph: OwnerGraph, collector: Collector) {
    const { world, log, tracer, stopSignal } = context;
    this.#context = context;
    this.#graph = graph;
    this.#collector = collector;
    this.#queue = new WorkQueue(world);
    stopSignal.addEventListener('abort', () => this.#queue.stop(), { once: true });
    const options = { workers, log, name: 'garbage-collector', ...(tracer && { tracer }) };
    void runWorkers(this.#queue, (namespace, callContext) => this.#runPass(namespace, callContext), options);
  }

  has({ object }: GraphNode): boolean {
    return this.#scopes.get(object.metadata.namespace ?? '')?.owners.has(uidOf(object)) === true;
  }

  /** Requests a pass for a terminating owner. */
  add(node: GraphNode, trace: CallContext['trace']): void {
    const { namespace = '' } = node.object.metadata;
    const { owners } = this.#scopeOf(namespace);
    if (!this.has(node)) owners.set(uidOf(node.object), { node });
    this.#queue.add(namespace, trace);
  }

  /** Requests a pass for a dependent of a terminating owner, in case that owner is waiting already. */
  revisit({ object }: GraphNode, trace: CallContext['trace']): void {
    for (const namespace of new Set([object.metadata.namespace ?? '', '']))
      if (ownersOf(object).some(({ uid }) => this.#scopes.get(namespace)?.owners.has(uid)))
        this.#queue.add(namespace, trace);
  }

  addRecords(records: OrphanRecords): void {
    for (const [uid, namespace] of records) {
      this.#scopeOf(namespace).recordedUids.add(uid);
      this.#queue.addAfter(namespace, retryMs);
    }
  }

  #scopeOf(namespace: string): Scope {
    const scope = this.#scopes.get(namespace) ?? { owners: new Map(), recordedUids: new Set() };
    this.#scopes.set(namespace, scope);
    return scope;
  }

  async #runPass(namespace: string, callContext: CallContext): Promise<ReconcileResult | undefined> {
    const scope = this.#scopes.get(namespace);
    if (scope === undefined) return undefined;
    const [owners, recordedUids] = [[...scope.owners], [...scope.recordedUids]];
    const startedAtMs = this.#context.world.clock.monotonicMs();
    const listing = await this.#listDependents(namespace, callContext);
    const errors: ApiError[] = [];
    let delayMs = pollMs;
    for (const [uid, owner] of owners) {
      if (listing.isWorthWaiting) owner.unlistableSinceMs ??= startedAtMs;
      await collectingErrors(errors, async () => {
        const ownerDelayMs = await this.#processOwner(owner, listing, callContext);
        if (ownerDelayMs === undefined) scope.owners.delete(uid);
        else delayMs = Math.min(delayMs, ownerDelayMs);
      });
    }
    await collectingErrors(errors, async () => {
      for (const uid of recordedUids) await this.#orphan(uid, listing, callContext);
      if (recordedUids.length === 0 || listing.unlisted.length > 0) return;
      await removeOrphanRecords(this.#context, recordedUids, callContext);
      for (const uid of recordedUids) scope.recordedUids.delete(uid);
    });
    if (errors[0] !== undefined) throw errors[0];
    if (scope.owners.size + scope.recordedUids.size > 0) return { requeueAfterMs: delayMs };
    this.#scopes.delete(namespace);
    return undefined;
  }

  /** Returns the delay until the owner needs another pass, or undefined if it needs none. */
  async #processOwner(
    { node: { kind, object: cached }, unlistableSinceMs = 0 }: PendingOwner,
    listing: Listing,
    callContext: CallContext,
  ): Promise<number | undefined> {
    const context = this.#context;
    const { namespace, name } = cached.metadata;
    const uid = uidOf(cached);
    // A later delete request may have changed the policy. If the kind is no longer served, the owner is added
    // again with the kind's new version.
    const object = await context.client
      .for(kind)
      .get(namespace, name, callContext)
      .catch((error: unknown) => {
        if (!hasStatus404(error)) throw error;
      });
    if (object === undefined || uidOf(object) !== uid) return undefined;
    const isOrphaning = orphansDependents(object);
    if (isOrphaning) await this.#orphan(uid, listing, callContext);
    else if (!waitsForDependents(object)) return undefined;
    else {
      const dependents = listing.dependentsOf(uid);
      const activeDependents = dependents.filter((dependent) => !isBeingDeleted(dependent.object));
      await forEachDespiteErrors(activeDependents, (dependent) =>
        this.#collector.collectIfUnowned(
          dependent,
          callContext,
          listing.dependentsOf(uidOf(dependent.object)),
        ),
      );
      if (dependents.some((dependent) => blocksOwner(dependent, uid)))
        return activeDependents.length > 0 ? retryMs : pollMs;
    }
    if (listing.unlisted.length > 0) {
      const waitedMs = context.world.clock.monotonicMs() - unlistableSinceMs;
      if (listing.isWorthWaiting && waitedMs < unlistableWaitMs) return retryMs;
      context.log.warn(
        { owner: `${kind.kind} ${keyOf(object)}`, unlisted: listing.unlisted },
        'finishing a deletion although some kinds cannot be listed; their dependents are handled later',
      );
      if (isOrphaning) {
        await addOrphanRecord(context, object, callContext);
        this.#scopeOf(namespace ?? '').recordedUids.add(uid);
      }
    }
    const finalizer = isOrphaning ? orphanFinalizer : foregroundFinalizer;
    const finalizers = finalizersOf(object).filter((entry) => entry !== finalizer);
    await patchMetadata(context, { kind, object }, { finalizers }, callContext);
    return undefined;
  }

  #orphan(uid: string, listing: Listing, callContext: CallContext): Promise<void> {
    return forEachDespiteErrors(listing.dependentsOf(uid), (dependent) =>
      removeOwnerReferences(this.#context, dependent, [uid], callContext),
    );
  }

  async #listDependents(namespace: string, callContext: CallContext): Promise<Listing> {
    const { client } = this.#context;
    const discovery = await discoverKinds(this.#context, callContext);
    const unlisted = [...discovery.unavailableApis, ...discovery.failures.map(({ message }) => message)];
    const dependentsByOwner = new Map<string, GraphNode[]>();
    const list = async (kind: KindInfo) => {
      try {
        const { items } = await client.for(kind).list({ namespace: namespace || undefined }, callContext);
        for (const object of items)
          for (const { uid } of ownersOf(object)) {
            const dependents = dependentsByOwner.get(uid) ?? [];
            dependents.push({ kind, object });
            dependentsByOwner.set(uid, dependents);
          }
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        // An apiserver of another Kubernetes version may lack a built-in kind.
        if (error.code === 404 && kinds.includes(kind) && !(await isKindServed(client, kind, callContext)))
          return;
        unlisted.push(qualifiedResource(kind));
      }
    };
    const remainingKinds = discovery.kinds.filter(
      (kind) => isCollected(kind) && isGarbageCollectable(kind) && (kind.namespaced || namespace === ''),
    );
    const listRemaining = async () => {
      for (let kind = remainingKinds.shift(); kind !== undefined; kind = remainingKinds.shift())
        await list(kind);
    };
    await Promise.all(Array.from({ length: concurrentListsMax }, listRemaining));
    const isUnlisted = ({ kind }: GraphNode) =>
      unlisted.includes(qualifiedResource(kind)) ||
      !discovery.kinds.some((other) => qualifiedResource(other) === qualifiedResource(kind));
    // The cache is the best that is known about the kinds that cannot be listed.
    const cachedDependentsOf = (uid: string) =>
      unlisted.length > 0 ? this.#graph.dependents(uid).filter(isUnlisted) : [];
    return {
      dependentsOf: (uid) => [...(dependentsByOwner.get(uid) ?? []), ...cachedDependentsOf(uid)],
      unlisted,
      isWorthWaiting: unlisted.length > discovery.unavailableApis.length,
    };
  }
}

async function collectingErrors(errors: ApiError[], work: () => Promise<unknown>): Promise<void> {
  try {
    await work();
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    errors.push(error);
  }
}

/** Throws the first ApiError at the end, so that one object does not hold up the others. */
async function forEachDespiteErrors<T>(
  items: readonly T[],
  work: (item: T) => Promise<unknown>,
): Promise<void> {
  const errors: ApiError[] = [];
  for (const item of items) await collectingErrors(errors, () => work(item));
  if (errors[0] !== undefined) throw errors[0];
}
