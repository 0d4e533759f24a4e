import type { Pod } from '@kubelab/api';
import type { Operation } from '../contract.js';
import { all, count, has, hasCondition, hasNewImage, isGone, readyPods } from './goals.js';
import { clusterObject, configMap, object, onNode, pod, requesting } from './manifests.js';

const onFirstNode = { nodeName: 'node-1' };
const resizable = ['a', 'b'].map((name) => pod(name, { container: requesting('3600m'), spec: onFirstNode }));
const once = pod('once', {
  behavior: { 'run-duration': '25s' },
  spec: { ...onFirstNode, restartPolicy: 'Never' },
});
const successor = pod('once', { spec: { ...onFirstNode, restartPolicy: 'Never' } });
const settings = configMap('settings', { data: { mode: 'fast' } });
const crashing = pod('crashing', {
  behavior: { failures: '1', 'run-duration': '40s' },
  spec: {
    ...onFirstNode,
    restartPolicy: 'OnFailure',
    volumes: [{ name: 'settings', configMap: { name: 'settings' } }],
  },
});
const initializing = pod('initializing', {
  metadata: {
    annotations: {
      'setup.hollow.kubelab.dev/run-duration': '2s',
      'main.hollow.kubelab.dev/ready-delay': '3s',
    },
  },
  container: { readinessProbe: { exec: { command: ['true'] }, periodSeconds: 2 } },
  spec: {
    ...onFirstNode,
    initContainers: [
      { name: 'setup', image: 'app:1' },
      { name: 'sidecar', image: 'app:1', restartPolicy: 'Always' },
    ],
  },
});
const flaky = pod('flaky', { behavior: { failures: '2' }, spec: onFirstNode });
const limited = pod('limited', { spec: { ...onFirstNode, activeDeadlineSeconds: 10 } });
const victim = pod('victim', { container: requesting('6'), spec: onNode('node-1') });
const urgent = pod('urgent', {
  container: requesting('6'),
  spec: { ...onNode('node-1'), priorityClassName: 'urgent' },
});
const rivals = ['first', 'second'].map((name) =>
  pod(name, { container: requesting('6'), spec: onNode('node-1') }),
);
const mirror = pod('static-node-1');
const deviceVersion = 'resource.k8s.io/v1';
const devices = [
  clusterObject(deviceVersion, 'DeviceClass', 'gpu', { spec: {} }),
  clusterObject(deviceVersion, 'ResourceSlice', 'gpus', {
    spec: {
      driver: 'gpu.example.com',
      nodeName: 'node-1',
      pool: { name: 'gpus', generation: 1, resourceSliceCount: 1 },
      devices: [{ name: 'gpu-0' }],
    },
  }),
  object(deviceVersion, 'ResourceClaimTemplate', 'gpu', {
    spec: { spec: { devices: { requests: [{ name: 'gpu', exactly: { deviceClassName: 'gpu' } }] } } },
  }),
];
const trainer = pod('trainer', {
  spec: { resourceClaims: [{ name: 'gpu', resourceClaimTemplateName: 'gpu' }] },
});
const taintRule = clusterObject(deviceVersion, 'DeviceTaintRule', 'broken', {
  spec: { deviceSelector: { driver: 'gpu.example.com' }, taint: { key: 'broken', effect: 'NoExecute' } },
});

