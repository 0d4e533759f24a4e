import { newestVersion, oldestVersion, type Pod } from '@kubelab/api';
import { silentTelemetry } from '@kubelab/telemetry';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { RuntimeError } from '../../src/runtime/cri.js';
import { virtualKubelet } from '../virtual-kubelet.js';

/**
 * Tests the kubelet's rules for a single pod in virtual time: what it starts, stops and reports, and when.
 */
const behaviorAnnotation = (key: string, value: string, container?: string) => ({
  [`${container === undefined ? '' : `${container}.`}hollow.kubelab.dev/${key}`]: value,
});
const failedExec = { exitCode: 1, output: 'no', timedOut: false };
const mainStatus = (pod: Pod | undefined) => pod?.status?.containerStatuses?.[0];
const conditionOf = (pod: Pod | undefined, type: string) =>
  pod?.status?.conditions?.find((condition) => condition.type === type);
const createContainer = (overrides: object = {}) => ({ name: 'main', image: 'web', ...overrides });
const execAction = (command: string) => ({ exec: { command: [command] } });

t.test('init containers run in sequence and sidecars keep running; then app containers start', async (t) => {
  const kubelet = virtualKubelet();
  const initContainers = [
    { name: 'one', image: 'x' },
    {
      name: 'side',
      image: 'x',
      restartPolicy: 'Always',
      startupProbe: { ...execAction('up'), periodSeconds: 2 },
    },
    { name: 'two', image: 'x' },
  ];
  let probeCount = 0;
  kubelet.runtime.execHandlers.set('up', () => {
    probeCount += 1;
    return probeCount > 1 ? { exitCode: 0, output: '', timedOut: false } : failedExec;
  });
  const runDurations = {
    ...behaviorAnnotation('run-duration', '2s', 'one'),
    ...behaviorAnnotation('run-duration', '3s', 'two'),
  };
  kubelet.addPod('web', { initContainers }, runDurations);
  await kubelet.advanceTime(1_000);
  t.match(conditionOf(kubelet.pod('web'), 'Initialized'), {
    status: 'False',
    message: 'containers with incomplete status: [one side two]',
  });
  await kubelet.advanceTime(20_000);
  // The fake runtime records each start as `<time in ms> start <container>_<attempt>`.
  const startCalls = kubelet.runtime.calls.filter((line) => line.includes(' start '));
  t.strictSame(
    startCalls.map((line) => line.split(' ')[2]),
    ['one_0', 'side_0', 'two_0', 'main_0'],
  );
  const startMsOf = (name: string) => Number(startCalls.find((line) => line.includes(name))?.split(' ')[0]);
  t.ok(startMsOf('side') - startMsOf('one') >= 2_000);
  t.ok(startMsOf('two') - startMsOf('side') >= 2_000, 'the next init container waits for the startup probe');
  t.ok(startMsOf('main') - startMsOf('two') >= 3_000);
  t.equal(kubelet.pod('web')?.status?.phase, 'Running');
  kubelet.stop();
});

t.test('a failed init container restarts with back-off; with Never the pod fails', async (t) => {
  const kubelet = virtualKubelet();
  const initContainers = [{ name: 'setup', image: 'x' }];
  const failureAnnotations = {
    ...behaviorAnnotation('run-duration', '1s', 'setup'),
    ...behaviorAnnotation('exit-code', '1', 'setup'),
  };
  kubelet.addPod('again', { initContainers }, failureAnnotations);
  kubelet.addPod('never', { initContainers, restartPolicy: 'Never' }, failureAnnotations);
  await kubelet.advanceTime(20_000);
  t.equal(kubelet.pod('never')?.status?.phase, 'Failed');
  t.match(kubelet.pod('again')?.status, {
    phase: 'Pending',
    initContainerStatuses: [{ restartCount: 2, state: { waiting: { reason: 'CrashLoopBackOff' } } }],
  });
  t.notOk(kubelet.runtime.calls.some((line) => line.includes('start main')));
  kubelet.stop();
});

