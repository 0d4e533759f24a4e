import t from 'tap';
import { virtualKubelet } from '../virtual-kubelet.js';

const probeOf = (name: string) => ({ exec: { command: [name] }, periodSeconds: 1, failureThreshold: 1 });
const fail = () => ({ exitCode: 1, output: '', timedOut: false });
const container = {
  name: 'main',
  image: 'web',
  readinessProbe: probeOf('ready'),
  livenessProbe: probeOf('live'),
  lifecycle: { preStop: { sleep: { seconds: 20 } } },
};

for (const cause of ['deletion', 'liveness failure'])
  t.test(`only readiness is probed while a container stops after a ${cause}`, async (t) => {
    const kubelet = virtualKubelet();
    t.teardown(() => kubelet.stop());
    const { execHandlers, calls } = kubelet.runtime;
    const status = () => kubelet.pod('web')?.status;
    const readinessSoon = async () => {
      await kubelet.advanceTime(2_000);
      return status()?.conditions?.find(({ type }) => type === 'Ready')?.status;
    };
    kubelet.addPod('web', { containers: [container] });
    t.equal(await readinessSoon(), 'True');
    if (cause === 'deletion') kubelet.deletePod('web');
    else execHandlers.set('live', fail);
    t.equal(await readinessSoon(), 'True');
    calls.length = 0;
    execHandlers.set('ready', fail);
    t.equal(await readinessSoon(), 'False');
    execHandlers.clear();
    t.equal(await readinessSoon(), 'True');
    t.strictSame(
      calls.filter((call) => !call.endsWith(' ready')),
      [],
    );
    await kubelet.advanceTime(20_000);
    t.equal(status()?.containerStatuses?.[0]?.restartCount, cause === 'deletion' ? undefined : 1);
  });

t.test('a deleted pod stays Running while its unready sidecar stops', async (t) => {
  const kubelet = virtualKubelet();
  t.teardown(() => kubelet.stop());
  kubelet.addPod('web', { initContainers: [{ ...container, name: 'proxy', restartPolicy: 'Always' }] });
  await kubelet.advanceTime(3_000);
  kubelet.deletePod('web');
  await kubelet.advanceTime(3_000);
  kubelet.runtime.execHandlers.set('ready', fail);
  await kubelet.advanceTime(3_000);
  t.match(kubelet.pod('web')?.status, { phase: 'Running', initContainerStatuses: [{ ready: false }] });
});

for (const [cause, reason] of [
  ['node shutdown', 'Terminated'],
  ['deadline', 'DeadlineExceeded'],
])
  t.test(`a pod that stops after a ${cause} is probed, and fails only when it has stopped`, async (t) => {
    const kubelet = virtualKubelet();
    t.teardown(() => kubelet.stop());
    const statusAfter = async (ms: number) => {
      await kubelet.advanceTime(ms);
      const { phase, reason, conditions } = kubelet.pod('web')?.status ?? {};
      return [phase, reason, conditions?.find(({ type }) => type === 'Ready')?.status];
    };
    kubelet.addPod('web', { containers: [container], activeDeadlineSeconds: cause === 'deadline' ? 3 : 600 });
    await kubelet.advanceTime(2_000);
    if (cause === 'node shutdown') void kubelet.shutdown.run();
    t.strictSame(await statusAfter(3_000), ['Running', undefined, 'True']);
    kubelet.runtime.execHandlers.set('ready', fail);
    t.strictSame(await statusAfter(2_000), ['Running', undefined, 'False']);
    t.strictSame(await statusAfter(20_000), ['Failed', reason, 'False']);
  });
