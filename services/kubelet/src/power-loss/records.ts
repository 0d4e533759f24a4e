// The record of a node's mounted volumes, from which the next kubelet adopts or stops their file servers.

import type { World } from '@kubelab/world';
import { listFolder, readRecord, writeRecord } from '../runtime/process/files.js';
import { removeServerFolder, stopServer, type VolumeServer } from './server-process.adapter.js';

export interface MountedVolume {
  /** The name of the PersistentVolume. */
  readonly name: string;
  /** `directory` identifies the server whose mount the pod was given. */
  readonly pods: readonly {
    readonly key: string;
    readonly uid: string;
    readonly directory?: string | undefined;
  }[];
  readonly server?: VolumeServer;
  /** Why there is no server. This stays so while pods use the volume, because they would bypass a server. */
  readonly reason?: string;
}

export const powerLossFolder = (dataDirectory: string): string => `${dataDirectory}/power-loss`;
const recordPathOf = (dataDirectory: string): string => `${dataDirectory}/mounted-volumes.json`;

export async function readMountedVolumes(world: World, dataDirectory: string): Promise<MountedVolume[]> {
  return (await readRecord<{ volumes: MountedVolume[] }>(world, recordPathOf(dataDirectory)))?.volumes ?? [];
}

export async function writeMountedVolumes(
  world: World,
  dataDirectory: string,
  volumes: readonly MountedVolume[],
): Promise<void> {
  await writeRecord(world, recordPathOf(dataDirectory), { volumes });
}

/** Unmounts all tracked volumes after the node's pods were killed. Loses no write. Idempotent. */
export async function stopVolumeServers(world: World, dataDirectory: string): Promise<void> {
  const volumes = await readMountedVolumes(world, dataDirectory);
  await Promise.all(volumes.map(({ server }) => server && stopServer(world, server)));
  // A killed kubelet may have started a server without recording it.
  const folder = powerLossFolder(dataDirectory);
  for (const name of await listFolder(world, folder)) await removeServerFolder(world, `${folder}/${name}`);
  await world.disk.remove(recordPathOf(dataDirectory));
}
