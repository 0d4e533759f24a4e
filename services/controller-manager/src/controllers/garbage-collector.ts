import { kindsOf, leaseKind } from '@kubelab/api';
import type { Controller } from '../controller.js';
import { watchCustomKinds } from '../custom-kinds.js';
import { Collector } from './garbage/collect.js';
import { FinalizerProcessor } from './garbage/finalizers.js';
import {
  blocksOwner,
  isBeingDeleted,
  isCollected,
  orphansDependents,
  waitsForDependents,
} from './garbage/objects.js';
import { orphanRecordsIn } from './garbage/orphan-records.js';
import { OwnerGraph } from './garbage/owner-graph.js';

/** How often the owners of an object are read while no informer reports their changes. */
const unwatchedOwnerPollMs = 10_000;

/**
 * Implements cascading deletion. Dependents are deleted after all their owners (background), are deleted
 * before their owner (foreground), or only lose their owner reference (orphan). Owners are identified by uid,
 * so a new object with an old name is not an owner. Informers only trigger the work, and live reads decide,
 * so a kind that cannot be listed does not stop the collection of the others.
 * https://kubernetes.io/docs/concepts/architecture/garbage-collection/
 */
export const garbageCollector: Controller = {
  name: 'garbage-collector',
  workers: 2,
  start: (context, queue) => {
    const graph = new OwnerGraph(context, queue);
    const collector = new Collector(context, graph);
    const finalizers = new FinalizerProcessor(context, graph, collector);
    for (const kind of kindsOf(context.world).filter(isCollected)) graph.watchKind(kind);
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
    context.informer(leaseKind, { isOptional: true }).addHandlers({
      changed: (lease) => finalizers.addRecords(orphanRecordsIn(lease)),
    });
    return async (uid, callContext) => {
      const node = graph.getNode(uid);
      if (node === undefined) return undefined;
      const { trace } = callContext;
      if (!isBeingDeleted(node.object)) {
        const outcome = await collector.collectIfUnowned(node, callContext);
        if (outcome === 'needsDependents') finalizers.revisit(node, trace);
        return outcome === 'done' ? undefined : { requeueAfterMs: unwatchedOwnerPollMs };
      }
      const isBlocked = () => graph.dependents(uid).some((dependent) => blocksOwner(dependent, uid));
      if (
        orphansDependents(node.object) ||
        (waitsForDependents(node.object) && !(finalizers.has(node) && isBlocked()))
      )
        finalizers.add(node, trace);
      return undefined;
    };
  },
};
