// Conformance checks for pod lifecycle, RuntimeClasses, taint eviction, probes, hooks and resizing. Each
// check receives a `Lab`: an API client with a separate namespace, named `lab.id`. Cluster-scoped objects are
// also named `lab.id`, and test pods are named `pod` by default.

import { propertiesOf } from '@kubelab/world/helpers';
import WebSocket from 'ws';
import type { ApiObject } from '../api-object.js';
import { type ConformanceCheck, checkFactoryFor } from '../contract.js';
import type { Lab } from '../lab.js';
import { absent, expect, fieldAt, formatValue } from '../match.js';
import { createUnscheduledPod, exec, readLog, runInPod, startPod, untilRunning } from '../pods.js';
import { checkStatusSubresource, testCondition } from '../verbs.js';

const baseCheck = checkFactoryFor('node');
const check = (title: string, run: (lab: Lab) => Promise<void>) => baseCheck(title, run);
const checkOnNodes = (title: string, run: (lab: Lab) => Promise<void>) =>
  baseCheck(title, run, { needs: ['nodes'] });

const podApiChecks: readonly ConformanceCheck[] = [
  checkOnNodes('a watch tells a pod from creation to deletion', async (lab) => {
    const labelSelector = 'app=pod';
    const watch = await lab.watch('pods', { labelSelector });
    await startPod(lab, { spec: { terminationGracePeriodSeconds: 1 } });
    await watch.until({ type: 'ADDED' });
    await watch.until({ object: { status: { phase: 'Running' } } });
    await lab.remove('pods', 'pod');
    await watch.until({ type: 'MODIFIED', object: { metadata: { deletionTimestamp: /./ } } });
    await watch.until({ type: 'DELETED' });
    expect((await lab.list('pods', { labelSelector })).items, []);
  }),
  check('a pod is selected by its new label', async (lab) => {
    await createUnscheduledPod(lab);
    const relabel = (current: ApiObject) => ({
      ...current,
      metadata: { ...current.metadata, labels: { time: 'later' } },
    });
    await lab.replace('pods', 'pod', relabel);
    expect((await lab.list('pods', { labelSelector: 'time=later' })).items, [{}]);
  }),
  check('pods are deleted together by label', async (lab) => {
    const metadata = (name: string) => ({ name, labels: { group: name === 'c' ? 'stays' : 'goes' } });
    for (const name of ['a', 'b', 'c']) await createUnscheduledPod(lab, { metadata: metadata(name) });
    await lab.removeByLabel('pods', 'group=goes');
    await lab.untilListMatches('pods', undefined, [{ metadata: { name: 'c' } }]);
  }),
  check("a pod's status takes a message", async (lab) => {
    await createUnscheduledPod(lab);
    const status = { message: 'from a client', reason: 'Checked' };
    expect(await lab.patch('pods', 'pod', { status }, { sub: 'status' }), { status });
  }),
  check('pods live from creation to deletion, with their status', async (lab) => {
    await createUnscheduledPod(lab);
    const change = {
      metadata: { labels: { lab: lab.id } },
      spec: { containers: [{ name: 'main', image: 'busybox:1.37' }] },
    };
    expect(await lab.patch('pods', 'pod', change, { type: 'strategic' }), change);
    await checkStatusSubresource(lab, 'pods', 'pod', { conditions: [{ ...testCondition, type: 'Ready' }] });
    await lab.removeByLabel('pods', `lab=${lab.id}`);
    await lab.untilGone('pods', 'pod');
  }),
];

/** Kubernetes' suite checks pod generations from 1.35 on. */
const generationChecks: readonly ConformanceCheck[] = [
  baseCheck(
    "a pod's generation counts its deletion",
    async (lab) => {
      const metadata = { name: 'pod', generation: 100, finalizers: ['example.com/lab'] };
      lab.onTeardown(() => lab.patch('pods', 'pod', { metadata: { finalizers: null } }));
      expect(
        await createUnscheduledPod(lab, {
          metadata,
          spec: { nodeName: 'none', terminationGracePeriodSeconds: 30 },
        }),
        {
          metadata: { generation: 1 },
        },
      );
      await lab.remove('pods', 'pod');
      expect(await lab.read('pods', 'pod'), { metadata: { generation: 2 } });
      await lab.patch('pods', 'pod', { metadata: { finalizers: null } });
      await lab.remove('pods', 'pod', { gracePeriodSeconds: 0 });
    },
    { sinceMinorVersion: 35 },
  ),
  ...[5, 500].map((generation) =>
    baseCheck(
      `a pod's generation counts ${generation === 5 ? 'changes of its spec only' : 'hundreds of changes'}`,
      async (lab) => {
        expect(await startPod(lab), { metadata: { generation: 1 } });
        await untilRunning(lab);
        for (let step = 2; step <= generation; step += 1)
          await lab.patch('pods', 'pod', { spec: { activeDeadlineSeconds: 10_000 - step } });
        await lab.patch('pods', 'pod', { metadata: { labels: { step: 'last' } } });
        await lab.untilMatches(
          'pods',
          'pod',
          { metadata: { generation }, status: { observedGeneration: generation } },
          10_000,
        );
      },
      { needs: ['nodes'], sinceMinorVersion: 35 },
    ),
  ),
];

