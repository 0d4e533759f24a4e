import { controllerCalls } from '@kubelab/wire/csi';
import { createDispatcher, createGrpcClient, GrpcChannel, serveGrpc } from '@kubelab/wire/grpc';
import { type World, waitForAbort } from '@kubelab/world';
import type { Disks } from '../../provider.js';
import { createDiskController } from './controller-plugin.js';
import { DiskFolder } from './folder.adapter.js';

/** The timeout is long, because CreateVolume copies all data of a clone before it returns. */
const callTimeoutMs = 3_600_000;

export interface DiskOptions {
  readonly world: World;
  /** The folder that all nodes share. An absolute path. */
  readonly directory: string;
  /**
   * The name of this process. Each process has a separate socket, because an old and a new leader can briefly
   * run at the same time.
   */
  readonly instance: string;
}

/**
 * Starts the CSI controller service of the built-in disk driver on the socket
 * `DIRECTORY/.state/INSTANCE.sock`, and returns a client for that service.
 */
export async function connectDisks(
  { world, directory, instance }: DiskOptions,
  { hasNode, signal }: Parameters<Disks['connect']>[0],
): ReturnType<Disks['connect']> {
  // Disks are world-writable, so that a pod can run with any UID. The parent directory is therefore private.
  await world.disk.makeDirectory(directory, { private: true });
  await world.disk.makeDirectory(`${directory}/.state`);
  const socketPath = `${directory}/.state/${instance}.sock`;
  const plugin = createDiskController(new DiskFolder(world, directory), hasNode);
  const server = await serveGrpc(socketPath, createDispatcher(controllerCalls, plugin));
  const channel = new GrpcChannel(socketPath);
  void waitForAbort(signal).then(() => {
    channel.close();
    return server.close();
  });
  return createGrpcClient(controllerCalls, channel.createTransport(callTimeoutMs));
}
