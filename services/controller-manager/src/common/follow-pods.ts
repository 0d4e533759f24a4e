import { type KubeObject, type Pod, podKind } from '@kubelab/api';
import type { CallContext, WorkQueue } from '@kubelab/client';
import type { ControllerContext } from '../controller.js';
import { controllerOf } from '../owners.js';
import type { Expectations } from './expectations.js';
import { type OwnerType, ownerKeys } from './follow-owned.js';
import { lostPodsOf } from './lost-pods.js';

/**
 * From this number of pods on, changes are combined: an owner is reconciled after a delay of one millisecond
 * per `podsPerMs` pods, because each reconciliation goes through all of them.
 */
const manyPods = 500;
const podsPerMs = 50;

/**
 * Reconciles an owner when one of its pods changes, or a pod that it may adopt or has released.
 * Also confirms its expectations.
 */
export function followPods<T extends KubeObject>(
  context: ControllerContext,
  ownerType: OwnerType<T>,
  queue: WorkQueue,
  expectations: Expectations,
): void {
  const { kind } = ownerType;
  const informer = context.informer<T>(kind);
  const pods = context.informer<Pod>(podKind);
  lostPodsOf(context);
  const enqueue = (key: string, trace: CallContext['trace']) => {
    if (pods.size < manyPods) queue.add(key, trace);
    else queue.addAfter(key, pods.size / podsPerMs, trace);
  };
  const onPodEvent = (
    pod: Pod,
    eventType: 'created' | 'changed' | 'deleted',
    trace: CallContext['trace'],
  ) => {
    for (const key of ownerKeys(informer, ownerType, pod)) {
      if (eventType === 'created' && controllerOf(pod) !== undefined) expectations.created(key);
      if (eventType === 'deleted' || pod.metadata.deletionTimestamp !== undefined)
        expectations.deleted(key, pod.metadata.uid ?? '');
      enqueue(key, trace);
    }
  };
  pods.handle({
    changed: (pod, old, trace) => {
      onPodEvent(pod, old === undefined ? 'created' : 'changed', trace);
      const before = old === undefined ? undefined : controllerOf(old);
      // The previous owner has lost this pod, and may need a replacement.
      if (before?.kind === kind.kind && before.uid !== controllerOf(pod)?.uid)
        queue.add(`${pod.metadata.namespace}/${before.name}`, trace);
    },
    deleted: (pod, trace) => onPodEvent(pod, 'deleted', trace),
  });
}
