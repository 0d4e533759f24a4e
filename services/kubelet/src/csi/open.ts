import { diskDriver } from '@kubelab/api/machine-disks';
import { nodeCalls } from '@kubelab/wire/csi';
import { createDispatcher, serveGrpc } from '@kubelab/wire/grpc';
import type { CsiVolumes } from '../pod/volumes/csi-contract.js';
import { createDiskPlugin } from './disk-plugin.adapter.js';
import { csiPaths } from './paths.js';
import { pluginSockets } from './sockets.adapter.js';
import { VolumeManager, type VolumeManagerOptions } from './volume-manager.js';

export interface CsiOptions extends Omit<VolumeManagerOptions, 'sockets' | 'startDriver'> {
  /**
   * The folder of the cloud provider's disks. If undefined, the node does not run the built-in disk plugin.
   */
  readonly diskDirectory?: string | undefined;
}

export interface RunningVolumeManager {
  readonly volumes: CsiVolumes;
  /** Scans `plugins_registry` again. Call it when that folder changes. */
  rescan(): void;
  close(): Promise<void>;
}

/**
 * Starts the CSI volume manager. The built-in disk plugin starts in this process on first use, and registers
 * through a socket like an external CSI plugin.
 */
export async function openVolumes(options: CsiOptions): Promise<RunningVolumeManager> {
  const { world, dataDirectory, diskDirectory, nodeName } = options;
  const { registry } = csiPaths(dataDirectory);
  const socketPath = `${registry}/disk.sock`;
  let server: ReturnType<typeof serveGrpc> | undefined;
  const startDriver = async (name: string) => {
    if (name !== diskDriver || diskDirectory === undefined) return false;
    const plugin = createDiskPlugin({ world, dataDirectory, diskDirectory, nodeName });
    server ??= serveGrpc(socketPath, createDispatcher(nodeCalls, plugin)).catch((error: unknown) => {
      server = undefined;
      throw error;
    });
    await server;
    return true;
  };
  // Remove the socket that a killed kubelet may have left behind.
  await world.disk.remove(socketPath);
  const volumes = new VolumeManager({ ...options, sockets: pluginSockets(registry), startDriver });
  await volumes.start();
  return {
    volumes,
    rescan: () => volumes.rescan(),
    close: async () => {
      volumes.stop();
      await (await server)?.close();
    },
  };
}
