// Tests the pod manager, in virtual time, with lagging watches, lost responses, restarts and a lost disk.

import { type Pod, statusErrors, timestamp } from '@kubelab/api';
import t, { type Test } from 'tap';
import { ConfigError } from '../../src/pod/sources/env.js';
import { type VirtualKubelet, virtualKubelet } from '../virtual-kubelet.js';

const never = { restartPolicy: 'Never' };
const runsFor = (duration: string) => ({ 'hollow.kubelab.dev/run-duration': duration });
const withCpu = (cpu: string) => ({
  containers: [{ name: 'main', image: 'web', resources: { requests: { cpu } } }],
});
const probed = {
  containers: [
    {
      name: 'main',
      image: 'web',
      livenessProbe: { exec: { command: ['live'] }, periodSeconds: 1, failureThreshold: 1 },
      readinessProbe: { exec: { command: ['ready'] }, periodSeconds: 1, failureThreshold: 1 },
    },
  ],
};
const failingProbe = () => ({ exitCode: 1, output: '', timedOut: false });
const unknownExit = { terminated: { exitCode: 137, reason: 'ContainerStatusUnknown' } };
const mainStatus = (pod: Pod | undefined) => pod?.status?.containerStatuses?.[0];
const startsOf = ({ runtime }: VirtualKubelet) =>
  runtime.calls.flatMap((call) => call.split(' start ')[1] ?? []);

function startKubelet(t: Test): VirtualKubelet {
  const kubelet = virtualKubelet();
  t.teardown(kubelet.stop);
  return kubelet;
}

function deleteWithFinalizer(kubelet: VirtualKubelet, name: string): void {
  kubelet.api.changePod(name, (pod) => ({ ...pod, metadata: { ...pod.metadata, finalizers: ['job'] } }));
  kubelet.deletePod(name);
}

for (const fault of ['restart', 'loseDisk'] as const)
  t.test(`deferred resizes stay deferred, and a new pod finds no room, after ${fault}()`, async (t) => {
    const kubelet = startKubelet(t);
    for (const name of ['a', 'b']) kubelet.addPod(name, withCpu('900m'));
    await kubelet.advanceTime(1_000);
    for (const name of ['a', 'b']) kubelet.updatePod(name, withCpu('1500m'));
    await kubelet.advanceTime(1_000);
    await kubelet[fault]();
    kubelet.addPod('new', withCpu('900m'));
    await kubelet.advanceTime(5_000);
    for (const name of ['a', 'b']) {
      const { phase, conditions } = kubelet.pod(name)?.status ?? {};
      t.equal(phase, 'Running');
      t.equal(conditions?.find(({ type }) => type === 'PodResizePending')?.reason, 'Deferred');
      t.strictSame(mainStatus(kubelet.pod(name))?.allocatedResources, { cpu: '900m' });
    }
    t.equal(kubelet.pod('new')?.status?.reason, 'OutOfcpu');
  });

t.test('a pod that is force-deleted before it has a sandbox releases its resources', async (t) => {
  const kubelet = startKubelet(t);
  kubelet.addPod('web', withCpu('500m'));
  kubelet.addPod('stuck', { ...withCpu('1'), runtimeClassName: 'missing' });
  await kubelet.advanceTime(1_000);
  kubelet.updatePod('web', withCpu('1500m'));
  await kubelet.advanceTime(1_000);
  kubelet.api.remove('pods', 'default/stuck');
  await kubelet.advanceTime(1_000);
  t.strictSame(mainStatus(kubelet.pod('web'))?.allocatedResources, { cpu: '1500m' });
});

