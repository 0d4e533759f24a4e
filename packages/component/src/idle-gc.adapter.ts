import type { Telemetry } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import { collectGarbage, shrinkHeap } from '@kubelab/world/garbage-collector';
import { packRecords } from './packed-bytes.js';

const checkIntervalMs = 15_000;
/**
 * A random addition to the interval, so that components that start together do not all pause for garbage
 * collection at once.
 */
const checkJitterMs = 2_000;
/** A process that used more CPU time than this between two checks is busy; its garbage is collected later. */
const idleCpuMsMax = 0.2 * checkIntervalMs;
/** Minimum growth since the last collection, in bytes and as a factor. Less is not worth a pause. */
const growthBytesMin = 2 * 2 ** 20;
const growthFactorMin = 1.1;
/**
 * If buffer memory grows by this much, the next idle check collects garbage. Taking an etcd snapshot can
 * decompress that much data.
 */
const bufferGrowthBytesMax = 8 * 2 ** 20;
/** Checks between two collections while memory grows: about a minute. */
const checksPerGcWhileGrowing = 4;
/**
 * Checks between two collections while memory does not grow. Garbage can appear without growth, for example
 * when etcd compacts its history.
 */
const checksPerGcWhileStable = 16;
/** Only heaps up to this size are shrunk: small heaps gain the most, and large ones take too long. */
const shrinkableHeapBytesMax = 48 * 2 ** 20;

/**
 * V8 lets a heap grow to several times its live objects, and collects only when a process allocates memory. A
 * process with little work therefore keeps the garbage of minutes or hours. This function runs the garbage
 * collector while the process is idle. Before each collection, it compresses the trace spans and message
 * records that the process keeps in memory.
 */
export function collectGarbageWhenIdle(
  { timers, random }: Pick<World, 'timers' | 'random'>,
  telemetry: Pick<Telemetry, 'tracer' | 'messages'>,
): void {
  const collect = async () => {
    telemetry.tracer.pack(packRecords);
    telemetry.messages.pack(packRecords);
    const isHeapLarge = () => process.memoryUsage().heapUsed > shrinkableHeapBytesMax;
    if (isHeapLarge()) collectGarbage('major');
    // A second collection releases the memory pages that the first collection has emptied.
    if (isHeapLarge() || !process.features.inspector) collectGarbage('major');
    else await shrinkHeap();
  };
  const check = createIdleCollector(collect, currentUsage);
  timers.setInterval(() => void check(), checkIntervalMs + random.int(checkJitterMs));
}

interface Usage {
  /** V8's heap with its free space, and the buffers. */
  readonly bytes: number;
  readonly bufferBytes: number;
  /** CPU time since the start. */
  readonly cpuMs: number;
}

/**
 * Returns a function that checks CPU and memory usage, and calls `collect` if the process is idle and a
 * collection is due.
 */
export function createIdleCollector(
  collect: () => Promise<void>,
  readUsage: () => Usage,
): () => Promise<void> {
  /** Memory use after the latest collection. */
  let retainedUsage = { bytes: 0, bufferBytes: 0 };
  /** Startup counts as busy. Its garbage is collected at the first idle check. */
  let lastCpuMs = Number.NEGATIVE_INFINITY;
  let checksSinceCollection = checksPerGcWhileStable;
  return async () => {
    const { bytes, bufferBytes, cpuMs } = readUsage();
    const isIdle = cpuMs - lastCpuMs < idleCpuMsMax;
    lastCpuMs = cpuMs;
    checksSinceCollection += 1;
    const hasGrown =
      bytes >= Math.max(retainedUsage.bytes + growthBytesMin, retainedUsage.bytes * growthFactorMin);
    const isUrgent = hasGrown && bufferBytes - retainedUsage.bufferBytes >= bufferGrowthBytesMax;
    const isDue =
      isUrgent || checksSinceCollection >= (hasGrown ? checksPerGcWhileGrowing : checksPerGcWhileStable);
    if (!isIdle || !isDue) return;
    checksSinceCollection = 0;
    await collect();
    retainedUsage = readUsage();
  };
}

function currentUsage(): Usage {
  const { heapTotal, external } = process.memoryUsage();
  const { user, system } = process.cpuUsage();
  return { bytes: heapTotal + external, bufferBytes: external, cpuMs: (user + system) / 1000 };
}
