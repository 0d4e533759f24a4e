import type { Pod } from '@kubelab/api';
import { silentTelemetry } from '@kubelab/telemetry';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { diskUse } from '../src/machine/disk-usage.adapter.js';
import { findExceededLimit, LocalStorageManager, type LocalStorageUsage } from '../src/node/local-storage.js';
import { addSample, beginHistory, hadPeakAboveLimit } from '../src/runtime/memory-peaks.js';
import {
  eventually,
  freshDirectory,
  mainContainerStatus,
  PodApi,
  shellPod,
  startKubelet,
  world,
} from './cluster.js';

const mebibyte = 2 ** 20;
const zeroUsage: LocalStorageUsage = { bytesByVolume: new Map(), bytesByContainer: new Map(), totalBytes: 0 };
const withStorageLimit = (amount: string) => ({ resources: { limits: { 'ephemeral-storage': amount } } });

t.test("each exceeded storage limit has Kubernetes' eviction message", async (t) => {
  const emptyDir = { volumes: [{ name: 'cache', emptyDir: { sizeLimit: '1Mi' } }] };
  const cases: readonly [string, Pod, Partial<LocalStorageUsage>, string | undefined][] = [
    [
      'a volume exactly at its limit',
      shellPod('p', '', emptyDir),
      { bytesByVolume: new Map([['cache', mebibyte]]) },
      undefined,
    ],
    [
      'a volume over its limit',
      shellPod('p', '', emptyDir),
      { bytesByVolume: new Map([['cache', mebibyte + 1]]) },
      'Usage of EmptyDir volume "cache" exceeds the limit "1Mi". ',
    ],
    [
      'a pod over its total limit',
      shellPod('p', '', {}, withStorageLimit('1Mi')),
      { totalBytes: 2 * mebibyte },
      'Pod ephemeral local storage usage exceeds the total limit of containers 1Mi. ',
    ],
    [
      'a container over its limit',
      shellPod('p', '', {}, withStorageLimit('1Mi')),
      { bytesByContainer: new Map([['main', 2 * mebibyte]]) },
      'Container main exceeded its local ephemeral storage limit "1Mi". ',
    ],
    ['no limit', shellPod('p', ''), { totalBytes: 2 ** 40 }, undefined],
  ];
  for (const [name, pod, usage, message] of cases)
    t.equal(findExceededLimit(pod, { ...zeroUsage, ...usage })?.message, message, name);
});

t.test('pods without storage limits are not measured; critical pods are not evicted', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('node-1');
  const { log } = silentTelemetry(world, 'kubelet', 'node-1');
  const unlimitedPod = shellPod('free', '');
  const criticalPod = shellPod('critical', '', { priority: 2_000_000_000 }, withStorageLimit('1Mi'));
  const greedyPod = shellPod('greedy', '', {}, withStorageLimit('1Mi'));
  const measuredNames: string[] = [];
  const evictedNames: string[] = [];
  const manager = new LocalStorageManager({
    world,
    log,
    listPods: () => [unlimitedPod, criticalPod, greedyPod],
    measureUsage: async ({ metadata }) => {
      measuredNames.push(metadata.name);
      return { ...zeroUsage, totalBytes: 2 * mebibyte };
    },
    evict: ({ metadata }) => void evictedNames.push(metadata.name),
  });
  manager.start();
  await simulation.run({ untilMs: 15_000 });
  manager.stop();
  t.strictSame(measuredNames, ['greedy']);
  t.strictSame(evictedNames, ['greedy']);
});

t.test('disk usage includes files in nested folders', async (t) => {
  const folder = freshDirectory();
  t.teardown(() => world.disk.remove(folder));
  await world.disk.makeDirectory(`${folder}/a/b`);
  const baselineBytes = await diskUse(folder);
  await world.disk.writeFileAtomic(`${folder}/a/b/file`, 'x'.repeat(mebibyte));
  const addedBytes = (await diskUse(folder)) - baselineBytes;
  t.ok(addedBytes >= mebibyte && addedBytes < mebibyte + 64 * 1024, `${addedBytes}`);
  t.equal(await diskUse(`${folder}/absent`), 0);
});

