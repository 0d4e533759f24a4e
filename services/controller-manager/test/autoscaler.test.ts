import {
  type Container,
  type Deployment,
  deploymentKind,
  type HorizontalPodAutoscaler,
  type MetricSpec,
  newestVersion,
  type Pod,
  type PodSpec,
} from '@kubelab/api';
import type { ApiRequest } from '@kubelab/client';
import t from 'tap';
import {
  decideReplicas,
  newHistory,
  recordScaleEvent,
} from '../src/controllers/scaling/autoscaler-behavior.js';
import { proposeReplicas } from '../src/controllers/scaling/autoscaler-metrics.js';
import { autoscalerKind } from '../src/kinds.js';
import { makePodTemplate, TestCluster } from './harness.js';

const startMs = Date.UTC(2026, 0, 1);
const cpuMetric = (averageUtilization: number): MetricSpec => ({
  type: 'Resource',
  resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization } },
});
const makePod = (name: string, phase = 'Running', ready = true): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, namespace: 'default' },
  spec: { containers: [{ name: 'main', resources: { requests: { cpu: '1' } } }] },
  status: {
    phase,
    startTime: new Date(startMs - 3_600_000).toISOString(),
    conditions: [
      {
        type: 'Ready',
        status: ready ? 'True' : 'False',
        lastTransitionTime: new Date(startMs - 3_500_000).toISOString(),
      },
    ],
  },
});

/** The usage of each pod in millicores (undefined: no metrics). The target is 50 % of one core. */
const cases: readonly (readonly [
  what: string,
  usages: readonly (number | undefined)[],
  replicas: number | string,
])[] = [
  ['usage above the target scales up proportionally', [1000, 1000], 4],
  ['usage below the target scales down proportionally', [250, 250, 250, 250], 2],
  ['usage within the 10 % tolerance changes nothing', [540, 540], 2],
  ['missing metrics count as idle when scaling up', [1000, undefined], 2],
  ['missing metrics count as busy when scaling down', [100, undefined, undefined], 3],
  ['no metrics at all', [undefined], 'did not receive metrics for targeted pods (pods might be unready)'],
];
t.test('the recommended replica count is proportional to CPU utilization', async (t) => {
  for (const [title, usages, replicas] of cases) {
    const pods = usages.map((_, index) => makePod(`p${index}`));
    const usage = new Map(
      usages.flatMap((value, index) =>
        value === undefined
          ? []
          : [
              [
                `p${index}`,
                { byContainer: { main: value / 1000 }, timestampMs: startMs, windowMs: 15_000 },
              ] as const,
            ],
      ),
    );
    const input = {
      spec: cpuMetric(50),
      podSelector: '',
      pods,
      usage,
      currentReplicas: pods.length,
      nowMs: startMs,
      tolerance: { up: 0.1, down: 0.1 },
    };
    const proposal = proposeReplicas(input);
    t.equal(typeof proposal === 'string' ? proposal : proposal.replicas, replicas, title);
  }
});

t.test('each container needs a request for the measured resource, including sidecars', async (t) => {
  const containerWithCpu = (name: string, cpu?: string): Container => ({
    name,
    ...(cpu === undefined ? {} : { resources: { requests: { cpu } } }),
  });
  const makeSidecar = (cpu?: string): Container => ({
    ...containerWithCpu('proxy', cpu),
    restartPolicy: 'Always',
  });
  const mainContainer = containerWithCpu('main', '1');
  const table: readonly (readonly [spec: PodSpec, replicas: number | string])[] = [
    [{ containers: [mainContainer], initContainers: [makeSidecar('3')] }, 1],
    [{ containers: [mainContainer], initContainers: [containerWithCpu('prepares')] }, 4],
    [
      { containers: [mainContainer], initContainers: [makeSidecar()] },
      'missing request for cpu in container proxy of Pod p',
    ],
    [
      { containers: [mainContainer, containerWithCpu('other')] },
      'missing request for cpu in container other of Pod p',
    ],
    [{ containers: [containerWithCpu('main', '0')] }, 'no metrics returned matched known pods'],
  ];
  for (const [spec, replicas] of table) {
    const byContainer = { main: 1, proxy: 1 };
    const input = {
      spec: cpuMetric(50),
      podSelector: '',
      pods: [{ ...makePod('p'), spec }],
      usage: new Map([['p', { byContainer, timestampMs: startMs, windowMs: 15_000 }]]),
      currentReplicas: 1,
      nowMs: startMs,
      tolerance: { up: 0.1, down: 0.1 },
    };
    const proposal = proposeReplicas(input);
    t.equal(typeof proposal === 'string' ? proposal : proposal.replicas, replicas);
  }
});

