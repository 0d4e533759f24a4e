import type { KubeObject } from '@kubelab/api';
import type { CallContext, ReconcileResult } from '@kubelab/client';
import { accessModeOf, type ControllerClient, type VolumeCapabilityInput } from '@kubelab/wire/csi';
import { GrpcError, grpcErrorText } from '@kubelab/wire/grpc';
import type { CloudContext } from '../controller.js';
import { CloudError } from '../provider.js';

/** The dependencies that the CSI volume controllers (provisioner, attacher, resizer and deleter) share. */
export interface VolumeContext extends CloudContext {
  readonly driver: string;
  readonly csi: ControllerClient;
}

/** The reconcile result that retries a failed CSI operation after a delay. */
export const retryLater: ReconcileResult = { requeueAfterMs: 5_000 };

/** Returns the Event text for a refused operation. Rethrows all other errors. */
export function failureMessageOf(error: unknown): string {
  if (error instanceof GrpcError) return grpcErrorText(error);
  if (error instanceof CloudError) return error.message;
  throw error;
}

/** Returns a function that records Events about the object. */
export function bindEventRecorder({ events }: CloudContext, object: KubeObject, { trace }: CallContext) {
  return (type: 'Normal' | 'Warning', reason: string, message: string) =>
    events.record(object, { type, reason, message, trace });
}

/** Translates the spec of a PVC or a PV to a CSI VolumeCapability. */
export function toVolumeCapability(spec: {
  readonly accessModes?: readonly string[];
  readonly volumeMode?: string;
  readonly mountOptions?: readonly string[] | undefined;
}): VolumeCapabilityInput {
  const accessMode = { mode: accessModeOf(spec.accessModes) };
  return spec.volumeMode === 'Block'
    ? { accessMode, block: {} }
    : { accessMode, mount: { mountFlags: spec.mountOptions } };
}

/**
 * Returns a patch of the metadata that adds or removes a finalizer. It fails with a conflict if the object
 * has changed.
 */
export function buildFinalizerPatch({ metadata }: KubeObject, finalizer: string, shouldBePresent: boolean) {
  const otherFinalizers = (metadata.finalizers ?? []).filter((name) => name !== finalizer);
  return {
    resourceVersion: metadata.resourceVersion,
    finalizers: shouldBePresent ? [...otherFinalizers, finalizer] : otherFinalizers,
  };
}