export const podOperations: readonly Operation[] = [
  {
    name: 'pod',
    controllers: [],
    stages: [
      {
        text: 'create a pod with an init container, a sidecar and a probe',
        act: (user) => user.create(initializing),
        isDone: readyPods(1),
      },
      { text: 'delete the pod', act: (user) => user.delete(initializing), isDone: count('Pod', 0) },
    ],
  },
  {
    name: 'restarts',
    controllers: [],
    stages: [
      {
        text: 'run a container that crashes twice',
        act: (user) => user.create(flaky),
        isDone: all(readyPods(1), has(flaky, 'status.containerStatuses.0.restartCount', 2)),
      },
      {
        text: 'change its image',
        act: (user) => user.patch(flaky, { spec: { containers: [{ name: 'main', image: 'app:2' }] } }),
        isDone: all(readyPods(1), has(flaky, 'status.containerStatuses.0.restartCount', 3)),
      },
    ],
  },
  {
    name: 'deadline',
    controllers: [],
    setUp: { act: (user) => user.create(limited), isDone: readyPods(1) },
    stages: [
      {
        text: 'let a pod exceed its deadline',
        act: (user) => user.sleep(10_000),
        isDone: all(
          has(limited, 'status.phase', 'Failed'),
          has(limited, 'status.reason', 'DeadlineExceeded'),
        ),
      },
    ],
  },
  {
    name: 'resize',
    controllers: [],
    setUp: { act: (user) => user.create(...resizable), isDone: readyPods(2) },
    stages: [
      {
        text: 'resize two pods beyond the free capacity of their node',
        act: async (user) => {
          for (const each of resizable)
            await user.patch(
              each,
              { spec: { containers: [{ name: 'main', ...requesting('6') }] } },
              'resize',
            );
        },
        isDone: all(...resizable.map((each) => hasCondition(each, 'PodResizePending'))),
      },
    ],
  },
  {
    name: 'run-once',
    controllers: [],
    setUp: { act: (user) => user.create(once), isDone: readyPods(1) },
    stages: [
      {
        text: 'force-delete a pod that will soon complete, and reuse its name',
        act: async (user) => {
          await user.delete(once, { gracePeriodSeconds: 0 });
          await user.create(successor);
        },
        isDone: readyPods(1),
      },
    ],
  },
  {
    name: 'missing-configmap',
    controllers: [],
    setUp: { act: (user) => user.create(settings, crashing), isDone: readyPods(1) },
    stages: [
      {
        text: 'delete a mounted ConfigMap before the container crashes',
        act: (user) => user.delete(settings),
        isDone: all(
          has(crashing, 'status.phase', 'Succeeded'),
          has(crashing, 'status.containerStatuses.0.restartCount', 1),
        ),
        // As in Kubernetes, a restarted kubelet must set up the volumes before it starts a container.
        otherOrder: {
          act: async (user) => {
            await user.stopNode('node-1', { wholeNode: false });
            await user.delete(settings);
            user.startNode('node-1');
          },
          isDone: has(crashing, 'status.containerStatuses.0.state.terminated.exitCode', 1),
        },
      },
    ],
  },
  {
    name: 'static-pod',
    controllers: [],
    setUp: {
      act: async (user) => {
        user.setStaticPods('node-1', [pod('static')]);
        user.enableStaticPods('node-1');
      },
      isDone: readyPods(1),
    },
    stages: [
      {
        text: 'delete a mirror Pod',
        act: (user) => user.delete(mirror, { gracePeriodSeconds: 0 }),
        isDone: readyPods(1),
      },
      {
        text: 'change the manifest of the static pod',
        act: async (user) => user.setStaticPods('node-1', [pod('static', { container: { image: 'app:2' } })]),
        isDone: readyPods(1, hasNewImage),
      },
    ],
  },
  {
    name: 'scheduling',
    controllers: [],
    stages: [
      {
        text: 'create two pods, of which only one fits',
        act: async (user) => {
          for (const rival of rivals) await user.create(rival).then(() => user.sleep(1_000));
        },
        isDone: all(
          hasCondition(pod('first'), 'Ready'),
          hasCondition(pod('second'), 'PodScheduled', 'False'),
        ),
      },
    ],
  },
  {
    name: 'preemption',
    controllers: [],
    setUp: {
      act: (user) =>
        user.create(clusterObject('scheduling.k8s.io/v1', 'PriorityClass', 'urgent', { value: 100 }), victim),
      isDone: readyPods(1),
    },
    stages: [
      {
        text: 'create a pod that preempts another',
        act: (user) => user.create(urgent),
        isDone: all(readyPods(1), isGone(victim)),
      },
    ],
  },
  {
    name: 'devices',
    controllers: ['resourceclaim', 'device-taint-eviction'],
    minor: 37,
    setUp: { act: (user) => user.create(...devices), isDone: count('ResourceClaimTemplate', 1) },
    stages: [
      {
        text: 'create a pod that claims a device',
        act: (user) => user.create(trainer),
        isDone: (objects) =>
          count('ResourceClaim', 1)(objects) && objects.list<Pod>('Pod')[0]?.spec?.nodeName === 'node-1',
      },
      {
        text: 'taint the device',
        act: (user) => user.create(taintRule),
        isDone: all(count('Pod', 0), count('ResourceClaim', 0)),
      },
    ],
  },
];
