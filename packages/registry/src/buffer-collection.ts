import { collectGarbage } from '@kubelab/world/garbage-collector';

/** Large enough that a buffer in use does not survive two collections, which would promote it. */
const garbageBytesMax = 4 * 1024 * 1024;
let garbageBytes = 0;

/**
 * Counts the bytes of a stream that have been processed. A stream leaves large buffers but few objects, and
 * V8 responds with full garbage collections. A collection of the young generation frees them much faster.
 */
export function releaseBuffers(bytes: number): void {
  garbageBytes += bytes;
  if (garbageBytes < garbageBytesMax) return;
  garbageBytes = 0;
  collectGarbage('minor');
}
