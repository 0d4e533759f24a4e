// Own process: this test measures the V8 heap, so it must not share a process with other tests.
import { cachedDataVersionTag, getHeapSpaceStatistics } from 'node:v8';
import { collectGarbage, shrinkHeap } from '@kubelab/world/garbage-collector';
import t from 'tap';

function unusedOldSpaceBytes(): number {
  const oldSpace = getHeapSpaceStatistics().find((space) => space.space_name === 'old_space');
  if (oldSpace === undefined) throw new Error('V8 has no old space');
  return oldSpace.space_size - oldSpace.space_used_size;
}

t.test("shrinkHeap compacts a fragmented heap without invalidating V8's code cache", async (t) => {
  const codeCacheTag = cachedDataVersionTag();
  const objects: unknown[] = Array.from({ length: 600_000 }, (_, index) => ({ at: index }));
  collectGarbage('major');
  // Free every fourth object to fragment the heap. V8 does not compact pages whose objects are mostly alive.
  for (let index = 0; index < objects.length; index += 4) objects[index] = undefined;
  collectGarbage('major');
  collectGarbage('major');
  const unusedBefore = unusedOldSpaceBytes();
  // This timer keeps the process alive while the garbage collection is pending.
  const keepAliveTimer = setInterval(() => undefined, 1_000);
  await shrinkHeap().finally(() => clearInterval(keepAliveTimer));
  const newSpace = getHeapSpaceStatistics().find((space) => space.space_name === 'new_space');
  t.ok(
    newSpace !== undefined && newSpace.physical_space_size < 4 * 2 ** 20,
    "the young generation's memory is released",
  );
  const unusedAfter = unusedOldSpaceBytes();
  t.ok(
    unusedAfter < unusedBefore / 2,
    `from ${unusedBefore} to ${unusedAfter} bytes, among ${objects.length} objects`,
  );
  t.equal(cachedDataVersionTag(), codeCacheTag);
});
