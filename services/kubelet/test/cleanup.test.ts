import t from 'tap';
import { stopAllPods } from '../src/cleanup.js';
import { readRecord, writeRecord } from '../src/runtime/process/files.js';
import {
  eventually,
  freshDirectory,
  openProcessRuntime,
  PodApi,
  shellPod,
  startKubelet,
  world,
} from './cluster.js';

interface Recorded {
  readonly process?: { readonly pid: number; readonly startToken: string };
}

t.test('a container that its kubelet did not record in time leaves nothing behind', async (t) => {
  const directory = freshDirectory();
  const api = new PodApi();
  const kubelet = await startKubelet(directory, api);
  t.teardown(() => world.disk.remove(directory));
  for (const name of ['known', 'unknown', 'taken-up']) api.putPod(shellPod(name, 'exec sleep 60'));
  const runs = (name: string) => api.pod(name)?.status?.phase === 'Running';
  await eventually('they run', () => ['known', 'unknown', 'taken-up'].every(runs));
  await kubelet.stop();
  /** Leaves the state of a kubelet that was killed between a container's start and its record. */
  const forget = async (name: string) => {
    const path = `${directory}/node/pods/uid-${name}/containers/main_0/container.json`;
    const file = await readRecord<Recorded>(world, path);
    await writeRecord(world, path, { ...file, startedAtMs: 0, process: undefined });
    if (file?.process === undefined) throw new Error(`${name} is not recorded`);
    return file.process;
  };
  const takenUp = await forget('taken-up');
  await openProcessRuntime(directory);
  for (let n = 0; n < 100 && (await world.processes.isAlive(takenUp)); n += 1) await world.timers.sleep(20);
  t.notOk(await world.processes.isAlive(takenUp), 'the next kubelet begins it anew');
  const unknown = await forget('unknown');
  await stopAllPods(world, { dataDirectory: `${directory}/node` });
  t.notOk(await world.processes.isAlive(unknown), 'neither does it outlive its node');
});

t.test('a node ends although its kubelet is still removing a pod', async (t) => {
  const directory = freshDirectory();
  t.teardown(() => world.disk.remove(directory));
  const pod = `${directory}/pods/uid-going`;
  await world.disk.makeDirectory(`${pod}/containers/main_0`);
  const list = async (path: string) => {
    if (path.startsWith(pod)) await world.disk.remove(pod);
    return world.disk.list(path);
  };
  await t.resolves(stopAllPods({ ...world, disk: { ...world.disk, list } }, { dataDirectory: directory }));
});

t.test(
  'pods that ended with their node start at once, however often; those that fail wait as before',
  async (t) => {
    const directory = freshDirectory();
    const api = new PodApi();
    let kubelet = await startKubelet(directory, api);
    t.teardown(() => kubelet.destroy());
    api.putPod(shellPod('healthy', 'exec sleep 600'));
    const main = () => api.pod('healthy')?.status?.containerStatuses?.[0];
    for (const restartCount of [0, 1, 2, 3]) {
      await eventually('it runs', () => main()?.restartCount === restartCount && main()?.state?.running);
      await kubelet.stop();
      await stopAllPods(world, { dataDirectory: `${directory}/node` });
      kubelet = await startKubelet(directory, api);
    }
    await eventually('it runs', () => main()?.restartCount === 4 && main()?.state?.running);
    t.match(main()?.lastState?.terminated, { exitCode: 137 });
    t.notOk(api.reasons().includes('BackOff'));
    api.putPod(shellPod('fails', 'exit 1'));
    await eventually('it waits', () => api.reasons().includes('BackOff'));
  },
);