t.test('restartPolicy and the exit code determine the pod phase and the restart count', async (t) => {
  // Each row has the restart policy, the exit code, the expected phase and the expected restart count.
  const cases = [
    ['Always', '0', 'Running', 1],
    ['Always', '1', 'Running', 1],
    ['OnFailure', '0', 'Succeeded', 0],
    ['OnFailure', '1', 'Running', 1],
    ['Never', '0', 'Succeeded', 0],
    ['Never', '1', 'Failed', 0],
  ] as const;
  for (const [restartPolicy, exitCode, phase, restartCount] of cases) {
    const kubelet = virtualKubelet();
    kubelet.addPod(
      'p',
      { restartPolicy },
      { ...behaviorAnnotation('run-duration', '2s'), ...behaviorAnnotation('exit-code', exitCode) },
    );
    await kubelet.advanceTime(3_000);
    const name = `${restartPolicy}, exit code ${exitCode}`;
    t.equal(kubelet.pod('p')?.status?.phase, phase, name);
    t.equal(mainStatus(kubelet.pod('p'))?.restartCount, restartCount, name);
    kubelet.stop();
  }
});

t.test('sidecars stop after the containers in reverse order, within one grace period', async (t) => {
  const kubelet = virtualKubelet();
  const initContainers = ['a', 'b'].map((name) => ({ name, image: 'x', restartPolicy: 'Always' }));
  const stopDelays = {
    ...behaviorAnnotation('stop-delay', '4s', 'main'),
    ...behaviorAnnotation('stop-delay', '3s', 'b'),
  };
  kubelet.addPod('web', { initContainers }, stopDelays);
  await kubelet.advanceTime(2_000);
  kubelet.runtime.calls.length = 0;
  const deletedAtMs = kubelet.simulation.nowMs;
  kubelet.deletePod('web', 10);
  await kubelet.advanceTime(20_000);
  t.notOk(kubelet.pod('web'));
  const stopCalls = kubelet.runtime.calls
    .filter((line) => line.includes(' stop '))
    .map((line) => line.split(' '))
    .map(([ms, , name, grace]) => [
      name,
      Math.round((Number(ms) - deletedAtMs) / 1000),
      Math.round(Number(grace) / 1000),
    ]);
  // Each row has the container, the seconds since the deletion, and the remaining grace period in seconds.
  t.strictSame(stopCalls, [
    ['main_0', 0, 10],
    ['b_0', 4, 6],
    ['a_0', 7, 3],
  ]);
  kubelet.stop();
});

t.test('a container crash is traced even if the first status of the pod is already Failed', async (t) => {
  const { tracer } = silentTelemetry(createRealWorld({ host: 'test' }), 'kubelet', 'node-1');
  // A step is an entry in a trace, such as `container.crashed`.
  const recordedSteps = t.capture(tracer, 'recordStep');
  // The kubelet has the default resources and Kubernetes version, and strict mode is off.
  const kubelet = virtualKubelet(undefined, undefined, false, tracer);
  const originalStart = kubelet.runtime.StartContainer.bind(kubelet.runtime);
  // Delay the start call, so that the container exits before the first status write.
  kubelet.runtime.StartContainer = (id) => originalStart(id).then(() => kubelet.world.timers.sleep(2_000));
  const exitAnnotations = {
    ...behaviorAnnotation('run-duration', '1s'),
    ...behaviorAnnotation('exit-code', '3'),
  };
  kubelet.addPod(
    'job',
    { restartPolicy: 'Never', containers: [{ name: 'main', image: 'a' }] },
    exitAnnotations,
  );
  await kubelet.advanceTime(5_000);
  t.equal(kubelet.pod('job')?.status?.phase, 'Failed');
  t.equal(recordedSteps().filter(({ args }) => args[0].kind === 'container.crashed').length, 1);
  kubelet.stop();
});