t.test('every deleted pod gets a terminal phase', async (t) => {
  const kubelet = startKubelet(t);
  const initContainers = [{ name: 'setup', image: 'registry.invalid/web' }];
  kubelet.addPod('initializing', { initContainers });
  kubelet.addPod('pulling', { containers: [{ name: 'main', image: 'registry.invalid/web' }] });
  kubelet.addPod('crashing', {}, { ...runsFor('1s'), 'hollow.kubelab.dev/exit-code': '3' });
  await kubelet.advanceTime(5_000);
  const names = ['initializing', 'pulling', 'crashing'];
  for (const name of names) deleteWithFinalizer(kubelet, name);
  await kubelet.advanceTime(5_000);
  for (const name of names) t.equal(kubelet.pod(name)?.status?.phase, 'Failed', name);
  t.match(mainStatus(kubelet.pod('pulling'))?.state, unknownExit);
  t.equal(mainStatus(kubelet.pod('crashing'))?.state?.terminated?.exitCode, 3);
  t.equal(mainStatus(kubelet.pod('initializing'))?.state?.waiting?.reason, 'PodInitializing');
});

t.test('a pod that was deleted before the kubelet saw it fails without a start', async (t) => {
  const kubelet = startKubelet(t);
  const metadata = {
    namespace: 'default',
    name: 'job',
    finalizers: ['job'],
    deletionTimestamp: timestamp(0),
  };
  const spec = { nodeName: 'node-1', containers: [{ name: 'main', image: 'web' }] };
  kubelet.api.putPod({ apiVersion: 'v1', kind: 'Pod', metadata, spec });
  await kubelet.advanceTime(1_000);
  t.match(kubelet.pod('job')?.status, { phase: 'Failed', containerStatuses: [{ state: unknownExit }] });
  t.strictSame(startsOf(kubelet), []);
});

t.test('the status of a force-deleted pod does not reach its successor', async (t) => {
  const kubelet = startKubelet(t);
  kubelet.addPod('job', never, runsFor('5s'));
  await kubelet.advanceTime(1_000);
  const resumeWatches = kubelet.api.delayWatches();
  kubelet.api.remove('pods', 'default/job');
  kubelet.addPod('job', never);
  kubelet.api.changePod('job', (pod) => ({ ...pod, metadata: { ...pod.metadata, uid: 'successor' } }));
  await kubelet.advanceTime(10_000);
  t.equal(kubelet.pod('job')?.status, undefined);
  resumeWatches();
  await kubelet.advanceTime(1_000);
  t.equal(kubelet.pod('job')?.status?.phase, 'Running');
  t.equal(mainStatus(kubelet.pod('job'))?.containerID, 'kubelab://successor_main_0');
});

t.test('a terminal phase never changes', async (t) => {
  await t.test('if the deadline expires before the watch shows the phase', async (t) => {
    const kubelet = startKubelet(t);
    kubelet.addPod('job', { ...never, activeDeadlineSeconds: 10 }, runsFor('5s'));
    await kubelet.advanceTime(1_000);
    kubelet.api.delayWatches();
    await kubelet.advanceTime(20_000);
    t.equal(kubelet.pod('job')?.status?.phase, 'Succeeded');
  });
  await t.test('if a controller wrote it, and the watch lags', async (t) => {
    const kubelet = startKubelet(t);
    kubelet.addPod('job', never, runsFor('5s'));
    await kubelet.advanceTime(1_000);
    kubelet.api.delayWatches();
    kubelet.api.changePod('job', (pod) => ({ ...pod, status: { ...pod.status, phase: 'Failed' } }));
    await kubelet.advanceTime(10_000);
    t.equal(kubelet.pod('job')?.status?.phase, 'Failed');
  });
  await t.test('if a restarted kubelet deletes a pod that exceeded its deadline', async (t) => {
    const kubelet = startKubelet(t);
    kubelet.addPod('job', { ...never, activeDeadlineSeconds: 2 });
    await kubelet.advanceTime(5_000);
    kubelet.restart();
    deleteWithFinalizer(kubelet, 'job');
    await kubelet.advanceTime(1_000);
    t.match(kubelet.pod('job')?.status, { phase: 'Failed', reason: 'DeadlineExceeded' });
  });
});

