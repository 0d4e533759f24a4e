// Tests a kubelet that runs pods as real processes, against an in-memory apiserver.

import t from 'tap';
import { RuntimeError } from '../../src/runtime/cri.js';
import {
  eventually,
  freshDirectory,
  mainContainerStatus,
  PodApi,
  shellPod,
  startKubelet,
  world,
} from '../cluster.js';

const traceparent = '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01';

t.test('status updates and events carry the trace ID of the request that created the pod', async (t) => {
  const api = new PodApi();
  const kubelet = await startKubelet(freshDirectory(), api);
  t.teardown(() => kubelet.destroy());
  await eventually('synced', () => kubelet.loop.synced);
  api.putPod(shellPod('traced', 'sleep 30'), traceparent);
  await eventually('it runs', () => mainContainerStatus(api.pod('traced'))?.state?.running !== undefined);
  const [statusWrite] = api.writes.filter(({ request }) => request.path.endsWith('/status'));
  t.equal(statusWrite?.request.trace?.split('-')[1], traceparent.split('-')[1]);
  const [eventWrite] = api.writes.filter(({ body }) => body.kind === 'Event');
  t.equal(eventWrite?.request.trace?.split('-')[1], traceparent.split('-')[1]);
});

t.test('a restarted kubelet finds running containers, and reports exits that it missed', async (t) => {
  const directory = freshDirectory();
  const api = new PodApi();
  const firstKubelet = await startKubelet(directory, api);
  const neverRestart = { restartPolicy: 'Never' };
  api.putPod(shellPod('lives', 'echo $$; sleep 30'));
  api.putPod(shellPod('ends', 'while [ ! -e end ]; do sleep 0.05; done; exit 3', neverRestart));
  const runningStateOf = (name: string) => () => mainContainerStatus(api.pod(name))?.state?.running;
  const runningState = await eventually('the pod "lives" is running', runningStateOf('lives'));
  await eventually('the pod "ends" is running', runningStateOf('ends'));
  const containersBefore = await firstKubelet.runtime.ListContainers('uid-lives');
  await firstKubelet.stop();

  const [sandbox] = (await firstKubelet.runtime.ListPodSandbox()).filter(({ name }) => name === 'ends');
  t.ok(sandbox);
  await world.disk.writeFileAtomic(`${sandbox?.directory}/end`, '');
  // The file `end` makes the container's script exit. The runtime then creates this exit file.
  const exitFile = `${sandbox?.directory}/containers/main_0/exit`;
  while (!(await world.disk.exists(exitFile))) await world.timers.sleep(25);

  const restartedKubelet = await startKubelet(directory, api);
  t.teardown(() => restartedKubelet.destroy());
  const terminatedState = await eventually(
    'told',
    () => mainContainerStatus(api.pod('ends'))?.state?.terminated,
  );
  t.match(terminatedState, { exitCode: 3, reason: 'Error' });
  t.equal(api.pod('ends')?.status?.phase, 'Failed');
  t.equal(mainContainerStatus(api.pod('ends'))?.restartCount, 0);
  const containersAfter = await restartedKubelet.runtime.ListContainers('uid-lives');
  t.strictSame(containersAfter, containersBefore, 'the container was not restarted');
  t.equal(mainContainerStatus(api.pod('lives'))?.restartCount, 0);
  t.strictSame(mainContainerStatus(api.pod('lives'))?.state?.running, runningState);
});

t.test('container starts are counted and measured', async (t) => {
  const api = new PodApi();
  const kubelet = await startKubelet(freshDirectory(), api);
  t.teardown(() => kubelet.destroy());
  await eventually('synced', () => kubelet.loop.synced);
  const metricValue = (name: string) =>
    Number(
      kubelet.metrics
        .text()
        .split('\n')
        .find((line) => line.startsWith(`${name} `))
        ?.split(' ')[1],
    );
  await eventually(
    'the kubelet has listed the containers',
    () => metricValue('kubelet_pleg_relist_duration_seconds_count') > 0,
  );
  const initContainers = [{ name: 'init', image: 'busybox', command: ['true'] }];
  api.putPod(shellPod('counted', 'exec sleep 30', { initContainers }));
  const startedMetricPrefix = 'kubelet_started_containers_total{container_type=';
  await eventually('main is counted', () => metricValue(`${startedMetricPrefix}"container"}`) === 1);
  t.equal(metricValue(`${startedMetricPrefix}"init_container"}`), 1);
  t.equal(metricValue('kubelet_started_pods_total'), 1);
  await eventually('told', () => metricValue('kubelet_pod_start_duration_seconds_count') === 1);
  t.ok(metricValue('kubelet_pod_worker_duration_seconds_count{operation_type="sync"}') > 0);
});

