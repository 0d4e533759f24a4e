import { type Pod, podKind } from '@kubelab/api';
import { type Client, isConflict, isNotFound } from '@kubelab/client';
import type { Traceparent } from '@kubelab/telemetry';

/** After this many conflicts in a row, a status patch fails. */
const conflictsMax = 3;

/** Returns whether `pod` is still the pod with this UID, and still needs a node. */
export function isStillPending({ metadata, spec }: Pod, uid: string | undefined): boolean {
  return metadata.uid === uid && metadata.deletionTimestamp === undefined && (spec?.nodeName ?? '') === '';
}

/** Reads a pod from the API. Returns undefined if it has been bound, deleted or replaced. */
export async function readPendingPod(client: Client, { metadata }: Pod): Promise<Pod | undefined> {
  try {
    const livePod = await client.for<Pod>(podKind).get(metadata.namespace, metadata.name);
    return isStillPending(livePod, metadata.uid) ? livePod : undefined;
  } catch (error) {
    if (isNotFound(error)) return undefined;
    throw error;
  }
}

/**
 * Patches the status of a pod only while the pod is pending. The cache may show a pod as pending that has
 * been bound or replaced, so the patch applies only to the version from which `statusOf` computed it.
 *
 * Without the pod's `trace`, the apiserver may start a new trace, which the pod's binding would then join.
 */
export async function patchPendingStatus(
  client: Client,
  cachedPod: Pod,
  trace: Traceparent | undefined,
  statusOf: (pod: Pod) => object,
): Promise<void> {
  let pod: Pod | undefined = cachedPod;
  for (let conflicts = 0; pod !== undefined; conflicts += 1) {
    const { namespace, name, uid, resourceVersion } = pod.metadata;
    const patch = { metadata: { uid, resourceVersion }, status: statusOf(pod) };
    try {
      await client
        .for<Pod>(podKind)
        .patch({ namespace, name, subresource: 'status' }, 'strategic', patch, { trace });
      return;
    } catch (error) {
      if (isNotFound(error)) return;
      if (!isConflict(error) || conflicts === conflictsMax) throw error;
    }
    pod = await readPendingPod(client, pod);
  }
}
