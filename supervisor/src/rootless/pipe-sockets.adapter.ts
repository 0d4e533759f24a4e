import type { Socket } from 'node:net';
import { resetSocket } from '@kubelab/world';
import { recordProcessedBytes } from '@kubelab/world/garbage-collector';

/**
 * Copies data in both directions with backpressure. EOF in one direction is forwarded, and the other
 * direction stays open. An error on one side resets the other. Both sockets must be open and allow half-open
 * connections.
 */
export function pipeSockets(client: Socket, server: Socket): void {
  const directions = [
    [client, server],
    [server, client],
  ] as const;
  for (const [source, destination] of directions) {
    source.setNoDelay(true);
    source.on('error', () => resetSocket(destination));
    source.on('close', () => {
      if (!source.readableEnded) destination.destroy();
    });
    source.pipe(destination);
    source.on('data', (chunk: Buffer) => recordProcessedBytes(chunk.length));
  }
}
