import { readlink, rm, symlink } from 'node:fs/promises';
import { diskDriver, diskPaths, isValidFolderName } from '@kubelab/api/machine-disks';
import { createIdentityService, type NodePlugin } from '@kubelab/wire/csi';
import { GrpcError, grpcCode, requireFields } from '@kubelab/wire/grpc';
import { ignoreErrorCodes, type World } from '@kubelab/world';
import { ensureGuard, releaseGuard } from './disk-guard.adapter.js';

interface DiskPluginOptions {
  readonly world: World;
  readonly nodeName: string;
  readonly dataDirectory: string;
  readonly diskDirectory: string;
}

/**
 * Returns the CSI node plugin for the disks of the cloud provider (`@kubelab/api/machine-disks`). A target
 * path is a link to the node's device, which needs no mount privileges. Runtimes make mounts read-only
 * themselves.
 */
export function createDiskPlugin({
  world,
  nodeName,
  dataDirectory,
  diskDirectory,
}: DiskPluginOptions): NodePlugin {
  return {
    ...createIdentityService(diskDriver),
    getInfo: () => ({ type: 'CSIPlugin', name: diskDriver, supportedVersions: ['1.0.0'] }),
    notifyRegistrationStatus: () => ({}),
    nodeGetInfo: () => ({ nodeId: nodeName }),
    nodeGetCapabilities: () => ({}),
    nodePublishVolume: async ({ volumeId, targetPath, volumeCapability }) => {
      requireFields({ volumeId, targetPath, volumeCapability });
      const { data, device: devicePathFor } = diskPaths(diskDirectory, volumeId);
      if (!isValidFolderName(volumeId) || !(await world.disk.exists(data)))
        throw new GrpcError(
          grpcCode.notFound,
          `there is no disk ${volumeId} in ${diskDirectory}; if its folder was deleted, restore a backup, or delete the PVC and the pod to get an empty disk`,
        );
      const device = devicePathFor(nodeName);
      const assertAttached = async () => {
        if (!(await world.disk.exists(device)))
          throw new GrpcError(grpcCode.failedPrecondition, `disk ${volumeId} is not attached to ${nodeName}`);
      };
      await assertAttached();
      // An existing link has the wrong target if the cluster's data directory was moved.
      if ((await readlink(targetPath).catch(ignoreErrorCodes('ENOENT'))) !== device) {
        await rm(targetPath, { force: true });
        await symlink(device, targetPath);
      }
      // The guard is a process that kills the pod if the disk is forcibly detached from this node.
      await ensureGuard(world, dataDirectory, targetPath);
      // Check again: the controller may have found no guard and detached the disk before this guard started.
      await assertAttached();
      return {};
    },
    nodeUnpublishVolume: async ({ volumeId, targetPath }) => {
      requireFields({ volumeId, targetPath });
      await releaseGuard(world, targetPath);
      await rm(targetPath, { force: true });
      return {};
    },
  };
}
