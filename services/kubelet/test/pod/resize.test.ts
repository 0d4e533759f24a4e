import type { Container, Pod } from '@kubelab/api';
import t from 'tap';
import { chooseResizeStep, findResizeProblem } from '../../src/pod/admission/resize.js';
import { toLinuxResources } from '../../src/pod/containers/linux-config.js';
import { virtualKubelet } from '../virtual-kubelet.js';

/** Tests in-place resize (KEP-1287) in virtual time: allocated, actuated and reported resources. */
const specWithRequests = (cpu: string, memory = '64Mi', overrides: object = {}) => ({
  containers: [
    {
      name: 'main',
      image: 'web',
      resources: { requests: { cpu, memory }, limits: { memory } },
      ...overrides,
    },
  ],
});
const mainStatus = (pod: Pod | undefined) => pod?.status?.containerStatuses?.[0];
const conditionOf = (pod: Pod | undefined, type: string) =>
  pod?.status?.conditions?.find((condition) => condition.type === type);
const nodeResources = { cpu: '2', memory: '1Gi' };

t.test('a container without resources reports empty ones, which Go clients dereference', async (t) => {
  const kubelet = virtualKubelet(nodeResources);
  kubelet.addPod('web', specWithRequests('0', '0', { resources: {} }));
  await kubelet.advanceTime(1_000);
  t.strictSame(mainStatus(kubelet.pod('web'))?.resources, {});
  kubelet.stop();
});

t.test('a resize that fits on the node is applied without a restart, and the status shows it', async (t) => {
  const kubelet = virtualKubelet(nodeResources);
  kubelet.addPod('web', specWithRequests('500m'));
  await kubelet.advanceTime(1_000);
  t.match(mainStatus(kubelet.pod('web')), {
    allocatedResources: { cpu: '500m', memory: '64Mi' },
    resources: { requests: { cpu: '500m', memory: '64Mi' }, limits: { memory: '64Mi' } },
  });
  kubelet.updatePod('web', specWithRequests('1500m', '128Mi'));
  await kubelet.advanceTime(1_000);
  const containerStatus = mainStatus(kubelet.pod('web'));
  t.match(containerStatus, {
    restartCount: 0,
    allocatedResources: { cpu: '1500m', memory: '128Mi' },
    resources: { requests: { cpu: '1500m', memory: '128Mi' }, limits: { memory: '128Mi' } },
  });
  t.match(
    kubelet.runtime.calls.filter((line) => line.includes(' update ')),
    [/update main_0 cpu 0 memory 134217728$/],
    'the runtime was called once',
  );
  t.equal(conditionOf(kubelet.pod('web'), 'PodResizePending'), undefined);
  t.equal(conditionOf(kubelet.pod('web'), 'PodResizeInProgress'), undefined);
  kubelet.stop();
});

t.test('a resize beyond the capacity of the node is Infeasible; the pod continues', async (t) => {
  const kubelet = virtualKubelet(nodeResources);
  kubelet.addPod('web', specWithRequests('500m'));
  await kubelet.advanceTime(1_000);
  kubelet.updatePod('web', specWithRequests('3'));
  await kubelet.advanceTime(1_000);
  t.match(conditionOf(kubelet.pod('web'), 'PodResizePending'), {
    status: 'True',
    reason: 'Infeasible',
    message: "Node didn't have enough capacity: cpu, requested: 3000, capacity: 2000",
  });
  t.match(mainStatus(kubelet.pod('web')), { allocatedResources: { cpu: '500m' } });
  t.notOk(kubelet.runtime.calls.some((line) => line.includes(' update ')));
  kubelet.updatePod('web', specWithRequests('600m'));
  await kubelet.advanceTime(1_000);
  t.equal(conditionOf(kubelet.pod('web'), 'PodResizePending'), undefined, 'the condition is removed');
  t.match(mainStatus(kubelet.pod('web')), { allocatedResources: { cpu: '600m' } });
  kubelet.stop();
});

t.test('a resize is Deferred until another pod frees the required resources', async (t) => {
  const kubelet = virtualKubelet(nodeResources);
  kubelet.addPod('web', specWithRequests('500m'));
  kubelet.addPod('other', specWithRequests('1'));
  await kubelet.advanceTime(1_000);
  kubelet.updatePod('web', specWithRequests('1500m'));
  await kubelet.advanceTime(1_000);
  t.match(conditionOf(kubelet.pod('web'), 'PodResizePending'), {
    reason: 'Deferred',
    message: "Node didn't have enough resource: cpu, requested: 1500, used: 1000, capacity: 2000",
  });
  kubelet.deletePod('other', 1);
  await kubelet.advanceTime(5_000);
  t.equal(conditionOf(kubelet.pod('web'), 'PodResizePending'), undefined);
  t.match(mainStatus(kubelet.pod('web')), { allocatedResources: { cpu: '1500m' }, restartCount: 0 });
  kubelet.stop();
});