t.test('scaling is limited by stabilization windows, policies and maxReplicas', async (t) => {
  const baseSpec = { maxReplicas: 20, minReplicas: 1, scaleTargetRef: { kind: 'Deployment', name: 'd' } };
  t.equal(
    decideReplicas(baseSpec, newHistory(), { currentReplicas: 1, desiredReplicas: 18, nowMs: 0 }).replicas,
    4,
  );
  const spec = { ...baseSpec, behavior: {} };
  const atSecond = (seconds: number) => startMs + seconds * 1000;
  const history = newHistory();
  t.match(
    decideReplicas(spec, history, { currentReplicas: 2, desiredReplicas: 18, nowMs: atSecond(0) }),
    { replicas: 6, limitReason: ['ScaleUpLimit'] },
    'at most four more pods, or twice as many, in 15 s',
  );
  recordScaleEvent(history, 2, 6, atSecond(0));
  t.match(
    decideReplicas(spec, history, { currentReplicas: 6, desiredReplicas: 18, nowMs: atSecond(5) }),
    { replicas: 6 },
    'the limit of this period is reached',
  );
  t.match(decideReplicas(spec, history, { currentReplicas: 6, desiredReplicas: 18, nowMs: atSecond(16) }), {
    replicas: 12,
  });
  t.match(
    decideReplicas(spec, history, { currentReplicas: 12, desiredReplicas: 3, nowMs: atSecond(60) }),
    { replicas: 12, stabilizationReason: ['ScaleDownStabilized'] },
    'the highest recommendation of the last five minutes applies',
  );
  t.match(decideReplicas(spec, history, { currentReplicas: 12, desiredReplicas: 3, nowMs: atSecond(400) }), {
    replicas: 3,
  });
  t.match(
    decideReplicas(spec, newHistory(), { currentReplicas: 19, desiredReplicas: 50, nowMs: atSecond(0) }),
    {
      replicas: 20,
      limitReason: ['TooManyReplicas'],
    },
  );
  const slowScaleDown = {
    ...spec,
    behavior: {
      scaleDown: { stabilizationWindowSeconds: 0, policies: [{ type: 'Pods', value: 1, periodSeconds: 60 }] },
    },
  };
  t.match(
    decideReplicas(slowScaleDown, newHistory(), {
      currentReplicas: 5,
      desiredReplicas: 1,
      nowMs: atSecond(0),
    }),
    {
      replicas: 4,
      limitReason: ['ScaleDownLimit'],
    },
  );
  const noScaleDown = {
    ...spec,
    behavior: { scaleDown: { stabilizationWindowSeconds: 0, selectPolicy: 'Disabled' } },
  };
  t.match(
    decideReplicas(noScaleDown, newHistory(), { currentReplicas: 5, desiredReplicas: 1, nowMs: atSecond(0) }),
    { replicas: 5 },
  );
});

const makeDeployment = (): Deployment => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web', namespace: 'default' },
  spec: {
    replicas: 2,
    selector: { matchLabels: { app: 'web' } },
    template: makePodTemplate(
      { app: 'web' },
      { containers: [{ name: 'main', image: 'node:1', resources: { requests: { cpu: '100m' } } }] },
    ),
  },
});
const makeAutoscaler = (): HorizontalPodAutoscaler => ({
  apiVersion: 'autoscaling/v2',
  kind: 'HorizontalPodAutoscaler',
  metadata: { name: 'web', namespace: 'default' },
  spec: {
    scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' },
    minReplicas: 1,
    maxReplicas: 5,
    metrics: [cpuMetric(50)],
  },
});