t.test('an earlier status that a restored backup brings back is corrected', async (t) => {
  const kubelet = startKubelet(t);
  kubelet.addPod('web', {}, runsFor('10s'));
  await kubelet.advanceTime(1_000);
  const firstRunStatus = kubelet.pod('web')?.status ?? {};
  await kubelet.advanceTime(10_000);
  for (const status of [firstRunStatus, { phase: 'Pending' }]) {
    kubelet.api.changePod('web', (pod) => ({ ...pod, status }));
    await kubelet.advanceTime(1_000);
    t.match(kubelet.pod('web')?.status, { phase: 'Running', containerStatuses: [{ restartCount: 1 }] });
  }
});

t.test('the start time and the deadline do not move while the watch lags', async (t) => {
  const kubelet = startKubelet(t);
  const originalRequest = kubelet.api.request.bind(kubelet.api);
  kubelet.api.request = (request) => {
    if (request.path.endsWith('/status')) kubelet.api.delayWatches();
    return originalRequest(request);
  };
  kubelet.addPod('web', { ...probed, activeDeadlineSeconds: 10 });
  await kubelet.advanceTime(500);
  const { startTime } = kubelet.pod('web')?.status ?? {};
  await kubelet.advanceTime(12_000);
  t.match(kubelet.pod('web')?.status, { startTime, reason: 'DeadlineExceeded' });
});

t.test('a status whose response was lost is corrected, and failed writes delay no probes', async (t) => {
  const kubelet = startKubelet(t);
  const { api, runtime } = kubelet;
  kubelet.addPod('web', probed);
  await kubelet.advanceTime(3_000);
  api.delayWatches();
  const originalRequest = api.request.bind(api);
  api.request = async (request) => {
    if (!request.path.endsWith('/status')) return originalRequest(request);
    if (mainStatus(kubelet.pod('web'))?.ready) await originalRequest(request);
    throw statusErrors.internal('the connection was closed');
  };
  runtime.execHandlers.set('ready', failingProbe);
  await kubelet.advanceTime(60_000);
  t.ok(runtime.calls.filter((call) => call.endsWith(' live')).length >= 60);
  t.equal(mainStatus(kubelet.pod('web'))?.ready, false);
  runtime.execHandlers.clear();
  api.injectError = (method) => (method === 'GET' ? 500 : undefined);
  await kubelet.advanceTime(2_000);
  api.injectError = undefined;
  api.request = originalRequest;
  await kubelet.advanceTime(3_000);
  t.equal(mainStatus(kubelet.pod('web'))?.ready, true);
});

t.test('after the loss of the disk, the restart policy applies to the lost containers', async (t) => {
  const kubelet = startKubelet(t);
  const containers = ['done', 'lost'].map((name) => ({ name, image: 'web' }));
  const finishes = { 'done.hollow.kubelab.dev/run-duration': '1s' };
  kubelet.addPod('never', never);
  kubelet.addPod('on-failure', { restartPolicy: 'OnFailure', containers }, finishes);
  await kubelet.advanceTime(3_000);
  kubelet.runtime.calls.length = 0;
  await kubelet.loseDisk();
  await kubelet.advanceTime(3_000);
  t.strictSame(startsOf(kubelet), ['lost_1']);
  t.match(kubelet.pod('never')?.status, { phase: 'Failed', containerStatuses: [{ state: unknownExit }] });
  t.match(kubelet.pod('on-failure')?.status?.containerStatuses, [
    { restartCount: 0, state: { terminated: { exitCode: 0 } } },
    { restartCount: 1, state: { running: {} }, lastState: unknownExit },
  ]);
});

