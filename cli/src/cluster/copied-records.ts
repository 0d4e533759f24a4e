import { DiskError, type World } from '@kubelab/world';
import { findRunningOriginal } from './identity.js';

/** A node's records of its network, cgroups and external runtime, and the state of OCI runtimes. */
const resourceRecords = ['namespace.json', 'remote.json', 'runtime-state'];
/** Folders with the data of pods, which have no records. */
const dataFolders = [
  'volumes',
  'host-paths',
  'rootfs',
  'layers',
  'stage',
  'log',
  'shm',
  'tools',
  'termination-log',
  'mount',
  'globalmount',
];
const recordBytesMax = 1 << 20;
const noBootId = '00000000-0000-0000-0000-000000000000';

/**
 * Makes a copy of a running cluster's directory look as it would after a reboot. Otherwise its kubelets would
 * adopt or kill the original's containers, and remove the original's network. Call this with the directory's
 * lock, before anything reads the nodes' folders. Changes nothing in any other directory.
 */
export async function disownCopiedRecords(world: World, dataDirectory: string): Promise<void> {
  const { disk } = world;
  if (
    !(await disk.exists(`${dataDirectory}/pki`)) ||
    (await findRunningOriginal(world, dataDirectory)) === undefined
  )
    return;
  const bootId = new TextDecoder().decode(await disk.readFile('/proc/sys/kernel/random/boot_id')).trim();
  for (const name of await disk.list(dataDirectory))
    if (/^node-\d+$/.test(name)) await disown(world, `${dataDirectory}/${name}`, bootId);
  // The context in the user's kubeconfig belongs to the original.
  await disk.remove(`${dataDirectory}/merged-kubeconfig.json`);
}

/** Every record of a process contains the boot ID, and is ignored if that is not the current one. */
async function disown(world: World, folder: string, bootId: string): Promise<void> {
  const { disk } = world;
  for (const name of await disk.list(folder)) {
    const path = `${folder}/${name}`;
    // Containers may have any name.
    if (dataFolders.includes(name) && !folder.endsWith('/containers')) continue;
    try {
      const sizeBytes = await disk.fileSize(path);
      if (resourceRecords.includes(name)) await disk.remove(path);
      else if (sizeBytes === undefined) await disown(world, path, bootId);
      else if (sizeBytes <= recordBytesMax) {
        const text = new TextDecoder().decode(await disk.readFile(path));
        if (text.includes(bootId)) await disk.writeFileAtomic(path, text.replaceAll(bootId, noBootId));
      }
    } catch (error) {
      // Pipes, sockets, broken links and the files of containers' users are no records.
      if (!(error instanceof DiskError && ['notDirectory', 'notFound', 'permission'].includes(error.code)))
        throw error;
    }
  }
}
