import { compareQuantities, type PersistentVolumeClaim, quantityValue } from '@kubelab/api';
import type { Client, EventRecorder } from '@kubelab/client';
import { nodeCapability } from '@kubelab/wire/csi';
import { GrpcError, grpcErrorText } from '@kubelab/wire/grpc';
import { ConfigError } from '../pod/sources/env.js';
import type { CsiRequest } from '../pod/volumes/csi-contract.js';
import { claimKind } from '../pod/volumes/volumes.js';
import type { Driver } from './drivers.js';
import { capabilityOf, fetchSecretData } from './requests.js';

interface ExpandDependencies {
  readonly client: Client;
  readonly events: Pick<EventRecorder, 'record'>;
  readonly nodeName: string;
}

/**
 * Expands the file system if the driver's controller has made the volume larger than its PVC reports. A
 * failure is reported as an Event, and the pod keeps running with the old size.
 */
export async function expandIfNeeded(
  { client, events, nodeName }: ExpandDependencies,
  request: CsiRequest,
  driver: Driver,
  paths: { readonly volumePath: string; readonly stagingTargetPath: string | undefined },
): Promise<void> {
  // `binding` holds the PVC and its PersistentVolume. An inline volume has none.
  if (request.binding === undefined || !driver.capabilities.includes(nodeCapability.expandVolume)) return;
  const { claim, volume } = request.binding;
  const { csi, capacity: { storage = '0' } = {} } = volume.spec ?? {};
  if (compareQuantities(storage, claim.status?.capacity?.storage ?? storage) <= 0) return;
  const recordEvent = (type: 'Normal' | 'Warning', reason: string, message: string) => {
    for (const object of [request.pod, claim]) events.record(object, { type, reason, message });
  };
  try {
    await driver.client.nodeExpandVolume({
      ...paths,
      volumeId: csi?.volumeHandle,
      capacityRange: { requiredBytes: Math.ceil(quantityValue(storage)) },
      volumeCapability: capabilityOf(request, driver),
      secrets: await fetchSecretData(client, csi?.nodeExpandSecretRef),
    });
  } catch (error) {
    if (!(error instanceof GrpcError || error instanceof ConfigError)) throw error;
    const cause = error instanceof GrpcError ? grpcErrorText(error) : error.message;
    const message = `MountVolume.NodeExpandVolume failed for volume "${volume.metadata.name}" : ${cause}`;
    return recordEvent('Warning', 'VolumeResizeFailed', message);
  }
  // Remove all resize conditions, such as Resizing and FileSystemResizePending.
  const conditions = claim.status?.conditions?.filter(({ type }) => !type.includes('Resiz')) ?? [];
  const status = { capacity: { storage }, conditions, allocatedResourceStatuses: null };
  const { namespace, name, resourceVersion } = claim.metadata;
  await client
    .for<PersistentVolumeClaim>(claimKind)
    .patch({ namespace, name, subresource: 'status' }, 'merge', { metadata: { resourceVersion }, status });
  const message = `MountVolume.NodeExpandVolume succeeded for volume "${volume.metadata.name}" ${nodeName}`;
  recordEvent('Normal', 'FileSystemResizeSuccessful', message);
}
