import type { ImageFile, ImageListing, ImageManager } from '@kubelab/registry';
import { components, type KnownCluster } from '@kubelab/supervisor/cluster';
import { UsageError } from '@kubelab/terminal';
import { dialWire, noBytes, type WireClient, WireError, type WireStream } from '@kubelab/wire';
import { codeOf, listOf, propertiesOf } from '@kubelab/world/helpers';
import type { CommandHost } from '../../host/command-host.js';

const responseTimeoutMs = 10_000;
/**
 * The connection's inactivity timeout. A kubelet that unpacks an image on a busy machine can be unresponsive
 * for many seconds.
 */
const silenceMaxMs = 120_000;
const operationTimeoutMs = 3_600_000;
/** Upload chunks must be smaller than the stream's flow control window. */
const chunkBytesMax = 256 * 1024;

/**
 * Gives `kubelab image` access to the images of a Docker Compose cluster. The images are in a volume that all
 * nodes share, so the first kubelet that responds does the work (services/kubelet/src/image-service.ts).
 * Rejects with UsageError.
 */
export async function withNodeImages<T>(
  host: CommandHost,
  knownCluster: KnownCluster,
  work: (images: ImageManager) => Promise<T>,
): Promise<T> {
  const context = host.createWireContext('kubelab');
  const clients = components(knownCluster.cluster)
    .filter(({ kind }) => kind === 'kubelet')
    .map(({ name, listen }) =>
      dialWire(context, { addresses: [listen], tls: knownCluster.tls, to: name, silenceMaxMs }),
    );
  const probeClient = async (client: WireClient) => {
    await client.request('debug.status', { head: {}, payload: noBytes }, { deadlineMs: responseTimeoutMs });
    return client;
  };
  try {
    return await work(createRemoteImageManager(await Promise.any(clients.map(probeClient))));
  } catch (error) {
    if (error instanceof AggregateError)
      throw new UsageError("images are stored on the nodes, but no node is responding; see 'kubelab status'");
    throw error instanceof WireError ? new UsageError(error.message) : error;
  } finally {
    await Promise.all(clients.map((client) => client.close()));
  }
}

function createRemoteImageManager(client: WireClient): ImageManager {
  const callKubelet = async <Result>(method: string, head: object) =>
    (await client.request(method, { head, payload: noBytes }, { deadlineMs: operationTimeoutMs }))
      .head as Result;
  return {
    list: (): Promise<ImageListing> => callKubelet('images.list', {}),
    pull: async (name, credentials, options) =>
      (await callKubelet<{ names: [string] }>('images.pull', { name, credentials, ...options })).names[0],
    remove: async (names) => (await callKubelet<{ names: string[] }>('images.remove', { names })).names,
    load: async (file, name) => {
      const head = { path: file.path, isFolder: file.isFolder, name };
      const stream = client.openStream(
        'images.load',
        { head, payload: noBytes },
        { deadlineMs: operationTimeoutMs },
      );
      // The kubelet requests the image's files one at a time, and finally sends the names of the loaded
      // images.
      for await (const message of stream) {
        const { read: requestedPath, names } = propertiesOf(message.head);
        if (names !== undefined) return listOf(names).map(String);
        await sendFile(stream, file, String(requestedPath));
      }
      throw new UsageError('the node closed the connection before the image was loaded');
    },
  };
}

async function sendFile(stream: WireStream, file: ImageFile, entryPath: string): Promise<void> {
  try {
    for await (const chunk of file.read(entryPath))
      for (let offset = 0; offset < chunk.length; offset += chunkBytesMax) {
        // The kubelet may respond and close the stream before the whole file is sent.
        if (!stream.send({ head: {}, payload: chunk.subarray(offset, offset + chunkBytesMax) })) return;
        await stream.waitUntilWritable();
      }
    stream.send({ head: { end: true }, payload: noBytes });
  } catch (error) {
    if (codeOf(error) !== 'ENOENT') throw error;
    stream.send({ head: { absent: true }, payload: noBytes });
  }
}
