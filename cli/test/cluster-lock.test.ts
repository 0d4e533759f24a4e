import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { lockCluster } from '../src/cluster/cluster-lock.js';

t.test('a file system without locks is reported to the user', async (t) => {
  const world = createRealWorld({ host: 'cluster-lock-test' });
  const progressLines: string[] = [];
  const terminal = {
    print: () => {},
    write: () => {},
    colour: false,
    progress: (line: string) => void progressLines.push(line),
  };
  const directory = t.testdir();
  const lockMessages = { holder: 'the test', advice: '' };
  await (await lockCluster({ world, terminal }, directory, lockMessages)).release();
  t.strictSame(progressLines, []);
  const unsupportedLock = async () => ({ unsupportedCode: 'ENOTSUP', release: async () => {} });
  const disk = new Proxy(world.disk, {
    get: (target, name) => (name === 'lock' ? unsupportedLock : Reflect.get(target, name)),
  });
  await lockCluster({ world: { ...world, disk }, terminal }, directory, lockMessages);
  t.match(progressLines, [/^warning: .* cannot be locked on this file system \(ENOTSUP\)\./]);
});