t.test('memory limits count the private memory of a container', async (t) => {
  const api = new PodApi();
  const kubelet = await startKubelet(freshDirectory(), api);
  t.teardown(() => kubelet.destroy());
  // Allocates memory by storing a large string in a shell variable.
  const allocateScript = (megabytes: number) =>
    `x=$(head -c ${megabytes}000000 /dev/zero | tr '\\0' a); echo grown; sleep 60`;
  const withMemoryLimit = (amount: string) => ({ resources: { limits: { memory: amount } } });
  const neverRestart = { restartPolicy: 'Never' };
  api.putPod(shellPod('greedy', allocateScript(16), neverRestart, withMemoryLimit('10Mi')));
  api.putPod(shellPod('modest', allocateScript(2), neverRestart, withMemoryLimit('10Mi')));
  api.putPod(shellPod('free', allocateScript(16), neverRestart));
  // Like a server with preforked workers: each worker inherits the string, but the memory pages are shared.
  const forkWorkersScript = 'for one in 1 2 3 4 5 6 7 8 9; do (sleep 60; :) & done';
  api.putPod(
    shellPod(
      'forked',
      allocateScript(16).replace('echo', `${forkWorkersScript}; echo`),
      neverRestart,
      withMemoryLimit('100Mi'),
    ),
  );
  const runningStateGetter = (name: string) => () => mainContainerStatus(api.pod(name))?.state?.running;
  for (const name of ['modest', 'free', 'forked']) await eventually(`${name} runs`, runningStateGetter(name));
  const readForkedStats = async () =>
    (await kubelet.runtime.ListContainerStats()).find((stats) => stats.podSandboxId === 'uid-forked');
  // Wait until the summed RSS, which counts shared pages once per worker, is well above the 100Mi limit.
  while (((await readForkedStats())?.memoryBytes ?? 0) < 150 * mebibyte) await world.timers.sleep(25);
  const getGreedyTermination = () => mainContainerStatus(api.pod('greedy'))?.state?.terminated;
  while (getGreedyTermination() === undefined) {
    await kubelet.runtime.enforceMemoryLimits();
    await world.timers.sleep(100);
  }
  const termination = getGreedyTermination();
  t.match(termination, { reason: 'OOMKilled', exitCode: 137 });
  t.equal(api.pod('greedy')?.status?.phase, 'Failed');
  await kubelet.runtime.enforceMemoryLimits();
  for (const name of ['modest', 'free', 'forked']) t.ok(runningStateGetter(name)(), `${name} keeps running`);

  const [modestContainer] = await kubelet.runtime.ListContainers('uid-modest');
  const cpuSettings = { cpuPeriod: 100_000, cpuQuota: 0, cpuShares: 2 };
  await kubelet.runtime.UpdateContainerResources(modestContainer?.id ?? '', {
    ...cpuSettings,
    memoryLimitInBytes: mebibyte,
  });
  await kubelet.runtime.enforceMemoryLimits();
  t.match(
    await eventually(
      'killed at the new limit',
      () => mainContainerStatus(api.pod('modest'))?.state?.terminated,
    ),
    {
      reason: 'OOMKilled',
    },
  );

  // The memory of an exec command counts for its container.
  const [unlimitedContainer] = await kubelet.runtime.ListContainers('uid-free');
  await kubelet.runtime.UpdateContainerResources(unlimitedContainer?.id ?? '', {
    ...cpuSettings,
    memoryLimitInBytes: 40 * mebibyte,
  });
  await kubelet.runtime.enforceMemoryLimits();
  t.ok(runningStateGetter('free')());
  const command = await kubelet.runtime.Exec(unlimitedContainer?.id ?? '', ['sh', '-c', allocateScript(32)], {
    tty: false,
  });
  t.teardown(() => command.close());
  await command.stdout[Symbol.asyncIterator]().next();
  await kubelet.runtime.enforceMemoryLimits();
  t.match(
    await eventually(
      'killed for the exec command',
      () => mainContainerStatus(api.pod('free'))?.state?.terminated,
    ),
    {
      reason: 'OOMKilled',
    },
  );
});

t.test('a memory peak between two checks ends as OOMKilled, and pages of files do not count', async (t) => {
  const api = new PodApi();
  const kubelet = await startKubelet(freshDirectory(), api);
  t.teardown(() => kubelet.destroy());
  const run = (name: string, script: string, limits: Record<string, string>) =>
    api.putPod(shellPod(name, script, { restartPolicy: 'Never' }, { resources: { limits } }));
  const fill = (mebibytes: number) => `dd if=/dev/zero of=/dev/null bs=${mebibytes * mebibyte} count=1`;
  run('peak', fill(120), { memory: '32Mi' });
  // Together, these processes cause more page faults than the limit has pages.
  run('modest', `for i in 1 2 3; do ${fill(20)}; done`, { memory: '32Mi' });
  // With the pages of its program, Node.js has more resident memory than this limit.
  run('files', `${process.execPath} -e 0; exit 3`, { memory: '24Mi', cpu: '50m' });
  const ending = async (name: string) => {
    const { reason, exitCode } = await eventually(
      name,
      () => mainContainerStatus(api.pod(name))?.state?.terminated,
    );
    return `${reason} ${exitCode}`;
  };
  t.strictSame(await Promise.all(['peak', 'modest', 'files'].map(ending)), [
    'OOMKilled 137',
    'Completed 0',
    'Error 3',
  ]);
  await eventually('the warning about the CPU limit', () => api.eventReasons().includes('NotEnforced'));
  t.equal(api.eventReasons().filter((reason) => reason === 'NotEnforced').length, 1);
});

