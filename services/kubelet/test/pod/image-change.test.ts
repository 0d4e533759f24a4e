import t, { type Test } from 'tap';
import { RuntimeError } from '../../src/runtime/cri.js';
import { virtualKubelet } from '../virtual-kubelet.js';

async function startPod(t: Test, spec: object, annotations: Record<string, string> = {}) {
  const kubelet = virtualKubelet();
  t.teardown(() => kubelet.stop());
  kubelet.addPod('web', spec, annotations);
  await kubelet.advanceTime(1_000);
  const setImage = async (image: string) => {
    kubelet.updatePod('web', { containers: [{ name: 'main', image }] });
    await kubelet.advanceTime(1_000);
  };
  /** Returns the pod's phase, and its container's state, image and restart count. */
  const summary = () => {
    const { phase, containerStatuses = [] } = kubelet.pod('web')?.status ?? {};
    const { state = {}, image, restartCount } = containerStatuses[0] ?? {};
    return `${phase} ${state.waiting?.reason ?? Object.keys(state)} ${image} ${restartCount}`;
  };
  return { kubelet, setImage, summary };
}

for (const restartPolicy of ['Always', 'OnFailure', 'Never'])
  t.test(`a new image restarts a running container with restartPolicy ${restartPolicy}`, async (t) => {
    const { kubelet, setImage, summary } = await startPod(t, { restartPolicy });
    await setImage('web:2');
    t.equal(summary(), 'Running running web:2 1');
    t.ok(kubelet.events().includes('Killing: Container main definition changed, will be restarted'));
    kubelet.restart();
    await setImage('web:3');
    await kubelet.advanceTime(60_000);
    t.equal(summary(), 'Running running web:3 2');
  });

t.test('a pod does not finish while its new image is pulled', async (t) => {
  const { kubelet, setImage, summary } = await startPod(t, { restartPolicy: 'Never' });
  const { runtime, simulation } = kubelet;
  const pull = runtime.PullImage.bind(runtime);
  runtime.ImageStatus = async () => undefined;
  runtime.PullImage = (image) => new Promise((done) => simulation.schedule(20_000, () => done(pull(image))));
  await setImage('web:2');
  await kubelet.advanceTime(10_000);
  t.equal(summary(), 'Running ContainerCreating web:2 0');
  await kubelet.advanceTime(15_000);
  t.equal(summary(), 'Running running web:2 1');
});

t.test('a new image restarts a sidecar, but not a regular init container', async (t) => {
  const specWith = (image: string) => ({
    initContainers: [
      { name: 'sidecar', image, restartPolicy: 'Always' },
      { name: 'init', image },
    ],
  });
  const { kubelet } = await startPod(t, specWith('a'));
  kubelet.updatePod('web', specWith('b'));
  await kubelet.advanceTime(1_000);
  const statuses = kubelet.pod('web')?.status?.initContainerStatuses ?? [];
  t.strictSame(
    statuses.map(({ image, restartCount }) => `${image} ${restartCount}`),
    ['b 1', 'a 0'],
  );
});

t.test('a new image does not wait for the restart back-off', async (t) => {
  const { kubelet, setImage, summary } = await startPod(t, {}, { 'hollow.kubelab.dev/run-duration': '2s' });
  await kubelet.advanceTime(100_000);
  t.equal(summary(), 'Running CrashLoopBackOff web 4');
  await setImage('web:2');
  t.equal(summary(), 'Running running web:2 5');
});

t.test('a new image does not wait for the pull back-off', async (t) => {
  const containers = [{ name: 'main', image: 'registry.invalid/web' }];
  const { kubelet, setImage, summary } = await startPod(t, { containers });
  kubelet.runtime.ImageStatus = async () => undefined;
  await kubelet.advanceTime(100_000);
  t.equal(summary(), 'Pending ImagePullBackOff registry.invalid/web 0');
  await setImage('web');
  t.equal(summary(), 'Running running web 0');
});

const postStart = { sleep: { seconds: 5 } };
for (const [cause, first, expectedStarts] of [
  ['a pull', { image: 'slow' }, ['21 s first_0', '21 s second_0']],
  ['a pull that fails', { image: 'missing' }, ['21 s second_0']],
  ['a postStart hook', { image: 'web', lifecycle: { postStart } }, ['0 s first_0', '5 s second_0']],
] as const)
  t.test(`containers start in the order of the spec, also during ${cause}`, async (t) => {
    const kubelet = virtualKubelet();
    t.teardown(() => kubelet.stop());
    const { runtime, world } = kubelet;
    const image = await runtime.PullImage('web');
    runtime.ImageStatus = async (name) => (name === 'web' ? image : undefined);
    runtime.PullImage = async (name) => {
      await world.timers.sleep(21_000);
      if (name === 'missing') throw new RuntimeError('not found');
      return image;
    };
    const second = { name: 'second', image: 'web' };
    kubelet.addPod('web', { containers: [{ name: 'first', ...first }, second] });
    await kubelet.advanceTime(25_000);
    const starts = runtime.calls.map((call) => call.split(' '));
    t.strictSame(
      starts.map(([timeMs, , id]) => `${Math.floor(Number(timeMs) / 1000)} s ${id}`),
      expectedStarts,
    );
  });
