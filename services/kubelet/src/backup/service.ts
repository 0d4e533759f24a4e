import { type Message, noBytes, WireError, type WireService } from '@kubelab/wire';
import { type VolumeFolders, volumeMethods } from './contract.js';
import type { VolumeRoots } from './folders.adapter.js';

/**
 * Only this group has access. Other operators, such as history-0 and the page, must not read the data of
 * claims.
 */
const administrators = 'system:masters';

/** Serves and accepts the data of volumes, whose files the command line cannot see or may not read. */
export function volumeBackupService(roots: VolumeRoots): WireService {
  const carryOut = async <T>(head: unknown, work: (folders: VolumeFolders, volume: string) => Promise<T>) => {
    const { volumeFolders } = await import('./folders.adapter.js');
    try {
      return await work(volumeFolders(roots), String(Object(head).volume));
    } catch (error) {
      if (error instanceof WireError || !(error instanceof Error)) throw error;
      throw new WireError('failedPrecondition', error.message, { cause: error });
    }
  };
  const unary =
    (step: 'unstage' | 'install' | 'provide') =>
    async ({ head }: Message): Promise<Message> => {
      await carryOut(head, (folders, volume) => folders[step](volume));
      return { head: {}, payload: noBytes };
    };
  return {
    authorize: ({ organizations, commonName }, method) => {
      if (organizations.includes(administrators)) return;
      throw new WireError('permissionDenied', `${method} is for ${administrators}; this is ${commonName}`);
    },
    unary: {
      [volumeMethods.unstage]: unary('unstage'),
      [volumeMethods.install]: unary('install'),
      [volumeMethods.provide]: unary('provide'),
    },
    stream: {
      [volumeMethods.read]: (stream, { head }) =>
        carryOut(head, async (folders, volume) => {
          for await (const payload of folders.read(volume)) {
            await stream.writable();
            if (!stream.send({ head: null, payload })) return;
          }
        }),
      [volumeMethods.stage]: async (stream, { head }) => {
        const notOwned = await carryOut(head, (folders, volume) => folders.stage(volume, payloadsOf(stream)));
        stream.send({ head: { notOwned }, payload: noBytes });
      },
    },
  };
}

/** Does not close the stream when the reader stops, so that the caller still gets the reason. */
function payloadsOf(stream: AsyncIterable<Message>): AsyncIterable<Uint8Array> {
  const messages = stream[Symbol.asyncIterator]();
  const next = async (): Promise<IteratorResult<Uint8Array>> => {
    const result = await messages.next();
    return result.done === true ? result : { value: result.value.payload };
  };
  return { [Symbol.asyncIterator]: () => ({ next }) };
}