const runtimeClassChecks: readonly ConformanceCheck[] = [
  check('a pod with a deleted RuntimeClass is refused', async (lab) => {
    await lab.create('runtimeclasses', { handler: 'lab' });
    await lab.remove('runtimeclasses');
    await lab.retryUntilNoProblem(async () => {
      const spec = { runtimeClassName: lab.id };
      const response = await createUnscheduledPod(lab, { name: `try-${Date.now()}`, spec }).catch(
        (error: Error) => error,
      );
      return response instanceof Error && / 403 /.test(response.message) ? undefined : 'accepted';
    }, 'the pod');
  }),
  check('a pod with an unknown RuntimeClass is refused', async (lab) => {
    await lab.expectRejected(403, /./, createUnscheduledPod(lab, { spec: { runtimeClassName: 'none' } }));
  }),
  ...[undefined, { podFixed: { cpu: '10m', memory: '1Mi' } }].map((overhead) =>
    checkOnNodes(
      `a pod with a RuntimeClass ${overhead === undefined ? 'without' : 'with'} overhead is scheduled`,
      async (lab) => {
        await lab.create('runtimeclasses', {
          handler: 'runc',
          ...(overhead === undefined ? {} : { overhead }),
        });
        await lab.sleep(500);
        const createdPod = await startPod(lab, { spec: { runtimeClassName: lab.id } });
        expect(createdPod, { spec: { overhead: overhead?.podFixed ?? absent } });
        await lab.untilMatches('pods', 'pod', { spec: { nodeName: /./ } });
      },
    ),
  ),
];

const noKubeletTaint = { key: 'no-kubelet', effect: 'NoSchedule' };

/** Creates a Node without a kubelet, and pods on it that tolerate its taint for the given seconds. */
async function createTaintedNode(
  lab: Lab,
  tolerationSecondsByPod: Readonly<Record<string, number>>,
): Promise<void> {
  await lab.create('nodes', { metadata: { labels: { lab: lab.id } }, spec: { taints: [noKubeletTaint] } });
  for (const [name, tolerationSeconds] of Object.entries(tolerationSecondsByPod)) {
    const toleration = { key: 'lab', operator: 'Exists', effect: 'NoExecute', tolerationSeconds };
    const defaultTolerations = ['not-ready', 'unreachable'].map((key) => ({
      key: `node.kubernetes.io/${key}`,
      operator: 'Exists',
    }));
    await createUnscheduledPod(lab, {
      name,
      spec: { nodeName: lab.id, tolerations: [toleration, ...defaultTolerations] },
    });
  }
  await setTaint(lab, true);
}

async function setTaint(lab: Lab, isTainted: boolean): Promise<void> {
  const labTaint = { key: 'lab', value: 'yes', effect: 'NoExecute' };
  await lab.replace('nodes', lab.id, (node) => {
    const allTaints = (fieldAt(node, 'spec.taints') ?? []) as { key: string }[];
    const otherTaints = allTaints.filter(({ key }) => key !== 'lab');
    return {
      ...node,
      spec: { ...propertiesOf(node.spec), taints: isTainted ? [...otherTaints, labTaint] : otherTaints },
    };
  });
}

const evictionChecks: readonly ConformanceCheck[] = [
  check('pods leave a tainted node each in their time', async (lab) => {
    await createTaintedNode(lab, { soon: 2, later: 7 });
    const startedAtMs = performance.now();
    await lab.untilGone('pods', 'soon');
    expect(performance.now() - startedAtMs, (ms: number) => ms > 1_500, 'the time of the first');
    expect(await lab.read('pods', 'later'), { metadata: { deletionTimestamp: absent } });
    await lab.untilGone('pods', 'later');
    expect(performance.now() - startedAtMs, (ms: number) => ms > 6_500, 'the time of the second');
  }),
  check('a pod stays when the taint goes in time', async (lab) => {
    await createTaintedNode(lab, { stays: 3 });
    await lab.sleep(1_000);
    await setTaint(lab, false);
    await lab.sleep(4_000);
    expect(await lab.read('pods', 'stays'), { metadata: { deletionTimestamp: absent } });
  }),
];