t.test(
  'the HPA scales up under load and down afterwards, and reports both in Events and conditions',
  async (t) => {
    let millicoresPerPod = 200;
    let cluster: TestCluster | undefined;
    const mockResponse = ({ path }: { path: string }) => {
      if (!path.startsWith('/apis/metrics.k8s.io/')) return undefined;
      const timestamp = new Date(cluster?.world.clock.nowMs() ?? 0).toISOString();
      const podNames = new Set(cluster?.podHistory.map(({ metadata }) => metadata.name));
      return {
        items: [...podNames].map((name) => ({
          metadata: { name },
          timestamp,
          window: '15s',
          containers: [{ name: 'main', usage: { cpu: `${millicoresPerPod}m` } }],
        })),
      };
    };
    cluster = await TestCluster.start(t, {
      controllers: ['deployment', 'replicaset', 'horizontalpodautoscaling'],
      podBehavior: () => ({ readyAfterMs: 500 }),
      mockResponse,
    });
    const testCluster = cluster;
    await testCluster.create(deploymentKind, makeDeployment());
    await testCluster.advance(60_000);
    await testCluster.create(autoscalerKind, makeAutoscaler());
    const getReplicas = async () => (await testCluster.get<Deployment>(deploymentKind, 'web')).spec?.replicas;
    await testCluster.waitUntil(
      'the Deployment has five replicas',
      async () => (await getReplicas()) === 5,
      120_000,
    );
    t.match(
      (await testCluster.events('SuccessfulRescale'))[0],
      /New size: \d; reason: cpu resource utilization \(percentage of request\) above target/,
    );
    const getStatus = async () =>
      (await testCluster.get<HorizontalPodAutoscaler>(autoscalerKind, 'web')).status;
    await testCluster.advance(20_000);
    t.match(
      (await getStatus())?.conditions?.find((condition) => condition.type === 'ScalingLimited'),
      { status: 'True', reason: 'TooManyReplicas' },
    );
    millicoresPerPod = 5;
    await testCluster.advance(200_000);
    t.equal(await getReplicas(), 5, 'the stabilization window delays the scale-down');
    await testCluster.waitUntil(
      'the Deployment has one replica',
      async () => (await getReplicas()) === 1,
      400_000,
    );
    t.match(
      (await getStatus())?.conditions?.find((condition) => condition.type === 'ScalingActive'),
      { status: 'True', reason: 'ValidMetricFound' },
    );
    t.match((await getStatus())?.currentMetrics, [
      { type: 'Resource', resource: { name: 'cpu', current: { averageUtilization: 5 } } },
    ]);
    t.strictSame(testCluster.errors, []);
  },
);