t.test('a job with a sidecar is complete when its container has exited', async (t) => {
  const kubelet = virtualKubelet();
  const initContainers = [{ name: 'side', image: 'x', restartPolicy: 'Always' }];
  kubelet.addPod(
    'job',
    { initContainers, restartPolicy: 'Never' },
    behaviorAnnotation('run-duration', '2s', 'main'),
  );
  await kubelet.advanceTime(5_000);
  t.equal(kubelet.pod('job')?.status?.phase, 'Succeeded');
  t.match(kubelet.pod('job')?.status?.initContainerStatuses, [
    { restartCount: 0, state: { terminated: {} } },
  ]);
  await kubelet.advanceTime(30_000);
  t.equal(kubelet.runtime.calls.filter((line) => line.includes('start side')).length, 1);
  kubelet.stop();
});

t.test('probes honor their thresholds and the probe-level termination grace period', async (t) => {
  const kubelet = virtualKubelet();
  let isLive = true;
  let isReady = false;
  kubelet.runtime.execHandlers.set('live', () => (isLive ? { ...failedExec, exitCode: 0 } : failedExec));
  kubelet.runtime.execHandlers.set('ready', () => (isReady ? { ...failedExec, exitCode: 0 } : failedExec));
  const livenessProbe = {
    ...execAction('live'),
    periodSeconds: 5,
    failureThreshold: 2,
    terminationGracePeriodSeconds: 7,
  };
  const readinessProbe = { ...execAction('ready'), periodSeconds: 2, successThreshold: 2 };
  kubelet.addPod('web', { containers: [createContainer({ livenessProbe, readinessProbe })] });
  await kubelet.advanceTime(10_000);
  t.match(conditionOf(kubelet.pod('web'), 'Ready'), { status: 'False', reason: 'ContainersNotReady' });
  isReady = true;
  await kubelet.advanceTime(6_000);
  t.equal(conditionOf(kubelet.pod('web'), 'Ready')?.status, 'True');
  isLive = false;
  await kubelet.advanceTime(5_500);
  t.equal(mainStatus(kubelet.pod('web'))?.restartCount, 0, 'one failure is below the threshold');
  await kubelet.advanceTime(6_000);
  t.equal(mainStatus(kubelet.pod('web'))?.restartCount, 1);
  // A recorded stop call ends with the grace period in milliseconds.
  t.ok(kubelet.runtime.calls.some((line) => line.endsWith('stop main_0 7000')));
  const events = kubelet.events();
  t.ok(events.includes('Unhealthy: Liveness probe failed: no'));
  t.ok(events.includes('Killing: Container main failed liveness probe, will be restarted'));
  kubelet.stop();
});

t.test('a pod is Ready only if its readiness gates are true', async (t) => {
  const kubelet = virtualKubelet();
  kubelet.addPod('web', { readinessGates: [{ conditionType: 'example.com/lb' }] });
  await kubelet.advanceTime(1_000);
  t.equal(conditionOf(kubelet.pod('web'), 'ContainersReady')?.status, 'True');
  t.match(conditionOf(kubelet.pod('web'), 'Ready'), {
    status: 'False',
    reason: 'ReadinessGatesNotReady',
    message: 'corresponding condition of pod readiness gate "example.com/lb" does not exist.',
  });
  kubelet.api.changePod('web', (pod) => {
    const conditions = [...(pod.status?.conditions ?? []), { type: 'example.com/lb', status: 'True' }];
    return { ...pod, status: { ...pod.status, conditions } };
  });
  await kubelet.advanceTime(1_000);
  t.equal(conditionOf(kubelet.pod('web'), 'Ready')?.status, 'True');
  t.equal(conditionOf(kubelet.pod('web'), 'example.com/lb')?.status, 'True');
  kubelet.stop();
});

