import t from 'tap';
import { RuntimeError } from '../../src/runtime/cri.js';
import { type VirtualKubelet, virtualKubelet } from '../virtual-kubelet.js';

function kubeletWithSandboxDelay(delayMs: number): VirtualKubelet {
  const kubelet = virtualKubelet();
  const runSandbox = kubelet.runtime.RunPodSandbox.bind(kubelet.runtime);
  kubelet.runtime.RunPodSandbox = async (config) => {
    await new Promise<void>((resolve) => kubelet.world.timers.setTimeout(resolve, delayMs));
    kubelet.runtime.RunPodSandbox = runSandbox;
    return runSandbox(config);
  };
  return kubelet;
}

const mainState = (kubelet: VirtualKubelet) => kubelet.pod('a')?.status?.containerStatuses?.[0]?.state;

t.test('a pod shows waiting containers while its sandbox is created, and keeps its start time', async (t) => {
  const kubelet = kubeletWithSandboxDelay(3_000);
  t.teardown(() => kubelet.stop());
  kubelet.addPod('a', {});
  await kubelet.advanceTime(200);
  t.strictSame(mainState(kubelet), { waiting: { reason: 'ContainerCreating' } });
  const { startTime, podIP } = kubelet.pod('a')?.status ?? {};
  t.type(startTime, 'string');
  t.equal(podIP, undefined);
  await kubelet.advanceTime(5_000);
  t.match(kubelet.pod('a')?.status, { phase: 'Running', startTime });
});

t.test('a pod that starts quickly has an address in its first status', async (t) => {
  const kubelet = kubeletWithSandboxDelay(50);
  t.teardown(() => kubelet.stop());
  kubelet.addPod('a', {});
  await kubelet.advanceTime(40);
  t.equal(mainState(kubelet), undefined);
  await kubelet.advanceTime(20);
  t.type(kubelet.pod('a')?.status?.podIP, 'string');
});

t.test('a pod without a sandbox shows ContainerCreating, and fails at its active deadline', async (t) => {
  const kubelet = virtualKubelet();
  t.teardown(() => kubelet.stop());
  kubelet.runtime.RunPodSandbox = () => Promise.reject(new RuntimeError('no addresses left'));
  kubelet.addPod('a', { activeDeadlineSeconds: 8 });
  await kubelet.advanceTime(200);
  t.strictSame(mainState(kubelet), { waiting: { reason: 'ContainerCreating' } });
  await kubelet.advanceTime(9_000);
  t.match(kubelet.pod('a')?.status, { phase: 'Failed', reason: 'DeadlineExceeded' });
});
