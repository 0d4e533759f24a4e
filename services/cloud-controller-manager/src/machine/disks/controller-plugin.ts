import { createHash } from 'node:crypto';
import { diskDriver, isValidFolderName } from '@kubelab/api/machine-disks';
import {
  type CapacityRange,
  type ControllerPlugin,
  controllerCapability,
  createIdentityService,
  type VolumeCapability,
} from '@kubelab/wire/csi';
import { GrpcError, grpcCode, requireFields } from '@kubelab/wire/grpc';
import type { DiskFolder, DiskRecord } from './folder.adapter.js';

const defaultSizeBytes = 2 ** 30;
const { invalidArgument, notFound, failedPrecondition, outOfRange } = grpcCode;

/** The store of disks, which tests replace. */
export type DiskStore = Pick<DiskFolder, keyof DiskFolder>;

/**
 * Implements the CSI Identity and Controller services of the built-in disk driver, whose volumes are
 * directories. The CSI node ID is the Node's name.
 */
export function createDiskController(disks: DiskStore, hasNode: (name: string) => boolean): ControllerPlugin {
  return {
    ...createIdentityService(diskDriver),
    controllerGetCapabilities: () => ({
      capabilities: Object.values(controllerCapability).map((type) => ({ rpc: { type } })),
    }),
    createVolume: (request) => createVolume(disks, request),
    deleteVolume: async ({ volumeId }) => {
      requireFields({ volumeId });
      if (!isValidFolderName(volumeId)) return {};
      await assertDetached(disks, volumeId, 'deleted');
      await disks.remove(volumeId);
      return {};
    },
    controllerPublishVolume: async ({ volumeId, nodeId, volumeCapability }) => {
      requireFields({ volumeId, nodeId, volumeCapability });
      await requireDisk(disks, volumeId);
      if (!isValidFolderName(nodeId) || !hasNode(nodeId))
        throw new GrpcError(notFound, `there is no node ${nodeId}`);
      const rejectionReason = explainUnsupported(volumeCapability === undefined ? [] : [volumeCapability]);
      if (rejectionReason !== undefined) throw new GrpcError(invalidArgument, rejectionReason);
      if (await disks.attach(volumeId, nodeId)) return {};
      throw new GrpcError(
        failedPrecondition,
        `disk ${volumeId} is attached to ${await disks.attachedNodeOf(volumeId)}`,
      );
    },
    controllerUnpublishVolume: async ({ volumeId, nodeId }) => {
      requireFields({ volumeId });
      const attachedNode = isValidFolderName(volumeId) ? await disks.attachedNodeOf(volumeId) : undefined;
      if (attachedNode === undefined || (nodeId !== '' && nodeId !== attachedNode)) return {};
      if (await disks.detach(volumeId, attachedNode)) return {};
      const message = `a pod on ${attachedNode} still uses the disk and cannot be stopped; if the node is frozen, resume or kill it`;
      throw new GrpcError(grpcCode.unavailable, message);
    },
    validateVolumeCapabilities: async ({ volumeId, volumeCapabilities }) => {
      requireFields({ volumeId, volumeCapabilities });
      await requireDisk(disks, volumeId);
      const message = explainUnsupported(volumeCapabilities);
      return message === undefined ? { confirmed: { volumeCapabilities } } : { message };
    },
    listVolumes: (request) => listVolumes(disks, request),
    controllerExpandVolume: async ({ volumeId, capacityRange }) => {
      requireFields({ volumeId, capacityRange });
      const record = await requireDisk(disks, volumeId);
      const capacityBytes = Math.max(record.capacityBytes, chooseSize(capacityRange));
      await disks.saveRecord(volumeId, { ...record, capacityBytes });
      return { capacityBytes };
    },
  };
}

type RequestOf<Name extends keyof ControllerPlugin> = Parameters<NonNullable<ControllerPlugin[Name]>>[0];

