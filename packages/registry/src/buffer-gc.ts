import { collectGarbage } from '@kubelab/world/garbage-collector';

/**
 * The bytes processed between two garbage collections. With a much smaller value, a buffer that is still in
 * use would survive two collections and be promoted to the old generation.
 */
const garbageBytesMax = 4 * 1024 * 1024;
let garbageBytes = 0;

/**
 * Counts the bytes that image streams have processed, and triggers a minor garbage collection every
 * `garbageBytesMax` bytes. Streaming allocates large buffers but few objects, so V8 would otherwise free the
 * buffers with much slower full collections.
 */
export function recordProcessedBytes(bytes: number): void {
  garbageBytes += bytes;
  if (garbageBytes < garbageBytesMax) return;
  garbageBytes = 0;
  collectGarbage('minor');
}