t.test('a restarted kubelet keeps the back-offs of the previous process', async (t) => {
  const directory = freshDirectory();
  const api = new PodApi();
  const firstKubelet = await startKubelet(directory, api);
  api.putPod(shellPod('crashes', 'exit 1'));
  const isBackingOff = () =>
    mainContainerStatus(api.pod('crashes'))?.state?.waiting?.reason === 'CrashLoopBackOff';
  await eventually('the container is in CrashLoopBackOff', isBackingOff);
  await firstKubelet.stop();
  const restartedKubelet = await startKubelet(directory, api);
  t.teardown(() => restartedKubelet.destroy());
  await world.timers.sleep(1_500);
  t.match(mainContainerStatus(api.pod('crashes')), {
    restartCount: 1,
    state: { waiting: { reason: 'CrashLoopBackOff' } },
  });
  t.equal((await restartedKubelet.runtime.ListContainers()).length, 2, 'the container restarted only once');
});

t.test('hooks, deadlines and pull policies', async (t) => {
  const api = new PodApi();
  const kubelet = await startKubelet(freshDirectory(), api);
  t.teardown(() => kubelet.destroy());
  const execHook = (script: string) => ({ exec: { command: ['sh', '-c', script] } });

  t.test('postStart runs alongside the container, and preStop finishes before SIGTERM', async (t) => {
    const lifecycle = {
      postStart: execHook('while [ ! -e main ]; do sleep 0.05; done; echo started > post'),
      preStop: execHook('sleep 0.2; echo ending > pre'),
    };
    // The exit code is 0 only if the preStop hook has written its file when SIGTERM arrives.
    const script = 'trap "test -e pre; exit \\$?" TERM; touch main; while :; do sleep 0.05; done';
    const pod = shellPod('hooked', script, { restartPolicy: 'Never' }, { lifecycle });
    api.putPod(pod);
    await eventually('it runs', () => mainContainerStatus(api.pod('hooked'))?.ready);
    const [sandbox] = (await kubelet.runtime.ListPodSandbox()).filter(({ name }) => name === 'hooked');
    const [container] = await kubelet.runtime.ListContainers('uid-hooked');
    t.ok(sandbox && container);
    t.equal(new TextDecoder().decode(await world.disk.readFile(`${sandbox?.directory}/post`)), 'started\n');
    const currentPod = api.pod('hooked') ?? pod;
    api.putPod({
      ...currentPod,
      metadata: {
        ...currentPod.metadata,
        deletionTimestamp: '2026-01-01T00:00:00Z',
        deletionGracePeriodSeconds: 3,
      },
    });
    await eventually('the pod is deleted', () => api.pod('hooked') === undefined);
    const lastStatusWrite = api.writes.filter(({ request }) => request.path.endsWith('hooked/status')).at(-1);
    t.match(lastStatusWrite?.body, {
      status: { containerStatuses: [{ state: { terminated: { exitCode: 0 } } }] },
    });
  });

  t.test('if postStart fails, the container is stopped', async (t) => {
    const lifecycle = { postStart: execHook('exit 7') };
    api.putPod(shellPod('unhooked', 'exec sleep 30', { restartPolicy: 'Never' }, { lifecycle }));
    await eventually('told', () => api.eventReasons().includes('FailedPostStartHook'));
    const waitingState = () => mainContainerStatus(api.pod('unhooked'))?.state?.waiting;
    await eventually('the status has a message', () => waitingState()?.message !== undefined);
    t.match(waitingState(), { reason: 'PostStartHookError', message: /exited with 7/ });
  });

  t.test('a pod that is active for too long fails', async (t) => {
    api.putPod(shellPod('late', 'exec sleep 30', { activeDeadlineSeconds: 1 }));
    await eventually('the pod has failed', () => api.pod('late')?.status?.phase === 'Failed');
    t.match(api.pod('late')?.status, {
      reason: 'DeadlineExceeded',
      message: 'Pod was active on the node longer than the specified deadline',
    });
    t.match(mainContainerStatus(api.pod('late'))?.state, { terminated: { exitCode: 143 } });
  });

  t.test('a missing image causes ErrImageNeverPull or ImagePullBackOff, by pull policy', async (t) => {
    api.putPod(shellPod('never', 'true', {}, { image: 'absent', imagePullPolicy: 'Never' }));
    api.putPod(shellPod('absent', 'true', {}, { image: 'absent' }));
    const waitingState = (name: string) => () => mainContainerStatus(api.pod(name))?.state?.waiting;
    await eventually('the status has a message', () => waitingState('never')()?.message !== undefined);
    t.strictSame(waitingState('never')(), {
      reason: 'ErrImageNeverPull',
      message: 'Container image "absent" is not present with pull policy of Never',
    });
    const backoffState = await eventually('the container is in ImagePullBackOff', () => {
      const state = waitingState('absent')();
      return state?.reason === 'ImagePullBackOff' && state;
    });
    t.match(
      backoffState.message,
      /^Back-off pulling image "absent": ErrImagePull: failed to pull and unpack image/,
    );
    t.equal(api.pod('absent')?.status?.phase, 'Pending');
    const writeCount = api.writes.length;
    await world.timers.sleep(700);
    t.equal(api.writes.length, writeCount, 'nothing is written during the back-off');
    const pullEvents = api.writes.filter(({ body }) => body.message === 'Pulling image "absent"');
    t.equal(pullEvents.length, 1, 'one pull until the back-off is over');
  });
});