t.test(
  'resizePolicy RestartContainer restarts the container, with restartPolicy Always or OnFailure',
  async (t) => {
    for (const restartPolicy of ['Always', 'OnFailure']) {
      const kubelet = virtualKubelet(nodeResources);
      const resizePolicy = [{ resourceName: 'memory', restartPolicy: 'RestartContainer' }];
      kubelet.addPod('web', { ...specWithRequests('500m', '64Mi', { resizePolicy }), restartPolicy });
      await kubelet.advanceTime(1_000);
      kubelet.updatePod('web', specWithRequests('700m', '64Mi', { resizePolicy }));
      await kubelet.advanceTime(1_000);
      t.equal(mainStatus(kubelet.pod('web'))?.restartCount, 0, 'a CPU change needs no restart');
      kubelet.updatePod('web', specWithRequests('700m', '96Mi', { resizePolicy }));
      await kubelet.advanceTime(1_000);
      t.match(mainStatus(kubelet.pod('web')), {
        restartCount: 1,
        state: { running: {} },
        resources: { limits: { memory: '96Mi' } },
      });
      t.ok(kubelet.events().includes('Killing: Container main resize requires restart'));
      t.equal(conditionOf(kubelet.pod('web'), 'PodResizeInProgress'), undefined);
      kubelet.stop();
    }
  },
);

t.test('if the runtime cannot resize, the resize stays in progress with its error', async (t) => {
  const kubelet = virtualKubelet(nodeResources);
  kubelet.addPod('web', specWithRequests('500m'));
  await kubelet.advanceTime(1_000);
  kubelet.runtime.resizeError = 'no such cgroup';
  kubelet.updatePod('web', specWithRequests('700m'));
  await kubelet.advanceTime(1_000);
  t.match(conditionOf(kubelet.pod('web'), 'PodResizeInProgress'), {
    status: 'True',
    reason: 'Error',
    message: 'no such cgroup',
  });
  t.match(mainStatus(kubelet.pod('web')), {
    allocatedResources: { cpu: '700m' },
    resources: { requests: { cpu: '500m' } },
  });
  kubelet.runtime.resizeError = undefined;
  await kubelet.advanceTime(60_000);
  t.equal(conditionOf(kubelet.pod('web'), 'PodResizeInProgress'), undefined, 'the retry succeeded');
  kubelet.stop();
});

t.test('requests and limits determine feasibility, cgroup values and the next resize step', async (t) => {
  const requests = { milliCpu: 1000, memoryBytes: 100 };
  const allocatable = { cpu: '2', memory: '100' };
  t.equal(findResizeProblem(requests, { otherPodRequests: [], allocatable }), undefined);
  t.equal(
    findResizeProblem(requests, { otherPodRequests: [], allocatable: {} }),
    undefined,
    'allocatable is unknown',
  );
  t.match(findResizeProblem({ milliCpu: 3000, memoryBytes: 200 }, { otherPodRequests: [], allocatable }), {
    reason: 'Infeasible',
    message: /memory, requested: 200, capacity: 100/,
  });
  t.match(findResizeProblem(requests, { otherPodRequests: [{ milliCpu: 0, memoryBytes: 1 }], allocatable }), {
    reason: 'Deferred',
    message: /memory, requested: 100, used: 1, capacity: 100/,
  });
  const container: Container = { name: 'c', resources: { limits: { cpu: '500m', memory: '1Gi' } } };
  t.strictSame(toLinuxResources(container), {
    cpuPeriod: 100_000,
    cpuQuota: 50_000,
    cpuShares: 512,
    memoryLimitInBytes: 2 ** 30,
  });
  t.equal(
    chooseResizeStep(container, { limits: { cpu: '0.5', memory: '1024Mi' } }),
    'none',
    'compared by value',
  );
});

t.test('a memory limit is not lowered until the usage is below it', async (t) => {
  const kubelet = virtualKubelet(nodeResources);
  kubelet.addPod('web', specWithRequests('1', '128Mi'), { 'hollow.kubelab.dev/memory-usage': '100Mi' });
  await kubelet.advanceTime(1_000);
  kubelet.updatePod('web', specWithRequests('1', '64Mi'));
  await kubelet.advanceTime(1_000);
  t.match(conditionOf(kubelet.pod('web'), 'PodResizeInProgress'), {
    reason: 'Error',
    message: 'container "main" memory limit (67108864) below current usage (104857600)',
  });
  t.notOk(kubelet.runtime.calls.some((line) => line.includes(' update ')));
  const stats = await kubelet.runtime.ListContainerStats();
  kubelet.runtime.ListContainerStats = async () => stats.map((entry) => ({ ...entry, memoryBytes: 1 }));
  await kubelet.advanceTime(10_000);
  t.match(mainStatus(kubelet.pod('web')), { restartCount: 0, resources: { limits: { memory: '64Mi' } } });
  t.equal(conditionOf(kubelet.pod('web'), 'PodResizeInProgress'), undefined);
  kubelet.stop();
});