const restartCountMatching = (test: (count: number) => boolean) => ({
  status: { containerStatuses: [{ restartCount: test }] },
});
const fastProbe = { periodSeconds: 1, failureThreshold: 1, timeoutSeconds: 5 };
/** How long to observe a container that must not restart. This covers several probe periods. */
const observationMs = 4_000;

async function expectNoRestart(lab: Lab, name = 'pod'): Promise<void> {
  await untilRunning(lab, name);
  await lab.sleep(observationMs);
  expect(
    await lab.read('pods', name),
    restartCountMatching((count) => count === 0),
  );
}

/** Starts a pod, and waits until its container has restarted `count` times. */
function startAndAwaitRestart(lab: Lab, container: object, count = 1): Promise<ApiObject> {
  return startPod(lab, { container }).then(() =>
    lab.untilMatches(
      'pods',
      'pod',
      restartCountMatching((restartCount) => restartCount >= count),
      55_000,
    ),
  );
}

const serverWithLivenessProbe = (probe: object, script: string) => ({
  image: 'node:22-alpine',
  command: undefined,
  args: ['-e', `${script};process.on('SIGTERM', () => process.exit(0))`],
  livenessProbe: { ...fastProbe, initialDelaySeconds: 1, ...probe },
});
/** Adds a startup probe, so that the liveness probe begins only when the server is up. */
const serverWithStartupProbe = (probe: object, script: string) => ({
  ...serverWithLivenessProbe(probe, script),
  startupProbe: { ...probe, periodSeconds: 1, failureThreshold: 60 },
});
const httpServerScript = (code: number) =>
  `require('http').createServer((q, a) => { a.statusCode = ${code}; a.end() }).listen(8080)`;

/** Responds to every call with a `HealthCheckResponse` that says SERVING (grpc.health.v1). */
const grpcServerScript = `require('http2').createServer().on('stream', (stream) => {
  stream.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true });
  stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }));
  stream.end(Buffer.from([0, 0, 0, 0, 2, 8, 1]));
}).listen(8080)`;

const probeChecks: readonly ConformanceCheck[] = [
  checkOnNodes('a good HTTP probe restarts nothing', async (lab) => {
    await startPod(lab, {
      container: serverWithStartupProbe({ httpGet: { port: 8_080 } }, httpServerScript(200)),
    });
    await expectNoRestart(lab);
  }),
  checkOnNodes('a bad HTTP probe restarts the container', async (lab) => {
    await startAndAwaitRestart(
      lab,
      serverWithLivenessProbe({ httpGet: { port: 8_080 } }, httpServerScript(500)),
    );
  }),
  checkOnNodes('a good TCP probe restarts nothing, whatever HTTP says', async (lab) => {
    await startPod(lab, {
      container: serverWithStartupProbe({ tcpSocket: { port: 8_080 } }, httpServerScript(500)),
    });
    await expectNoRestart(lab);
  }),
  checkOnNodes('a good gRPC probe restarts nothing', async (lab) => {
    await startPod(lab, { container: serverWithStartupProbe({ grpc: { port: 8_080 } }, grpcServerScript) });
    await expectNoRestart(lab);
  }),
  checkOnNodes('a gRPC probe without a server restarts the container', async (lab) => {
    await startAndAwaitRestart(
      lab,
      serverWithLivenessProbe({ grpc: { port: 2_333 } }, httpServerScript(200)),
    );
  }),
  checkOnNodes('a good command as a probe restarts nothing', async (lab) => {
    const livenessProbe = { ...fastProbe, exec: { command: ['true'] } };
    await startPod(lab, { container: { livenessProbe } });
    await expectNoRestart(lab);
  }),
  checkOnNodes('a bad command as a probe restarts the container', async (lab) => {
    await startAndAwaitRestart(lab, { livenessProbe: { ...fastProbe, exec: { command: ['false'] } } });
  }),
  checkOnNodes('the count of restarts only rises', async (lab) => {
    await startAndAwaitRestart(lab, { livenessProbe: { ...fastProbe, exec: { command: ['false'] } } });
    let previousCount = 0;
    await lab.retryUntilNoProblem(
      async () => {
        const count = Number(
          fieldAt(await lab.read('pods', 'pod'), 'status.containerStatuses.0.restartCount'),
        );
        if (count < previousCount) throw new Error(`fell from ${previousCount} to ${count}`);
        previousCount = count;
        return count >= 3 ? undefined : `is ${count}`;
      },
      'restartCount',
      55_000,
    );
  }),
  checkOnNodes('a container is not ready before the delay of its probe', async (lab) => {
    const initialDelaySeconds = 4;
    const readinessProbe = { ...fastProbe, initialDelaySeconds, exec: { command: ['true'] } };
    await startPod(lab, { container: { readinessProbe } });
    const pod = await untilRunning(lab);
    const startedAtMs = Date.parse(
      String(fieldAt(pod, 'status.containerStatuses.0.state.running.startedAt')),
    );
    const conditions = fieldAt(pod, 'status.conditions') as { type: string; lastTransitionTime: string }[];
    const readyAtMs = Date.parse(conditions.find(({ type }) => type === 'Ready')?.lastTransitionTime ?? '');
    expect(readyAtMs - startedAtMs, (ms: number) => ms >= (initialDelaySeconds - 1) * 1_000, 'the delay');
  }),
  checkOnNodes('a failing readiness probe restarts nothing', async (lab) => {
    const readinessProbe = { ...fastProbe, exec: { command: ['false'] } };
    await startPod(lab, { container: { readinessProbe } });
    await lab.untilMatches('pods', 'pod', { status: { phase: 'Running' } });
    await lab.sleep(observationMs);
    expect(await lab.read('pods', 'pod'), {
      status: { containerStatuses: [{ ready: false, restartCount: 0 }] },
    });
  }),
];

