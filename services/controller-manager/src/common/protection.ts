import type { KindInfo, KubeObject } from '@kubelab/api';
import { type CallContext, ignoringNotFound, keyOf, type Reconcile, type WorkQueue } from '@kubelab/client';
import type { ControllerContext } from '../controller.js';

/** An informer that has to list again never reports a user that came and went meanwhile. */
const recheckMs = 30_000;

interface ProtectionOptions<T> {
  readonly kind: KindInfo;
  readonly finalizer: string;
  /**
   * Called for objects that are being deleted. The controller must enqueue the object again whenever the
   * result may have changed.
   */
  isInUse(object: T, callContext: CallContext): boolean | Promise<boolean>;
}

/**
 * The shared logic of protection controllers, such as PVC protection. Adds a finalizer to each object, and
 * removes the finalizer once the object is terminating and no longer in use.
 */
export function protectWithFinalizer<T extends KubeObject>(
  context: ControllerContext,
  queue: WorkQueue,
  { kind, finalizer, isInUse }: ProtectionOptions<T>,
): Reconcile {
  const objects = context.informer<T>(kind);
  const isTerminating = ({ metadata }: T) => metadata.deletionTimestamp !== undefined;
  // True if a live object lacks the finalizer, or a terminating object still has it.
  const needsWork = (object: T) =>
    isTerminating(object) === (object.metadata.finalizers ?? []).includes(finalizer);
  objects.addHandlers({
    changed: (object, _old, trace) => needsWork(object) && queue.add(keyOf(object), trace),
  });
  return async (key, callContext) => {
    const object = objects.get(key);
    if (object === undefined || !needsWork(object)) return undefined;
    if (isTerminating(object) && (await isInUse(object, callContext))) return { requeueAfterMs: recheckMs };
    const { resourceVersion, finalizers: currentFinalizers = [] } = object.metadata;
    const finalizers = isTerminating(object)
      ? currentFinalizers.filter((entry) => entry !== finalizer)
      : [...currentFinalizers, finalizer];
    await ignoringNotFound(
      context.client
        .for(kind)
        .patch(object, 'merge', { metadata: { resourceVersion, finalizers } }, callContext),
    );
    return undefined;
  };
}