async function createVolume(disks: DiskStore, request: RequestOf<'createVolume'>) {
  const { name, volumeCapabilities, capacityRange, volumeContentSource: contentSource } = request;
  requireFields({ name, volumeCapabilities });
  const rejectionReason = explainInvalidParameters(request) ?? explainUnsupported(volumeCapabilities);
  if (rejectionReason !== undefined) throw new GrpcError(invalidArgument, rejectionReason);
  if (contentSource?.snapshot !== undefined)
    throw new GrpcError(invalidArgument, 'snapshots are not supported');
  const volumeId = isValidFolderName(name) ? name : createHash('sha256').update(name).digest('hex');
  const source = contentSource?.volume?.volumeId;
  const capacityBytes = chooseSize(capacityRange);
  const volumeContext = request.parameters;
  const existingDisk = await disks.find(volumeId);
  if (existingDisk !== undefined) {
    const { requiredBytes = 0, limitBytes = 0 } = capacityRange ?? {};
    const isSizeInRange =
      existingDisk.capacityBytes >= requiredBytes &&
      (limitBytes === 0 || existingDisk.capacityBytes <= limitBytes);
    if (existingDisk.capacityBytes > 0 && (!isSizeInRange || existingDisk.source !== source))
      throw new GrpcError(grpcCode.alreadyExists, `disk ${volumeId} exists with another size or source`);
    return { volume: { volumeId, capacityBytes: existingDisk.capacityBytes, contentSource, volumeContext } };
  }
  if (source !== undefined) {
    if ((await requireDisk(disks, source)).capacityBytes > capacityBytes)
      throw new GrpcError(outOfRange, `a clone must be at least as large as its source, disk ${source}`);
    // The source must be detached. Files are copied one by one, so a concurrent writer would make the clone
    // inconsistent.
    await assertDetached(disks, source, 'cloned');
  }
  await disks.create(volumeId, { capacityBytes, source }, { likeCloud: volumeContext.likeCloud === 'true' });
  return { volume: { volumeId, capacityBytes, contentSource, volumeContext } };
}

function explainInvalidParameters({
  parameters,
  mutableParameters,
}: RequestOf<'createVolume'>): string | undefined {
  for (const [name, value] of Object.entries({ ...parameters, ...mutableParameters })) {
    if (!['powerLoss', 'likeCloud'].includes(name) || name in mutableParameters)
      return `parameter "${name}" is not supported`;
    if (value !== 'true' && value !== 'false') return `parameter "${name}" must be "true" or "false"`;
  }
  return undefined;
}

/** The pagination token has the form `after:ID`, so it stays valid when that disk is deleted. */
async function listVolumes(disks: DiskStore, { maxEntries, startingToken }: RequestOf<'listVolumes'>) {
  if (startingToken !== '' && !startingToken.startsWith('after:'))
    throw new GrpcError(grpcCode.aborted, 'the starting token is not valid');
  const remainingIds = (await disks.list()).filter((id) => `after:${id}` > startingToken);
  const pageIds = maxEntries > 0 ? remainingIds.slice(0, maxEntries) : remainingIds;
  const entries = [];
  for (const volumeId of pageIds) {
    const attachedNode = await disks.attachedNodeOf(volumeId);
    const volume = { volumeId, capacityBytes: (await disks.find(volumeId))?.capacityBytes };
    entries.push({ volume, status: { publishedNodeIds: attachedNode === undefined ? [] : [attachedNode] } });
  }
  return { entries, nextToken: pageIds.length < remainingIds.length ? `after:${pageIds.at(-1)}` : '' };
}

async function requireDisk(disks: DiskStore, id: string): Promise<DiskRecord> {
  const record = await disks.find(id);
  if (record === undefined)
    throw new GrpcError(
      notFound,
      `there is no disk ${id}; if its folder was deleted, restore a backup, or delete the PVC to get an empty disk`,
    );
  return record;
}

async function assertDetached(disks: DiskStore, id: string, action: string): Promise<void> {
  const attachedNode = await disks.attachedNodeOf(id);
  if (attachedNode !== undefined)
    throw new GrpcError(
      failedPrecondition,
      `disk ${id} is attached to ${attachedNode}; it is ${action} when no pod uses it`,
    );
}

function chooseSize(range: CapacityRange | undefined): number {
  const { requiredBytes = 0, limitBytes = 0 } = range ?? {};
  if (requiredBytes < 0 || limitBytes < 0 || (limitBytes > 0 && limitBytes < requiredBytes))
    throw new GrpcError(outOfRange, 'no size is within the capacity range');
  return requiredBytes || limitBytes || defaultSizeBytes;
}

function explainUnsupported(capabilities: readonly VolumeCapability[]): string | undefined {
  for (const { mount, accessMode } of capabilities) {
    if (mount === undefined) return 'volumeMode Block is not supported: a disk is a folder';
    if (mount.mountFlags.length > 0) return 'mountOptions are not supported: a disk is a folder';
    if (accessMode?.mode.startsWith('SINGLE_NODE') !== true)
      return 'a disk is attached to one node at a time: use ReadWriteOnce or ReadWriteOncePod';
  }
  return undefined;
}
