import { ApiError, type KubeObject } from '@kubelab/api';
import { ConnectionError, KubectlError } from './contract.js';
import { timeoutMsMax } from './request-timeout.js';
import type { ObjectWithKind, Session } from './session.js';

const retryDelayMs = 500;

/** Returns the monotonic time at which `--timeout` ends, or Infinity if the flag is missing or 0. */
export function deadlineOf({ args, context }: Session): number {
  return context.clock.monotonicMs() + (args.durationMs('timeout') || Number.POSITIVE_INFINITY);
}

/**
 * Watches an object until `predicate` returns true, and returns false at the deadline. `predicate` gets
 * undefined if the object does not exist. The watch survives the loss of an apiserver.
 */
export async function watchUntil<T extends KubeObject>(
  session: Session,
  { kind, object: { metadata } }: ObjectWithKind<T>,
  deadlineMs: number,
  predicate: (object: T | undefined) => boolean,
): Promise<boolean> {
  const { clock, timers } = session.context;
  const client = session.client.for<T>(kind);
  const options = { namespace: metadata.namespace, fieldSelector: `metadata.name=${metadata.name}` };
  const controller = new AbortController();
  const timer = timers.setTimeout(
    () => controller.abort(),
    Math.min(deadlineMs - clock.monotonicMs(), timeoutMsMax),
  );
  const listAndWatch = async () => {
    const { items, resourceVersion } = await client.list(options);
    if (predicate(items[0])) return true;
    for await (const { type, object } of client.watch({ ...options, resourceVersion }, controller.signal))
      if (type !== 'BOOKMARK' && predicate(type === 'DELETED' ? undefined : object)) return true;
    return false;
  };
  const ignoreTransient = (error: unknown) => {
    const isTransient =
      error instanceof ApiError ? error.code === 410 || error.code > 500 : error instanceof ConnectionError;
    if (!isTransient) throw error;
    return false;
  };
  try {
    while (!(await listAndWatch().catch(ignoreTransient))) {
      if (controller.signal.aborted) return false;
      await timers.sleep(retryDelayMs);
    }
    return true;
  } finally {
    timer.cancel();
    controller.abort();
  }
}

/** Waits until an object is gone, or replaced by a new object with the same name. */
export async function waitForDeletion(
  session: Session,
  target: ObjectWithKind,
  deadlineMs: number,
): Promise<void> {
  const isGone = (object: KubeObject | undefined) => object?.metadata.uid !== target.object.metadata.uid;
  if (!(await watchUntil(session, target, deadlineMs, isGone))) throw timeoutError(target);
}

export function timeoutError({ kind, object }: ObjectWithKind): KubectlError {
  return new KubectlError(`timed out waiting for the condition on ${kind.resource}/${object.metadata.name}`);
}
