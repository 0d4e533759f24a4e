import { createHash } from 'node:crypto';
import { etcdServices } from '@kubelab/store/etcd';
import type { EtcdServer } from '../etcd-server.js';
import { type GrpcHandler, type MessageOutput, serverStream, unary } from './grpc-handlers.js';

const { maintenanceMethods: methods, snapshotMethod } = etcdServices;

/** The handlers of etcd's gRPC Maintenance service. */
export function maintenanceHandlers(server: EtcdServer): readonly GrpcHandler[] {
  return [
    unary(methods.alarm, (request, caller) => server.alarm(request, caller)),
    unary(methods.status, async (_request, caller) => {
      const { dbBytes, dbBytesInUse, ...status } = await server.status(caller);
      return { ...status, dbSize: dbBytes, dbSizeInUse: dbBytesInUse };
    }),
    unary(methods.defragment, async (_request, caller) => ({ header: await server.defragment(caller) })),
    unary(methods.hash, (_request, caller) => server.hash(caller)),
    unary(methods.hashKv, ({ revision }, caller) => server.hashKv(revision, caller)),
    unary(methods.moveLeader, async ({ targetId }, caller) => ({
      header: await server.moveLeader(targetId, caller),
    })),
    serverStream(snapshotMethod, async (_request, output, caller) => {
      const { header, bytes, chunks } = await server.snapshot(caller);
      await sendSnapshot({ header, bytes, chunks, output, signal: caller.signal });
    }),
  ];
}

/** Size of the data in one message. etcd's clients refuse messages of more than 4 MiB. */
const blobBytesMax = 1 << 20;

type SnapshotOutput = MessageOutput<{
  readonly header?: Awaited<ReturnType<EtcdServer['snapshot']>>['header'];
  readonly remainingBytes?: number;
  readonly blob?: Uint8Array;
}>;

export async function sendSnapshot(
  options: Awaited<ReturnType<EtcdServer['snapshot']>> & {
    readonly output: SnapshotOutput;
    readonly signal: AbortSignal;
  },
): Promise<void> {
  const { header, bytes, chunks, output, signal } = options;
  const hash = createHash('sha256');
  let sentBytes = 0;
  const sendBlob = async (blob: Uint8Array) => {
    hash.update(blob);
    sentBytes += blob.byteLength;
    output.send({ header, remainingBytes: Math.max(0, bytes - sentBytes), blob });
    await output.drained();
    signal.throwIfAborted();
  };
  for await (const chunk of chunks)
    for (let offset = 0; offset < chunk.byteLength; offset += blobBytesMax)
      await sendBlob(chunk.subarray(offset, offset + blobBytesMax));
  // The hash follows the database. etcdctl recognizes it by the length of the file: pages are a multiple of
  // 512 bytes, and the hash adds 32.
  output.send({ header, blob: hash.digest() });
}