t.test('preStop uses up the grace period, but at least two seconds are left', async (t) => {
  const kubelet = virtualKubelet();
  const withPreStopSleep = (seconds: number) => ({
    containers: [createContainer({ lifecycle: { preStop: { sleep: { seconds } } } })],
  });
  kubelet.addPod('short', withPreStopSleep(3));
  kubelet.addPod('long', withPreStopSleep(60));
  await kubelet.advanceTime(1_000);
  kubelet.deletePod('short', 10);
  kubelet.deletePod('long', 10);
  await kubelet.advanceTime(15_000);
  const gracePeriods = kubelet.runtime.calls
    .filter((line) => line.includes(' stop '))
    .map((line) => line.split(' ')[3]);
  t.strictSame(gracePeriods, ['7000', '2000']);
  kubelet.stop();
});

t.test('a second deletion shortens the grace period, even during the preStop hook', async (t) => {
  const kubelet = virtualKubelet();
  kubelet.addPod('web', {
    containers: [createContainer({ lifecycle: { preStop: { sleep: { seconds: 20 } } } })],
  });
  await kubelet.advanceTime(1_000);
  for (const graceSeconds of [30, 30, 3]) {
    t.notMatch(kubelet.runtime.calls.join(), ' stop ');
    kubelet.deletePod('web', graceSeconds);
    await kubelet.advanceTime(4_000);
  }
  t.match(kubelet.runtime.calls.join(), ' stop main_0 3000');
  t.equal(kubelet.pod('web'), undefined);
  await kubelet.advanceTime(30_000);
  kubelet.stop();
});

t.test('activeDeadlineSeconds terminates a pod permanently', async (t) => {
  const kubelet = virtualKubelet();
  kubelet.addPod('late', { activeDeadlineSeconds: 5 });
  await kubelet.advanceTime(4_000);
  t.equal(kubelet.pod('late')?.status?.phase, 'Running');
  await kubelet.advanceTime(2_000);
  t.match(kubelet.pod('late')?.status, { phase: 'Failed', reason: 'DeadlineExceeded' });
  await kubelet.advanceTime(60_000);
  t.equal(kubelet.runtime.calls.filter((line) => line.includes(' start ')).length, 1);
  kubelet.stop();
});

t.test('an ephemeral container is added to a running pod, and runs once', async (t) => {
  const kubelet = virtualKubelet();
  kubelet.addPod('web', {}, behaviorAnnotation('run-duration', '3s', 'debug'));
  await kubelet.advanceTime(1_000);
  kubelet.updatePod('web', { ephemeralContainers: [{ name: 'debug', image: 'busybox' }] });
  await kubelet.advanceTime(1_000);
  t.match(kubelet.pod('web')?.status?.ephemeralContainerStatuses, [
    { name: 'debug', state: { running: {} } },
  ]);
  await kubelet.advanceTime(30_000);
  t.match(kubelet.pod('web')?.status, {
    phase: 'Running',
    containerStatuses: [{ restartCount: 0, ready: true }],
    ephemeralContainerStatuses: [{ restartCount: 0, state: { terminated: { exitCode: 0 } } }],
  });
  kubelet.stop();
});

t.test('starting a container records Pulled, Created and Started events in order', async (t) => {
  const kubelet = virtualKubelet();
  kubelet.addPod('web', {});
  await kubelet.advanceTime(1_000);
  t.strictSame(kubelet.events(), [
    'Pulled: Container image "web" already present on machine',
    'Created: Created container: main',
    'Started: Started container main',
  ]);
  kubelet.stop();
});

t.test('an evicted pod fails immediately with reason Evicted, and is not started again', async (t) => {
  const kubelet = virtualKubelet();
  kubelet.addPod('web', {}, behaviorAnnotation('stop-delay', '20s'));
  await kubelet.advanceTime(1_000);
  kubelet.evict('web', 'The node was low on resource: memory.');
  await kubelet.advanceTime(30_000);
  t.match(kubelet.pod('web')?.status, {
    phase: 'Failed',
    reason: 'Evicted',
    message: 'The node was low on resource: memory.',
    containerStatuses: [{ state: { terminated: { exitCode: 137 } }, restartCount: 0 }],
  });
  t.match(conditionOf(kubelet.pod('web'), 'DisruptionTarget'), {
    status: 'True',
    reason: 'TerminationByKubelet',
  });
  t.ok(kubelet.runtime.calls.some((line) => line.endsWith('stop main_0 0')));
  kubelet.stop();
});

