import t from 'tap';
import { virtualKubelet } from '../virtual-kubelet.js';

const container = {
  name: 'main',
  image: 'web',
  envFrom: ['a', 'b', 'c', 'd'].map((name) => ({ configMapRef: { name, optional: true } })),
  livenessProbe: { exec: { command: ['live'] }, periodSeconds: 2, failureThreshold: 2 },
  readinessProbe: { exec: { command: ['live'] }, periodSeconds: 2, failureThreshold: 1 },
};

t.test('probes and restarts continue during an API outage', async (t) => {
  // This kubelet runs in virtual time, with a fake apiserver and a fake container runtime.
  const kubelet = virtualKubelet();
  const { api, runtime, world, simulation } = kubelet;
  t.teardown(kubelet.stop);
  kubelet.addPod('web', { containers: [container] });
  await kubelet.advanceTime(10_000);

  // The API is down until 35 s. As with the real transport, requests wait for the apiserver unless they are
  // cancelled.
  const originalRequest = api.request.bind(api);
  api.request = async (request) => {
    while (simulation.nowMs < 35_000) {
      if (request.signal?.aborted) throw new Error('cancelled');
      await world.timers.sleep(100);
    }
    return originalRequest(request);
  };
  const writesBefore = api.writes.length;
  // `main_1` is the container after its first restart. The probe command `live` fails until then.
  const hasRestarted = () => runtime.calls.some((call) => call.endsWith('start main_1'));
  runtime.execHandlers.set('live', () => ({ exitCode: hasRestarted() ? 0 : 1, output: '', timedOut: false }));
  await kubelet.advanceTime(7_000);
  t.ok(hasRestarted(), 'the container restarts with the last known ConfigMaps');

  await kubelet.advanceTime(20_000);
  const writtenStatuses = api.writes.slice(writesBefore).flatMap(({ body }) => body.status ?? []);
  t.match(writtenStatuses, [{ containerStatuses: [{ ready: true, restartCount: 1 }] }]);
  t.equal(writtenStatuses.length, 1, 'no outdated status is written');
});
