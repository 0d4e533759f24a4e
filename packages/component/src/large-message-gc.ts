import type { MessageRecord } from '@kubelab/telemetry';

/** The size of a TLS record. Node.js allocates a buffer for each record that it receives. */
const tlsRecordBytes = 16 * 1024;
const garbageBytesMax = 2 ** 20;

/**
 * Returns a message listener that triggers a garbage collection after every `garbageBytesMax` bytes of large
 * received messages. Large messages allocate many buffers but few objects, so V8 would otherwise let 32 MiB
 * of dead buffers accumulate. Those buffers would grow glibc's heap, which fragmentation then keeps from
 * shrinking.
 */
export function createGcTrigger(
  collectGarbage: () => void,
): (message: Pick<MessageRecord, 'direction' | 'bytes'>) => void {
  let garbageBytes = 0;
  return ({ direction, bytes }) => {
    if (direction === 'receive' && bytes >= tlsRecordBytes) garbageBytes += bytes;
    if (garbageBytes < garbageBytesMax) return;
    garbageBytes = 0;
    collectGarbage();
  };
}