t.test('the kubelet restores a Ready condition that another client set to False', async (t) => {
  const kubelet = virtualKubelet();
  kubelet.addPod('web', {});
  await kubelet.advanceTime(2_000);
  t.equal(conditionOf(kubelet.pod('web'), 'Ready')?.status, 'True');
  const conditions = (kubelet.pod('web')?.status?.conditions ?? []).map((condition) =>
    condition.type === 'Ready' ? { ...condition, status: 'False' } : condition,
  );
  await kubelet.api.request({
    method: 'PATCH',
    path: '/api/v1/namespaces/default/pods/web/status',
    headers: { 'content-type': 'application/merge-patch+json' },
    body: new TextEncoder().encode(JSON.stringify({ status: { conditions } })),
  });
  t.equal(conditionOf(kubelet.pod('web'), 'Ready')?.status, 'False');
  await kubelet.advanceTime(2_000);
  t.equal(conditionOf(kubelet.pod('web'), 'Ready')?.status, 'True');
  const writeCount = kubelet.api.writes.length;
  await kubelet.advanceTime(60_000);
  t.equal(kubelet.api.writes.length, writeCount, 'no further status is written');
  kubelet.stop();
});

const withRestartAllRule = (operator: string, exitCode: number) => ({
  restartPolicyRules: [{ action: 'RestartAllContainers', exitCodes: { operator, values: [exitCode] } }],
});

t.test('RestartAllContainers restarts containers in order, even across a kubelet restart', async (t) => {
  const kubelet = virtualKubelet();
  const sidecar = createContainer({
    name: 'side',
    restartPolicy: 'Always',
    ...withRestartAllRule('NotIn', 7),
  });
  const containers = [
    createContainer({ lifecycle: { preStop: execAction('bye') } }),
    createContainer({ name: 'short' }),
  ];
  kubelet.addPod(
    'job',
    { restartPolicy: 'Never', initContainers: [createContainer({ name: 'init' }), sidecar], containers },
    {
      ...behaviorAnnotation('run-duration', '2s', 'init'),
      ...behaviorAnnotation('failures', '1', 'side'),
      ...behaviorAnnotation('run-duration', '5s', 'main'),
      ...behaviorAnnotation('run-duration', '100ms', 'short'),
    },
  );
  await kubelet.advanceTime(4_000);
  t.match(mainStatus(kubelet.pod('job')), {
    state: { waiting: { reason: 'RestartingAllContainers' } },
    lastState: { terminated: { exitCode: 137 } },
  });
  t.equal(kubelet.pod('job')?.status?.phase, 'Running');
  t.match(JSON.stringify(kubelet.api.writes.map(({ body }) => body)), 'RestartAllContainersStarted');
  kubelet.restart();
  await kubelet.advanceTime(30_000);
  t.equal(
    kubelet.runtime.calls.map((line) => line.replace(/^\S+ (start )?/, '')).join(', '),
    'init_0, side_0, main_0, short_0, stop main_0 0, init_1, side_1, main_1, short_1, stop side_1 30000',
  );
  t.has(conditionOf(kubelet.pod('job'), 'AllContainersRestarting'), {
    status: 'False',
    reason: 'PodCompleted',
  });
  kubelet.stop();
});

t.test('restarts of all containers have a back-off', async (t) => {
  const kubelet = virtualKubelet();
  kubelet.addPod(
    'job',
    { restartPolicy: 'Never', containers: [createContainer(withRestartAllRule('In', 1))] },
    behaviorAnnotation('failures', '99'),
  );
  await kubelet.advanceTime(25_000);
  t.match(mainStatus(kubelet.pod('job')), {
    restartCount: 2,
    state: { waiting: { reason: 'CrashLoopBackOff' } },
  });
  kubelet.stop();
});

