import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { LastKnownSources } from '../../src/pod/sources/last-known.js';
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

for (const restartsKubelet of [false, true])
  t.test(`a restart during an outage gets the latest values; new kubelet: ${restartsKubelet}`, async (t) => {
    const kubelet = virtualKubelet();
    const { api, runtime } = kubelet;
    t.teardown(kubelet.stop);
    const creations = t.capture(runtime, 'CreateContainer', runtime.CreateContainer);
    const put = (kind: string, name: string, data: object) =>
      api.put(`${kind.toLowerCase()}s`, {
        apiVersion: 'v1',
        kind,
        metadata: { namespace: 'default', name },
        data,
      });
    put('ConfigMap', 'a', { CHANGED: 'old' });
    put('ConfigMap', 'b', { DELETED: 'old' });
    put('Secret', 'a', { password: btoa('old') });
    const env = [{ name: 'PASSWORD', valueFrom: { secretKeyRef: { name: 'a', key: 'password' } } }];
    kubelet.addPod('web', { containers: [{ ...container, env }] });
    await kubelet.advanceTime(5_000);
    if (restartsKubelet) kubelet.restart();
    put('ConfigMap', 'a', { CHANGED: 'new' });
    api.remove('configmaps', 'default/b');
    put('ConfigMap', 'c', { CREATED: 'new' });
    put('Secret', 'a', { password: btoa('new') });
    await kubelet.advanceTime(100);

    api.request = () => new Promise(() => {});
    runtime.execHandlers.set('live', () => ({ exitCode: 1, output: '', timedOut: false }));
    await kubelet.advanceTime(7_000);
    t.strictSame(
      creations.args().map(([, { envs = {} }]) => [envs.CHANGED, envs.DELETED, envs.CREATED, envs.PASSWORD]),
      [
        ['old', 'old', undefined, 'old'],
        ['new', undefined, 'new', 'new'],
      ],
    );
  });

t.test('a cached response does not replace the value of a watch', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const sources = new LastKnownSources(simulation.world('node-1').timers);
  sources.setFromWatch('a', 'watched');
  t.equal(await sources.read('a', async () => 'cached'), 'cached');
  const valueInOutage = sources.read('a', () => new Promise(() => {}));
  await simulation.run({ untilMs: 5_000 });
  t.equal(await valueInOutage, 'watched');
});

t.test('pods share the watch of a ConfigMap, which ends with the last pod', async (t) => {
  const kubelet = virtualKubelet();
  t.teardown(kubelet.stop);
  await kubelet.advanceTime(100);
  const streams = t.capture(kubelet.api, 'stream', kubelet.api.stream);
  const countWatches = async () => {
    await kubelet.advanceTime(5_000);
    return streams.calls.filter(({ args: [{ signal }] }) => !signal?.aborted).length;
  };
  for (const name of ['a', 'b']) kubelet.addPod(name, { containers: [container] });
  t.equal(await countWatches(), 4);
  kubelet.deletePod('a');
  t.equal(await countWatches(), 4);
  kubelet.evict('b', 'no memory');
  t.equal(await countWatches(), 0);
});