const emptyDir = { volumes: [{ name: 'lab', emptyDir: {} }] };
const volumeMounts = [{ name: 'lab', mountPath: '/lab' }];

/** Starts a pod that logs each HTTP request, as the target of lifecycle hooks. Returns the pod's IP. */
async function startListener(lab: Lab): Promise<unknown> {
  const script = `require('http').createServer((q, a) => { console.log(q.url); a.end() }).listen(8080);process.on('SIGTERM', () => process.exit(0))`;
  const container = { image: 'node:22-alpine', command: undefined, args: ['-e', script] };
  const readinessProbe = { ...fastProbe, tcpSocket: { port: 8_080 } };
  await startPod(lab, { name: 'listener', container: { ...container, readinessProbe } });
  return fieldAt(await untilRunning(lab, 'listener'), 'status.podIP');
}

async function untilRequested(lab: Lab, path: string): Promise<void> {
  await lab.retryUntilNoProblem(async () => {
    const text = await readLog(lab, 'listener');
    return text.includes(path) ? undefined : `heard ${formatValue(text)}`;
  }, path);
}

const hookChecks: readonly ConformanceCheck[] = [
  checkOnNodes('a command runs after the start', async (lab) => {
    const lifecycle = { postStart: { exec: { command: ['touch', '/lab/started'] } } };
    await startPod(lab, { container: { lifecycle, volumeMounts }, spec: emptyDir });
    await untilRunning(lab);
    expect((await exec(lab, ['ls', '/lab/started'])).status, { status: 'Success' });
  }),
  checkOnNodes('a request is sent after the start', async (lab) => {
    const host = await startListener(lab);
    const lifecycle = { postStart: { httpGet: { host, port: 8_080, path: '/started' } } };
    await startPod(lab, { container: { lifecycle } });
    await untilRequested(lab, '/started');
  }),
  checkOnNodes('a command runs before the end', async (lab) => {
    const host = await startListener(lab);
    const lifecycle = {
      preStop: { exec: { command: ['wget', '-q', '-O', '-', `http://${host}:8080/ends`] } },
    };
    await startPod(lab, { container: { lifecycle }, spec: { terminationGracePeriodSeconds: 5 } });
    await untilRunning(lab);
    await lab.remove('pods', 'pod');
    await untilRequested(lab, '/ends');
    await lab.untilGone('pods', 'pod');
  }),
  checkOnNodes('a request is sent before the end', async (lab) => {
    const host = await startListener(lab);
    const lifecycle = { preStop: { httpGet: { host, port: 8_080, path: '/ends' } } };
    await startPod(lab, { container: { lifecycle }, spec: { terminationGracePeriodSeconds: 5 } });
    await untilRunning(lab);
    await lab.remove('pods', 'pod');
    await untilRequested(lab, '/ends');
    await lab.untilGone('pods', 'pod');
  }),
];