t.test('a restarted kubelet keeps pods ready until a probe fails, from 1.35 on', async (t) => {
  for (const version of [oldestVersion, newestVersion]) {
    const kubelet = virtualKubelet(undefined, version);
    kubelet.addPod('web', {
      containers: [createContainer({ readinessProbe: { ...execAction('ready'), periodSeconds: 2 } })],
    });
    await kubelet.advanceTime(1_000);
    kubelet.runtime.execHandlers.set('ready', () => failedExec);
    kubelet.restart();
    await kubelet.advanceTime(1_000);
    t.equal(mainStatus(kubelet.pod('web'))?.ready, version === newestVersion);
    await kubelet.advanceTime(5_000);
    t.equal(mainStatus(kubelet.pod('web'))?.ready, false);
    kubelet.stop();
  }
});

t.test('the resources of a pod and of an init container are resized if the node has room', async (t) => {
  const kubelet = virtualKubelet({ cpu: '2' }, newestVersion);
  const withCpu = (amount: string) => ({ resources: { requests: { cpu: amount }, limits: { cpu: amount } } });
  const withInitCpu = (amount: string) => ({
    initContainers: [createContainer({ name: 'init', ...withCpu(amount) })],
  });
  kubelet.addPod('whole', withCpu('500m'));
  kubelet.addPod('init', withInitCpu('500m'));
  for (const amount of ['500m', '1', '3']) {
    kubelet.updatePod('whole', withCpu(amount));
    kubelet.updatePod('init', withInitCpu(amount));
    await kubelet.advanceTime(1_000);
  }
  kubelet.restart();
  await kubelet.advanceTime(1_000);
  t.strictSame(
    kubelet.runtime.calls
      .join()
      .match(/update \w+ cpu \d+/g)
      ?.sort(),
    ['update init_0 cpu 100000', 'update main_0 cpu 100000'],
  );
  t.has(kubelet.pod('whole')?.status, { allocatedResources: { cpu: '1' }, ...withCpu('1') });
  for (const name of ['whole', 'init'])
    t.has(conditionOf(kubelet.pod(name), 'PodResizePending'), { reason: 'Infeasible' });
  kubelet.stop();
});

t.test('a pod reports that its image is being unpacked', async (t) => {
  const kubelet = virtualKubelet();
  const { runtime, world } = kubelet;
  const image = await runtime.PullImage('web');
  runtime.ImageStatus = () => world.timers.sleep(20_000).then(() => image);
  kubelet.addPod('web', {});
  await kubelet.advanceTime(3_000);
  t.equal(mainStatus(kubelet.pod('web'))?.state?.waiting?.reason, 'ContainerCreating');
  await kubelet.advanceTime(19_000);
  t.equal(kubelet.pod('web')?.status?.phase, 'Running');
  t.equal(kubelet.events().filter((line) => line.includes('Unpacking image')).length, 1);
});

for (const [message, outcome, restartCount] of [
  ['executable file not found', 'errored and resulted in unknown state', 0],
  ['cannot exec in a paused container', 'failed', 1],
] as const)
  t.test(`a liveness probe whose command is not run: ${message}`, async (t) => {
    const kubelet = virtualKubelet();
    t.teardown(() => kubelet.stop());
    kubelet.runtime.ExecSync = () => Promise.reject(new RuntimeError(message));
    kubelet.addPod('web', { containers: [createContainer({ livenessProbe: execAction('live') })] });
    await kubelet.advanceTime(35_000);
    t.equal(mainStatus(kubelet.pod('web'))?.restartCount, restartCount);
    t.ok(kubelet.events().includes(`Unhealthy: Liveness probe ${outcome}: ${message}`));
  });