t.test('after the loss of the disk, init containers run again and restart counts continue', async (t) => {
  const kubelet = startKubelet(t);
  const initContainers = [{ name: 'setup', image: 'web' }];
  kubelet.addPod('web', { initContainers }, { 'setup.hollow.kubelab.dev/run-duration': '1s' });
  for (let losses = 0; losses < 2; losses += 1) {
    await kubelet.advanceTime(3_000);
    await kubelet.loseDisk();
  }
  await kubelet.advanceTime(3_000);
  kubelet.restart();
  await kubelet.advanceTime(3_000);
  t.strictSame(startsOf(kubelet), ['setup_0', 'main_0', 'setup_1', 'main_1', 'setup_2', 'main_2']);
  t.match(mainStatus(kubelet.pod('web')), { restartCount: 2, ready: true, lastState: unknownExit });
});

t.test('an init container whose record is lost does not run again next to running containers', async (t) => {
  const kubelet = startKubelet(t);
  const initContainers = [{ name: 'setup', image: 'web' }];
  kubelet.addPod('web', { initContainers }, { 'setup.hollow.kubelab.dev/run-duration': '1s' });
  await kubelet.advanceTime(3_000);
  await kubelet.runtime.RemoveContainer('uid-web_setup_0');
  kubelet.restart();
  await kubelet.advanceTime(3_000);
  t.strictSame(startsOf(kubelet), ['setup_0', 'main_0']);
  t.equal(kubelet.pod('web')?.status?.initContainerStatuses?.[0]?.state?.terminated?.exitCode, 0);
});

t.test('a failed refresh of one volume affects neither the other volumes nor the containers', async (t) => {
  const kubelet = startKubelet(t);
  const refreshes: string[] = [];
  let missingVolume = '';
  kubelet.restart({
    simulatedVolumes: async ({ spec }) => {
      const names = (spec?.volumes ?? []).map(({ name }) => name);
      if (names.includes(missingVolume)) throw new ConfigError(`configmap "${missingVolume}" not found`);
      refreshes.push(...names);
      return new Map(names.map((name) => [name, `/${name}`]));
    },
  });
  const volumeMounts = ['a', 'b'].map((name) => ({ name, mountPath: `/${name}` }));
  const volumes = volumeMounts.map(({ name }) => ({ name, configMap: { name } }));
  kubelet.addPod(
    'web',
    { volumes, containers: [{ name: 'main', image: 'web', volumeMounts }] },
    runsFor('15s'),
  );
  await kubelet.advanceTime(1_000);
  missingVolume = 'a';
  await kubelet.advanceTime(15_000);
  t.strictSame(refreshes, ['a', 'b', 'b']);
  t.strictSame(startsOf(kubelet), ['main_0', 'main_1']);
  t.ok(kubelet.events().includes('FailedMount: configmap "a" not found'));
});

for (const [cause, overrides] of Object.entries({
  'a volume cannot be mounted': { simulatedVolumes: () => Promise.reject(new ConfigError('missing')) },
  'the API refuses a volume': { simulatedVolumes: () => Promise.reject(statusErrors.internal('refused')) },
  'the Services are not known': { services: { list: () => [], synced: false } },
}))
  t.test(`a restarted kubelet probes containers, but starts none, while ${cause}`, async (t) => {
    const kubelet = startKubelet(t);
    const simulatedVolumes = async () => new Map([['data', '/data']]);
    kubelet.restart({ simulatedVolumes });
    const containers = [{ ...probed.containers[0], volumeMounts: [{ name: 'data', mountPath: '/data' }] }];
    kubelet.addPod('web', { containers, volumes: [{ name: 'data', emptyDir: {} }] });
    await kubelet.advanceTime(3_000);
    kubelet.restart({ simulatedVolumes, ...overrides });
    kubelet.runtime.execHandlers.set('live', failingProbe);
    await kubelet.advanceTime(5_000);
    t.match(mainStatus(kubelet.pod('web')), { ready: false, state: { terminated: { exitCode: 0 } } });
    t.strictSame(startsOf(kubelet), ['main_0']);
  });