async function checkResize(
  lab: Lab,
  sendResize: (resources: object) => Promise<ApiObject>,
  cpu: string,
): Promise<void> {
  const resources = (amount: string) => ({ requests: { cpu: amount }, limits: { cpu: amount } });
  await startPod(lab, { container: { resources: resources('2m') } });
  await untilRunning(lab);
  const expectedSpec = { containers: [{ resources: resources(cpu) }] };
  expect(await sendResize(resources(cpu)), { spec: expectedSpec });
  const status = { containerStatuses: [{ resources: resources(cpu), restartCount: 0 }] };
  await lab.untilMatches('pods', 'pod', { status });
}

const resizeCheck = (title: string, run: (lab: Lab) => Promise<void>) =>
  baseCheck(title, run, { needs: ['nodes'], sinceMinorVersion: 35 });
const resizeSubresource = { sub: 'resize' };

const resizeChecks: readonly ConformanceCheck[] = [
  resizeCheck('a running container is resized', (lab) =>
    checkResize(
      lab,
      (resources) =>
        lab.patch(
          'pods',
          'pod',
          { spec: { containers: [{ name: 'main', resources }] } },
          { ...resizeSubresource, type: 'strategic' },
        ),
      '20m',
    ),
  ),
  resizeCheck('the status shows a resize that changes nothing for the kernel', (lab) =>
    checkResize(
      lab,
      (resources) =>
        lab.patch(
          'pods',
          'pod',
          { spec: { containers: [{ name: 'main', resources }] } },
          { ...resizeSubresource, type: 'strategic' },
        ),
      '1m',
    ),
  ),
  resizeCheck('a running container is resized by PUT', (lab) =>
    checkResize(
      lab,
      (resources) =>
        lab.replace(
          'pods',
          'pod',
          (current) => ({
            ...current,
            spec: {
              ...propertiesOf(current.spec),
              containers: [{ ...propertiesOf(fieldAt(current, 'spec.containers.0')), resources }],
            },
          }),
          resizeSubresource,
        ),
      '20m',
    ),
  ),
  baseCheck(
    'a pod has resources of its own',
    async (lab) => {
      const amounts = { cpu: '100m', memory: '64Mi' };
      const createdPod = await createUnscheduledPod(lab, {
        spec: { resources: { requests: amounts, limits: amounts } },
      });
      expect(createdPod, { status: { qosClass: 'Guaranteed' } });
    },
    { sinceMinorVersion: 38 },
  ),
];

const otherChecks: readonly ConformanceCheck[] = [
  checkOnNodes('a log is read over a WebSocket', async (lab) => {
    await runInPod(lab, ['echo', 'container is alive']);
    const url = lab.connection.url(lab.path('pods', 'pod', { sub: 'log' }));
    url.protocol = url.protocol.replace('http', 'ws');
    const { tls, headers } = lab.connection;
    const socket = new WebSocket(url, 'binary.k8s.io', {
      headers: { ...headers },
      ...(tls as WebSocket.ClientOptions),
    });
    lab.onTeardown(async () => socket.terminate());
    const chunks: Buffer[] = [];
    socket.on('message', (data: Buffer) => chunks.push(data));
    await new Promise<void>((resolve, reject) => {
      socket.on('close', () => resolve());
      socket.on('error', reject);
    });
    expect(Buffer.concat(chunks).toString(), 'container is alive\n');
  }),
  baseCheck(
    'an image volume contains the files of its image',
    async (lab) => {
      // kubelab's built-in image contains only image.json, but it needs no registry.
      const isKubelab = (await lab.connection.call('GET', '/version')).text.includes('+kubelab');
      const reference = isKubelab ? 'pause' : 'registry.k8s.io/pause:3.10';
      const volumes = [{ name: 'lab', image: { reference } }];
      const files = await runInPod(lab, ['ls', '/lab'], { container: { volumeMounts }, spec: { volumes } });
      expect(files, /^(pause|image\.json)$/m);
    },
    { needs: ['nodes', 'isolated containers'], sinceMinorVersion: 36 },
  ),
];

export const podChecks: readonly ConformanceCheck[] = [
  ...podApiChecks,
  ...generationChecks,
  ...runtimeClassChecks,
  ...evictionChecks,
  ...probeChecks,
  ...hookChecks,
  ...resizeChecks,
  ...otherChecks,
];
