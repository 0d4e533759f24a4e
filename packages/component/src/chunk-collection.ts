import type { MessageRecord } from '@kubelab/telemetry';

/** The size of a TLS record. Node.js allocates a buffer for each one that it receives. */
const chunkBytes = 16 * 1024;
const garbageBytesMax = 2 ** 20;

/**
 * Large messages leave many buffers but few objects, so V8 would let 32 MiB of dead buffers pile up. glibc's
 * heap grows with them, and cannot shrink again because of a few blocks in between that stay in use. The
 * returned function follows a component's messages, and calls `collect` after each `garbageBytesMax` of large
 * ones received.
 */
export function chunkCollector(
  collect: () => void,
): (message: Pick<MessageRecord, 'direction' | 'bytes'>) => void {
  let garbageBytes = 0;
  return ({ direction, bytes }) => {
    if (direction === 'receive' && bytes >= chunkBytes) garbageBytes += bytes;
    if (garbageBytes < garbageBytesMax) return;
    garbageBytes = 0;
    collect();
  };
}