t.test('a peak counts only if both the resident memory and the page faults exceed the limit', async (t) => {
  const limitBytes = 64 * mebibyte;
  const sample = (peak: number, faulted: number) => ({
    privateBytes: 10 * mebibyte,
    sharedBytes: 40 * mebibyte,
    peakResidentBytes: peak * mebibyte,
    pageFaults: (faulted * mebibyte) / 4_096,
  });
  const start = beginHistory(limitBytes);
  for (const [name, peak, faulted, expected] of [
    ['a buffer that was freed', 250, 210, true],
    ['a mapped file that was read and closed', 250, 25, false],
    ['a garbage collector that reuses 50 MiB', 100, 900, false],
  ] as const) {
    t.equal(addSample(start, sample(peak, faulted), limitBytes).hasExceededLimit, expected, name);
    t.equal(hadPeakAboveLimit(start, sample(peak, faulted)), expected, `${name}, at the exit`);
  }
  const { history } = addSample(start, sample(250, 25), limitBytes);
  t.notOk(addSample(history, sample(250, 900), limitBytes).hasExceededLimit, 'a peak is judged only once');
  t.notOk(hadPeakAboveLimit(history, sample(250, 900)));
  const beforeResize = beginHistory(512 * mebibyte);
  t.notOk(addSample(beforeResize, sample(250, 210), limitBytes).hasExceededLimit, 'the limit was higher');
});

t.test('the largest container is OOM-killed when a pod exceeds its pod-level memory limit', async (t) => {
  const api = new PodApi();
  const kubelet = await startKubelet(freshDirectory(), api);
  t.teardown(() => kubelet.destroy());
  // dd holds one block in memory while nobody reads it.
  const containers = Object.entries({ main: 20, small: 12 }).map(([name, mebibytes]) => ({
    name,
    image: 'busybox',
    command: ['sh', '-c', `dd if=/dev/zero bs=${mebibytes * mebibyte} count=1 | sleep 60`],
  }));
  const spec = { restartPolicy: 'Never', resources: { limits: { memory: '30Mi' } }, containers };
  api.putPod({ ...shellPod('shared', ''), spec });
  while (mainContainerStatus(api.pod('shared'))?.state?.terminated === undefined) {
    await kubelet.runtime.enforceMemoryLimits();
    await world.timers.sleep(100);
  }
  await kubelet.runtime.enforceMemoryLimits();
  t.equal(mainContainerStatus(api.pod('shared'))?.state?.terminated?.reason, 'OOMKilled');
  const containerStatuses = await kubelet.runtime.ListContainers('uid-shared');
  t.equal(containerStatuses.find(({ name }) => name === 'small')?.state, 'CONTAINER_RUNNING');
});

t.test("a pod runs with a volume whose mountPath is an ancestor of the pod's host directory", async (t) => {
  const api = new PodApi();
  const directory = freshDirectory();
  const kubelet = await startKubelet(directory, api);
  t.teardown(() => kubelet.destroy());
  const mountPath = directory.slice(0, directory.indexOf('/', 1));
  const spec = { restartPolicy: 'Never', volumes: [{ name: 'tmp', emptyDir: {} }] };
  const volumeMounts = [{ name: 'tmp', mountPath }];
  api.putPod(shellPod('below', 'pwd', spec, { volumeMounts }));
  const args = [`${mountPath}/made`];
  api.putPod(shellPod('inside', '', spec, { volumeMounts, command: ['touch'], args }));
  for (const name of ['below', 'inside'])
    await eventually(name, () => api.pod(name)?.status?.phase === 'Succeeded');
  const sandboxes = await kubelet.runtime.ListPodSandbox();
  const insideSandbox = sandboxes.find(({ name }) => name === 'inside');
  t.ok(await world.disk.exists(`${insideSandbox?.directory}/volumes/tmp/made`), 'the file is in the volume');
});
