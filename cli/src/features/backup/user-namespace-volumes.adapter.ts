import { type VolumeFolders, volumeFolders } from '@kubelab/kubelet/backup';
import { findIdMappings, spawnInNamespaces } from '@kubelab/supervisor/rootless';
import { UsageError } from '@kubelab/terminal';
import { messageOf, propertiesOf } from '@kubelab/world/helpers';
import type { CommandHost } from '../../host/command-host.js';

/*
 * Restores volume data into a stopped rootless cluster. The files must be owned by UIDs of the cluster's user
 * namespace, so each restore step runs in a child process in such a namespace. The child requests each chunk
 * of the archive with a `next` message, and finishes with a `result` or `error` message.
 */

export function localVolumes(dataDirectory: string): VolumeFolders {
  return volumeFolders({ volumes: `${dataDirectory}/volumes`, disks: `${dataDirectory}/volumes/disks` });
}

/**
 * Like localVolumes(), but runs each step in a user namespace, with the same UID mapping as the cluster's
 * pods.
 */
export function volumesInUserNamespace(
  host: CommandHost,
  dataDirectory: string,
): Omit<VolumeFolders, 'read'> {
  const runStep = async (step: string, volume: string, entries?: AsyncIterable<Uint8Array>) => {
    const child = await spawnInNamespaces({
      idMappings: await findIdMappings(),
      command: [host.node, host.cliEntry, '--data', dataDirectory, 'restore-volumes', step, volume],
      env: host.childEnv,
      workingDirectory: host.root,
    });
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
    stage: (volume, entries) => runStep('stage', volume, entries),
    unstage: async (volume) => void (await runStep('unstage', volume)),
    install: async (volume) => void (await runStep('install', volume)),
    provide: async (volume) => void (await runStep('provide', volume)),
  };
}

/**
 * Runs one step in the child process in the user namespace. `stage` unpacks a volume's data, `unstage`
 * discards it, `install` puts it in place, and `provide` creates a missing folder.
 */
export async function runStepInUserNamespace(
  dataDirectory: string,
  step: string,
  volume: string,
): Promise<void> {
  if (process.send === undefined) throw new UsageError("'kubelab restore' starts this command", 2);
  const send = (message: object) =>
    new Promise((onSent) => process.send?.(message, undefined, undefined, onSent));
  async function* receiveEntries() {
    for (;;) {
      const response = new Promise((resolve) => process.once('message', resolve));
      await send({ next: true });
      const { piece } = propertiesOf(await response);
      if (typeof piece !== 'string') return;
      yield Buffer.from(piece, 'base64');
    }
  }
  const folders = localVolumes(dataDirectory);
  const stepResult =
    step === 'stage'
      ? folders.stage(volume, receiveEntries())
      : folders[step === 'install' || step === 'provide' ? step : 'unstage'](volume);
  await stepResult.then(
    (result) => send({ result: result ?? 0 }),
    (error: unknown) => send({ error: messageOf(error) }),
  );
}
