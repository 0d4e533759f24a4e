// Own process: it measures memory.
import { cachedDataVersionTag, getHeapSpaceStatistics } from 'node:v8';
import { collectGarbage, shrinkHeap } from '@kubelab/world/garbage-collector';
import t from 'tap';

function gapBytes(): number {
  const old = getHeapSpaceStatistics().find((space) => space.space_name === 'old_space');
  if (old === undefined) throw new Error('V8 has no old space');
  return old.space_size - old.space_used_size;
}

t.test('shrinking closes the gaps that collections leave, and keeps compiled code usable', async (t) => {
  const tag = cachedDataVersionTag();
  const objects: unknown[] = Array.from({ length: 600_000 }, (_, at) => ({ at }));
  collectGarbage('major');
  // V8 leaves pages as they are if most of their objects are alive.
  for (let at = 0; at < objects.length; at += 4) objects[at] = undefined;
  collectGarbage('major');
  collectGarbage('major');
  const before = gapBytes();
  // A pending collection does not keep the process alive.
  const timer = setInterval(() => undefined, 1_000);
  await shrinkHeap().finally(() => clearInterval(timer));
  const young = getHeapSpaceStatistics().find((space) => space.space_name === 'new_space');
  t.ok(young !== undefined && young.physical_space_size < 4 * 2 ** 20, 'the young generation is returned');
  const after = gapBytes();
  t.ok(after < before / 2, `from ${before} to ${after} bytes, among ${objects.length} objects`);
  t.equal(cachedDataVersionTag(), tag);
});
