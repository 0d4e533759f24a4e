import { configMapKind, type KindInfo, podKind, serviceKind } from '@kubelab/api';
import { silentTelemetry } from '@kubelab/telemetry';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { Client } from '../src/client.js';
import { type ControllerOf, type ControllerRunContext, runControllers } from '../src/controllers.js';
import { EventRecorder } from '../src/events.js';
import { MemoryApi } from '../src/memory-api.js';
import { simulatedHost } from './support.js';

t.test('a 403 for a kind blocks only the controllers that watch it, and a 404 blocks none', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('controller-manager');
  const warnings: unknown[] = [];
  const silentLog = silentTelemetry(world, 'controller-manager', 'controller-manager-0').log;
  const log = Object.assign(Object.create(silentLog), { warn: (fields: unknown) => warnings.push(fields) });
  const api = new MemoryApi();
  const errorCodeByPath: Record<string, number> = { '/api/v1/pods': 403, '/api/v1/services': 404 };
  api.injectError = (_method, path) => errorCodeByPath[path];
  const reconciledKeys: string[] = [];
  const makeController = (kind: KindInfo): ControllerOf<ControllerRunContext> => ({
    name: kind.resource,
    workers: 1,
    start: (context, queue) => {
      context.informer(kind);
      queue.add(kind.resource);
      return async (key) => void reconciledKeys.push(key);
    },
  });
  const client = new Client(api);
  const events = new EventRecorder({ world, log, client, component: 'test' });
  const abortController = new AbortController();
  t.teardown(() => abortController.abort());
  const controllers = [podKind, serviceKind, configMapKind].map(makeController);
  void runControllers(controllers, { world, log, client, events }, abortController.signal);
  await simulation.run({ untilMs: simulation.nowMs + 40_000 });
  t.strictSame(reconciledKeys, ['configmaps', 'services']);
  t.match(warnings, [{ resource: 'services' }]);
  api.injectError = undefined;
  await simulation.run({ untilMs: simulation.nowMs + 6_000 });
  t.equal(reconciledKeys.at(-1), 'pods', 'the controller starts once its kind is allowed');
});

t.test('controllers share informers and wait for them to sync, and an abort stops both', async (t) => {
  // `host` provides a logger and a World with a virtual clock.
  const host = simulatedHost();
  const api = new MemoryApi();
  const putPod = (name: string) => api.put('pods', { apiVersion: 'v1', kind: 'Pod', metadata: { name } });
  const client = new Client(api);
  const dependencies = { client, events: new EventRecorder({ client, component: 'test', ...host }), ...host };
  const observations: string[] = [];
  const controller: ControllerOf<ControllerRunContext> = {
    name: 'test',
    workers: 1,
    start: ({ informer, releaseInformer }, queue) => {
      const releasedInformer = informer(podKind);
      t.equal(informer(podKind), releasedInformer);
      releaseInformer(podKind);
      releasedInformer.addHandlers({ deleted: () => observations.push('released') });
      informer(podKind).addHandlers({ deleted: () => observations.push('deleted') });
      queue.add('key');
      return async () => void observations.push(`${informer(podKind).size} pods`);
    },
  };
  for (const name of 'ab') putPod(name);
  const abortController = new AbortController();
  const controllersDone = runControllers([controller], dependencies, abortController.signal);
  await host.advanceTime(1);
  api.remove('pods', 'a');
  await host.advanceTime(1);
  abortController.abort();
  await host.runUntilSettled(
    Promise.all([controllersDone, runControllers([controller], dependencies, abortController.signal)]),
  );
  api.remove('pods', 'b');
  await host.advanceTime(1);
  t.strictSame([observations, host.logMessages], [['2 pods', 'deleted'], []]);
});
