import { on } from 'node:events';
import { type BackupWarning, type VolumeFolders, volumeFolders } from '@kubelab/kubelet/backup';
import { ImageStore } from '@kubelab/registry';
import { type ClusterOptions, imageStorePath, placementOf } from '@kubelab/supervisor/cluster';
import { findIdMappings, spawnInNamespaces } from '@kubelab/supervisor/rootless';
import { UsageError } from '@kubelab/terminal';
import type { World } from '@kubelab/world';
import { messageOf, propertiesOf } from '@kubelab/world/helpers';
import type { CommandHost } from '../../host/command-host.js';

/*
 * Reads and restores volume data without a kubelet. In a rootless cluster, the files belong to UIDs of the
 * cluster's user namespace, so each step runs in a child process in such a namespace. For each chunk, the
 * receiving side sends a `next` message. The child finishes with a `result` or `error` message.
 */

export function localVolumes(world: World, dataDirectory: string): VolumeFolders {
  return volumeFolders({
    volumes: `${dataDirectory}/volumes`,
    disks: `${dataDirectory}/volumes/disks`,
    nodeDirectoryOf: (node) => `${dataDirectory}/${node}`,
    images: new ImageStore(world, imageStorePath(dataDirectory)),
  });
}

/** Returns the volumes in the data directory of a cluster of processes, with the owners that its pods see. */
export function folderVolumes(host: CommandHost, cluster: ClusterOptions): VolumeFolders {
  return placementOf(host, cluster) === 'user-namespace'
    ? volumesInUserNamespace(host, cluster.dataDirectory)
    : localVolumes(host.world, cluster.dataDirectory);
}

function volumesInUserNamespace(host: CommandHost, dataDirectory: string): VolumeFolders {
  const spawnStep = async (...args: readonly string[]) =>
    spawnInNamespaces({
      idMappings: await findIdMappings(),
      command: [host.node, host.cliEntry, '--data', dataDirectory, 'restore-volumes', '--', ...args],
      env: host.childEnv,
      workingDirectory: host.root,
    });
  async function* read(volume: string, recordedPath?: string): AsyncGenerator<Uint8Array | BackupWarning> {
    const child = await spawnStep('read', volume, ...(recordedPath === undefined ? [] : [recordedPath]));
    const messages = on(child, 'message');
    child.once('disconnect', () =>
      child.emit('message', { error: `the process that reads ${volume} exited` }),
    );
    try {
      for await (const [message] of messages) {
        const { piece, text, isGap, result, error } = propertiesOf(message);
        if (error !== undefined) throw new UsageError(String(error));
        if (result !== undefined) return;
        yield typeof piece === 'string'
          ? Buffer.from(piece, 'base64')
          : { text: String(text), isGap: isGap === true };
        child.send({ next: true });
      }
    } finally {
      child.kill('SIGKILL');
    }
  }
  const runStep = async (step: string, volume: string, entries?: AsyncIterable<Uint8Array>) => {
    const child = await spawnStep(step, volume);
    const chunks = entries?.[Symbol.asyncIterator]();
    return new Promise<number>((resolve, reject) => {
      const sendNext = async () => {
        const { value } = (await chunks?.next()) ?? {};
        child.send({ piece: value && Buffer.from(value).toString('base64') });
      };
      child.on('message', (message) => {
        const { next, result, error } = propertiesOf(message);
        if (next === true) sendNext().catch(reject);
        else if (error === undefined) resolve(Number(result));
        else reject(new UsageError(String(error)));
      });
      child.on('error', reject);
      child.once('disconnect', () => reject(new UsageError(`the process that unpacks ${volume} exited`)));
    }).finally(() => child.kill('SIGKILL'));
  };
  return {
    read,
    stage: (volume, entries) => runStep('stage', volume, entries),
    unstage: async (volume) => void (await runStep('unstage', volume)),
    install: async (volume) => void (await runStep('install', volume)),
    provide: async (volume) => void (await runStep('provide', volume)),
  };
}

/**
 * Runs one step in the child process in the user namespace. A step is a method of VolumeFolders.
 */
export async function runStepInUserNamespace(
  folders: VolumeFolders,
  {
    step,
    volume,
    recordedPath,
  }: { readonly step: string; readonly volume: string; readonly recordedPath: string | undefined },
): Promise<void> {
  if (process.send === undefined) throw new UsageError("'kubelab restore' starts this command", 2);
  const send = (message: object) =>
    new Promise((onSent) => process.send?.(message, undefined, undefined, onSent));
  const exchange = async (message: object) => {
    const response = new Promise((resolve) => process.once('message', resolve));
    await send(message);
    return propertiesOf(await response);
  };
  async function* receiveEntries() {
    for (;;) {
      const { piece } = await exchange({ next: true });
      if (typeof piece !== 'string') return;
      yield Buffer.from(piece, 'base64');
    }
  }
  const runStep = async () => {
    if (step === 'stage') return folders.stage(volume, receiveEntries());
    if (step !== 'read') return folders[step === 'install' || step === 'provide' ? step : 'unstage'](volume);
    for await (const part of folders.read(volume, recordedPath))
      await exchange(part instanceof Uint8Array ? { piece: Buffer.from(part).toString('base64') } : part);
  };
  await runStep().then(
    (result) => send({ result: result ?? 0 }),
    (error: unknown) => send({ error: messageOf(error) }),
  );
}