t.test('Pods, Object and External metrics are read from the custom and external metrics APIs', async (t) => {
  const queueMetric = { name: 'queue', selector: { matchLabels: { name: 'a' } } };
  const ingress = { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', name: 'main' };
  const customApiPath = '/apis/custom.metrics.k8s.io';
  const requestedPaths: string[] = [];
  let isAdapterInstalled = true;
  const makeValueList = (items: readonly (readonly [name: string, value: string])[]) => ({
    items: items.map(([name, value]) => ({ describedObject: { name }, value })),
  });
  let cluster: TestCluster | undefined;
  const mockResponse = ({ path, query = {} }: ApiRequest) => {
    if (!path.includes('.metrics.k8s.io') || !isAdapterInstalled) return undefined;
    if (path === customApiPath) return { preferredVersion: { version: 'v1beta2' } };
    if (path.endsWith('.metrics.k8s.io')) return { preferredVersion: { version: 'v1beta1' } };
    requestedPaths.push(`${path}?${Object.entries(query).join('&')}`);
    const podNames = new Set(cluster?.podHistory.map(({ metadata }) => metadata.name));
    if (path.includes('/pods/')) return makeValueList([...podNames].map((name) => [name, '1500m']));
    return path.startsWith(customApiPath)
      ? makeValueList([['main', '10']])
      : { items: [{ value: '7' }, { value: '2' }] };
  };
  cluster = await TestCluster.start(t, {
    controllers: ['deployment', 'replicaset', 'horizontalpodautoscaling'],
    podBehavior: () => ({ readyAfterMs: 500 }),
    mockResponse,
  });
  const testCluster = cluster;
  await testCluster.create(deploymentKind, makeDeployment());
  await testCluster.advance(60_000);
  const averageTarget = (averageValue: string) => ({ type: 'AverageValue', averageValue });
  const metrics: MetricSpec[] = [
    { type: 'Pods', pods: { metric: { name: 'requests' }, target: averageTarget('1') } },
    {
      type: 'Object',
      object: { metric: { name: 'hits' }, describedObject: ingress, target: { type: 'Value', value: '10' } },
    },
    { type: 'External', external: { metric: queueMetric, target: averageTarget('3') } },
  ];
  const { spec, ...rest } = makeAutoscaler();
  if (spec === undefined) throw new Error('an autoscaler has a spec');
  await testCluster.create(autoscalerKind, { ...rest, spec: { ...spec, maxReplicas: 3, metrics } });
  const getReplicas = async () => (await testCluster.get<Deployment>(deploymentKind, 'web')).spec?.replicas;
  await testCluster.waitUntil(
    'the Deployment has three replicas',
    async () => (await getReplicas()) === 3,
    60_000,
  );
  t.strictSame(requestedPaths.slice(0, 3), [
    `${customApiPath}/v1beta2/namespaces/default/pods/*/requests?labelSelector,app=web`,
    `${customApiPath}/v1beta2/namespaces/default/ingresses.networking.k8s.io/main/hits?`,
    '/apis/external.metrics.k8s.io/v1beta1/namespaces/default/queue?labelSelector,name=a',
  ]);
  const getStatus = async () =>
    (await testCluster.get<HorizontalPodAutoscaler>(autoscalerKind, 'web')).status;
  t.match((await getStatus())?.currentMetrics, [
    { type: 'Pods', pods: { metric: { name: 'requests' }, current: { averageValue: '1500m' } } },
    { type: 'Object', object: { describedObject: ingress, current: { value: '10' } } },
    { type: 'External', external: { metric: queueMetric } },
  ]);
  isAdapterInstalled = false;
  await testCluster.advance(40_000);
  t.match(
    (await getStatus())?.conditions?.find((condition) => condition.type === 'ScalingActive'),
    {
      status: 'False',
      reason: 'FailedGetPodsMetric',
      message:
        /metric requests: unable to fetch metrics from .*: no custom metrics API \(custom.metrics.k8s.io\) registered$/,
    },
  );
  t.equal(await getReplicas(), 3);
});

t.test('without a metrics API the autoscaler sets ScalingActive to False and does not scale', async (t) => {
  const cluster = await TestCluster.start(t, {
    controllers: ['deployment', 'replicaset', 'horizontalpodautoscaling'],
    podBehavior: () => ({ readyAfterMs: 500 }),
  });
  await cluster.create(deploymentKind, makeDeployment());
  await cluster.create(autoscalerKind, makeAutoscaler());
  await cluster.advance(40_000);
  t.equal((await cluster.get<Deployment>(deploymentKind, 'web')).spec?.replicas, 2);
  const { status } = await cluster.get<HorizontalPodAutoscaler>(autoscalerKind, 'web');
  t.match(
    status?.conditions?.find((condition) => condition.type === 'ScalingActive'),
    { status: 'False', reason: 'FailedGetResourceMetric' },
  );
});

t.test('the HPA scales up from zero only if the HPA itself scaled the workload to zero', async (t) => {
  let value = '0';
  let isCrashed = false;
  const testCluster = await TestCluster.start(t, {
    controllers: ['horizontalpodautoscaling'],
    kubernetesVersion: newestVersion,
    mockResponse: ({ path }) =>
      path.includes('external.metrics')
        ? { preferredVersion: { version: 'v1' }, items: [{ value }] }
        : undefined,
    rejectRequest: ({ method, path }) => {
      // The writes after the scaling to zero are lost, as in a crash.
      if (isCrashed && method === 'PUT' && value === '0') return 'lost';
      isCrashed ||= method === 'PUT' && path.endsWith('/scale');
      return undefined;
    },
  });
  await testCluster.create(deploymentKind, makeDeployment());
  const target = { type: 'AverageValue', averageValue: '5' };
  const metrics = [{ type: 'External', external: { metric: { name: 'queue' }, target } }];
  const behavior = { scaleDown: { stabilizationWindowSeconds: 0 } };
  const { spec, ...rest } = makeAutoscaler();
  await testCluster.create(autoscalerKind, { ...rest, spec: { ...spec, minReplicas: 0, metrics, behavior } });
  /**
   * Waits for the HPA's next sync. Returns the replicas, the status of ScaledToZero, and the
   * observedGeneration.
   */
  const advanceAndReadState = async () => {
    await testCluster.advance(20_000);
    const { status } = await testCluster.get<HorizontalPodAutoscaler>(autoscalerKind, 'web');
    const zeroCondition = status?.conditions?.find(({ type }) => type === 'ScaledToZero');
    const { replicas } = (await testCluster.get<Deployment>(deploymentKind, 'web')).spec ?? {};
    return [replicas, zeroCondition?.status, status?.observedGeneration];
  };
  t.strictSame(await advanceAndReadState(), [0, 'True', 1]);
  value = '15';
  t.strictSame(await advanceAndReadState(), [3, 'False', 1]);
  await testCluster.patch(deploymentKind, 'web', { spec: { replicas: 0 } });
  t.strictSame(await advanceAndReadState(), [0, 'False', 1]);
  await testCluster.patch(deploymentKind, 'web', { spec: { replicas: 1 } });
  value = '0m';
  testCluster.faults.loseResponse(/PUT .*scale$/);
  t.strictSame(await advanceAndReadState(), [0, 'True', 1], 'a lost response does not pause the workload');
});