t.test('a failed status call right after a container starts does not count as a failed start', async (t) => {
  const api = new PodApi();
  const kubelet = await startKubelet(freshDirectory(), api);
  t.teardown(() => kubelet.destroy());
  const { runtime } = kubelet;
  const realContainerStatus = runtime.ContainerStatus.bind(runtime);
  let failedCalls = 0;
  runtime.ContainerStatus = async (id) => {
    if (failedCalls > 0) return realContainerStatus(id);
    failedCalls += 1;
    throw new RuntimeError('context deadline exceeded');
  };
  const readinessProbe = { exec: { command: ['true'] }, periodSeconds: 1 };
  api.putPod(shellPod('busy', 'exec sleep 60', {}, { readinessProbe }));
  await eventually('the pod is ready', () => mainContainerStatus(api.pod('busy'))?.ready === true);
  t.equal(failedCalls, 1);
  t.notOk(api.eventReasons().includes('Failed'));
});

t.test('a restarted kubelet restarts a container with the last files of a deleted ConfigMap', async (t) => {
  const directory = freshDirectory();
  const api = new PodApi();
  const metadata = { namespace: 'default', name: 'settings' };
  api.put('configmaps', { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { color: 'blue' } });
  const volumes = [{ name: 'settings', configMap: { name: 'settings' } }];
  api.putPod(
    shellPod(
      'web',
      'sleep 30',
      { volumes },
      { volumeMounts: [{ name: 'settings', mountPath: '/settings' }] },
    ),
  );
  const firstKubelet = await startKubelet(directory, api);
  await eventually('it runs', () => mainContainerStatus(api.pod('web'))?.state?.running);
  await firstKubelet.stop();
  api.remove('configmaps', 'default/settings');
  const kubelet = await startKubelet(directory, api);
  t.teardown(() => kubelet.destroy());
  await eventually('the refresh fails', () => api.eventReasons().includes('FailedMount'));
  await kubelet.runtime.StopContainer('uid-web_main_0', 0);
  await eventually('it runs again', () => mainContainerStatus(api.pod('web'))?.restartCount === 1);
  const bytes = await world.disk.readFile(`${directory}/node/pods/uid-web/volumes/settings/color`);
  t.equal(new TextDecoder().decode(bytes), 'blue');
});

t.test('a restarted kubelet removes no sandbox before it has read the static pods', async (t) => {
  const directory = freshDirectory();
  const api = new PodApi();
  api.put('nodes', { apiVersion: 'v1', kind: 'Node', metadata: { name: 'node-1' } });
  await world.disk.makeDirectory(`${directory}/manifests`);
  const manifest = { ...shellPod('web', 'sleep 30'), metadata: { name: 'web' } };
  await world.disk.writeFileAtomic(`${directory}/manifests/web.json`, JSON.stringify(manifest));
  const firstKubelet = await startKubelet(directory, api);
  await eventually('it runs', () => api.eventReasons().includes('Started'));
  const [container] = await firstKubelet.runtime.ListContainers();
  await firstKubelet.stop();

  const list = world.disk.list.bind(world.disk);
  t.capture(world.disk, 'list', async (path: string) => {
    if (path.endsWith('/manifests')) await world.timers.sleep(300);
    return list(path);
  });
  const kubelet = await startKubelet(directory, api);
  t.teardown(() => kubelet.destroy());
  await eventually('the manifest is read', () => kubelet.loop.pod('default/web-node-1'));
  t.match(await kubelet.runtime.ListContainers(), [
    { state: 'CONTAINER_RUNNING', startedAtMs: container?.startedAtMs },
  ]);
});
