import { ImageStore } from '@kubelab/registry';
import { type Message, noBytes, WireError, type WireService } from '@kubelab/wire';
import type { World } from '@kubelab/world';
import { createSerialQueue, propertiesOf } from '@kubelab/world/helpers';
import { type VolumeFolders, volumeMethods } from './contract.js';

/**
 * Only this group has access. Other privileged clients, such as history-0 and the dashboard, must not read
 * PVC data.
 */
const adminGroup = 'system:masters';

interface NodeFolders {
  readonly dataDirectory: string;
  readonly localVolumeDirectory?: string | undefined;
  readonly diskDirectory?: string | undefined;
  readonly imageStore?: string | undefined;
  /** See NodeMounts. */
  readonly keptVolumes?: readonly string[] | undefined;
}

/**
 * The kubelet's RPC service for backing up and restoring volumes. The CLI uses it because the volumes' files
 * may be invisible or unreadable to the CLI's process.
 */
export function volumeBackupService(world: World, node: NodeFolders): WireService {
  const roots = {
    volumes: node.localVolumeDirectory,
    disks: node.diskDirectory,
    nodeDirectoryOf: () => node.dataDirectory,
    images: new ImageStore(world, node.imageStore ?? `${node.dataDirectory}/images`),
  };
  const withVolume = async <T>(
    head: unknown,
    work: (folders: VolumeFolders, volume: string) => Promise<T>,
  ) => {
    const { volumeFolders } = await import('./folders.adapter.js');
    try {
      return await work(volumeFolders(roots), stringField(head, 'volume') ?? '');
    } catch (error) {
      if (error instanceof WireError || !(error instanceof Error)) throw error;
      throw new WireError('failedPrecondition', error.message, { cause: error });
    }
  };
  // Restore steps run one at a time, because a step of an interrupted restore may still be running when the
  // next restore begins.
  const enqueue = createSerialQueue();
  const withVolumeLocked: typeof withVolume = (head, work) => enqueue(() => withVolume(head, work));
  const createStepHandler =
    (step: 'unstage' | 'install' | 'provide') =>
    async ({ head }: Message): Promise<Message> => {
      await withVolumeLocked(head, (folders, volume) => folders[step](volume));
      return { head: {}, payload: noBytes };
    };
  return {
    authorize: ({ organizations, commonName }, method) => {
      if (organizations.includes(adminGroup)) return;
      throw new WireError(
        'permissionDenied',
        `${method} is forbidden for ${commonName}: it requires the group ${adminGroup}`,
      );
    },
    unary: {
      [volumeMethods.unstage]: createStepHandler('unstage'),
      [volumeMethods.install]: createStepHandler('install'),
      [volumeMethods.provide]: createStepHandler('provide'),
    },
    stream: {
      [volumeMethods.read]: (stream, { head }) =>
        withVolume(head, async (folders, volume) => {
          for (const path of volume.startsWith('host-paths/') ? (node.keptVolumes ?? []) : []) {
            const text = `${path} is a volume that you added to the node's container, so it is not saved`;
            stream.send({ head: { isGap: false, text }, payload: noBytes });
          }
          for await (const part of folders.read(volume, stringField(head, 'recordedPath'))) {
            await stream.waitUntilWritable();
            const message =
              part instanceof Uint8Array ? { head: null, payload: part } : { head: part, payload: noBytes };
            if (!stream.send(message)) return;
          }
        }),
      [volumeMethods.stage]: async (stream, { head }) => {
        // `notOwned` is the number of restored files whose owner could not be set.
        const notOwned = await withVolumeLocked(head, (folders, volume) =>
          folders.stage(volume, payloadsOf(stream)),
        );
        stream.send({ head: { notOwned }, payload: noBytes });
      },
    },
  };
}

function stringField(head: unknown, field: string): string | undefined {
  const value = propertiesOf(head)[field];
  return typeof value === 'string' ? value : undefined;
}

/**
 * Iterates over the payloads. Leaves the stream open if iteration stops early, so that the error can still be
 * sent to the client.
 */
function payloadsOf(stream: AsyncIterable<Message>): AsyncIterable<Uint8Array> {
  const messages = stream[Symbol.asyncIterator]();
  const next = async (): Promise<IteratorResult<Uint8Array>> => {
    const result = await messages.next();
    return result.done === true ? result : { value: result.value.payload };
  };
  return { [Symbol.asyncIterator]: () => ({ next }) };
}
