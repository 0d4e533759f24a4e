import type { Session } from 'node:inspector/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

type GcFunction = (options?: { readonly type: 'minor' }) => void;

let gc: GcFunction | undefined;
let inspectorSession: Session | undefined;

/** Collects the young generation (minor) or the whole heap (major). */
export function collectGarbage(type: 'minor' | 'major'): void {
  gc ??= exposeGc();
  if (type === 'minor') gc({ type });
  else gc();
}

/**
 * The bytes processed between two garbage collections. With a much smaller value, a buffer that is still in
 * use would survive two collections and be promoted to the old generation.
 */
const garbageBytesMax = 4 * 1024 * 1024;
let garbageBytes = 0;

/**
 * Counts the bytes that streams have processed, and triggers a minor garbage collection every
 * `garbageBytesMax` bytes. Streaming allocates large buffers but few objects, so V8 would otherwise free the
 * buffers with much slower full collections.
 */
export function recordProcessedBytes(bytes: number): void {
  garbageBytes += bytes;
  if (garbageBytes < garbageBytesMax) return;
  garbageBytes = 0;
  collectGarbage('minor');
}

/**
 * Triggers V8's low-memory collection: V8 collects all garbage, compacts the heap, and returns the young
 * generation and all free pages to the system. Only the inspector offers that. Its session is within this
 * process, and opens no port.
 */
export function shrinkHeap(): Promise<void> {
  if (inspectorSession === undefined) {
    inspectorSession = new (process.getBuiltinModule('node:inspector/promises').Session)();
    inspectorSession.connect();
  }
  return inspectorSession.post('HeapProfiler.collectGarbage');
}

/** Obtains V8's gc(), because Node.js has no other way to request a collection. */
function exposeGc(): GcFunction {
  return withV8Flag('expose-gc', () => runInNewContext('gc'));
}

/**
 * Sets a V8 flag temporarily. If it stayed set, V8 would reject the code cache, which was built without it
 * (scripts/build/load-program.cjs).
 */
function withV8Flag<T>(name: string, work: () => T): T {
  setFlagsFromString(`--${name}`);
  try {
    return work();
  } finally {
    setFlagsFromString(`--no-${name}`);
  }
}
