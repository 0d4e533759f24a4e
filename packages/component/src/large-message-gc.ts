import type { MessageRecord } from '@kubelab/telemetry';
import { kubeletMethods } from './kubelet-methods.js';

/** The size of a TLS record. Node.js allocates a buffer for each record that it receives. */
const tlsRecordBytes = 16 * 1024;
const garbageBytesMax = 2 ** 20;
/**
 * Both a lower and a higher limit cause full collections: a stream has up to a MiB in flight, which must not
 * survive two collections, and V8 counts dead buffers toward the heap's limit.
 */
const relayedBytesMax = 2 * 2 ** 20;
const { exec, attach, portForward } = kubeletMethods;
const relayMethods: ReadonlySet<string> = new Set([exec.name, attach.name, portForward.name]);

/**
 * Returns a message listener that triggers a garbage collection after every `garbageBytesMax` bytes of large
 * received messages. Large messages allocate many buffers but few objects, so V8 would otherwise let 32 MiB
 * of dead buffers accumulate. Those buffers would grow glibc's heap, which fragmentation then keeps from
 * shrinking.
 *
 * The messages of exec, attach and port-forward also count when they are sent, because their data has just
 * been read into buffers of its own. Their limit is `relayedBytesMax`.
 */
export function createGcTrigger(
  collectGarbage: () => void,
): (message: Pick<MessageRecord, 'direction' | 'bytes' | 'method'>) => void {
  let usedShare = 0;
  return ({ direction, bytes, method }) => {
    if (Number.isNaN(bytes) || bytes < tlsRecordBytes) return;
    if (relayMethods.has(method)) usedShare += bytes / relayedBytesMax;
    else if (direction === 'receive') usedShare += bytes / garbageBytesMax;
    if (usedShare < 1) return;
    usedShare = 0;
    collectGarbage();
  };
}
