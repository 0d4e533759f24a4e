import type { World } from '@kubelab/world';
import { collectGarbage, compactHeap } from './garbage-collector.adapter.js';

const checkEveryMs = 15_000;
/** Minimum growth of the heap since the last collection. Less garbage is not worth a pause. */
const heapGarbageMin = 12 * 2 ** 20;
/**
 * The same for buffers. It is lower, because their size, unlike that of the heap, changes only with the work.
 */
const bufferGarbageMin = 4 * 2 ** 20;
/** Larger growth between two checks means that the process is busy; its garbage is collected later. */
const quietBytes = 4 * 2 ** 20;
/**
 * After a busy period there are further collections, the first after this number of checks, each next one
 * after twice as many: after 30 s, 90 s, 3.5 min, 7.5 min and 15.5 min.
 */
const firstPause = 2;
const lastPause = 32;
/** These extra collections stop once memory use is within this factor of its lowest value. */
const settledFactor = 1.2;
/** Only heaps up to this size are compacted: small heaps gain the most, and large ones take too long. */
const compactedHeapMax = 48 * 2 ** 20;

/**
 * V8 collects old objects only when a process allocates memory. A process that has become idle therefore
 * keeps the garbage of its start, or of its last busy period. This function collects it once the process is
 * quiet, and again only after it has grown.
 */
export function collectWhenQuiet({ timers }: Pick<World, 'timers'>): void {
  // Collects twice: the first collection empties heap pages, and the second returns them to the system.
  const collect = () => {
    collectGarbage('major');
    if (usedMemory().heap <= compactedHeapMax) compactHeap();
    collectGarbage('major');
  };
  timers.setInterval(idleCollector(collect, usedMemory), checkEveryMs);
}

interface UsedMemory {
  readonly heap: number;
  /** Memory outside of V8's heap, most of it buffers. */
  readonly buffers: number;
}

/**
 * Returns a function that performs one check. It depends only on its arguments.
 *
 * A busy period also leaves memory that is released later without any growth: the history of the store is
 * kept until it is compacted, after ten minutes at most. That is why a few more collections follow.
 */
export function idleCollector(collect: () => void, used: () => UsedMemory): () => void {
  /** Memory use after the latest collection. The initial value forces one collection, for startup garbage. */
  let kept: UsedMemory = { heap: Number.NEGATIVE_INFINITY, buffers: 0 };
  let last: UsedMemory = { heap: 0, buffers: 0 };
  let lowest = Number.POSITIVE_INFINITY;
  let pause = Number.POSITIVE_INFINITY;
  let checksLeft = pause;
  return () => {
    const now = used();
    const isQuiet = now.heap + now.buffers - last.heap - last.buffers < quietBytes;
    last = now;
    // Tracks the minimum at every check, because the first collection may happen during a busy period.
    lowest = Math.min(lowest, now.heap + now.buffers);
    checksLeft -= 1;
    if (!isQuiet) return;
    const hasGrown = now.heap - kept.heap >= heapGarbageMin || now.buffers - kept.buffers >= bufferGarbageMin;
    if (!hasGrown && checksLeft > 0) return;
    collect();
    kept = used();
    last = kept;
    const total = kept.heap + kept.buffers;
    lowest = Math.min(lowest, total);
    pause = hasGrown ? firstPause : pause * 2;
    checksLeft = total <= lowest * settledFactor || pause > lastPause ? Number.POSITIVE_INFINITY : pause;
  };
}

function usedMemory(): UsedMemory {
  const { heapUsed, external } = process.memoryUsage();
  return { heap: heapUsed, buffers: external };
}
