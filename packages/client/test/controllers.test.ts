import { configMapKind, type KindInfo, podKind, serviceKind } from '@kubelab/api';
import { silentTelemetry } from '@kubelab/telemetry';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { Client } from '../src/client.js';
import { type ControllerOf, type ControllerRun, runControllers } from '../src/controllers.js';
import { EventRecorder } from '../src/events.js';
import { MemoryApi } from '../src/memory-api.js';

t.test('a forbidden kind stops only its controllers, and an absent one none', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('controller-manager');
  const warnings: unknown[] = [];
  const silent = silentTelemetry(world, 'controller-manager', 'controller-manager-0').log;
  const log = Object.assign(Object.create(silent), { warn: (fields: unknown) => warnings.push(fields) });
  const api = new MemoryApi();
  const codes: Record<string, number> = { '/api/v1/pods': 403, '/api/v1/services': 404 };
  api.refuse = (_method, path) => codes[path];
  const worked: string[] = [];
  const controllerOf = (kind: KindInfo): ControllerOf<ControllerRun> => ({
    name: kind.resource,
    workers: 1,
    start: (context, queue) => {
      context.informer(kind);
      queue.add(kind.resource);
      return async (key) => void worked.push(key);
    },
  });
  const client = new Client(api);
  const events = new EventRecorder({ world, log, client, component: 'test' });
  const stopping = new AbortController();
  t.teardown(() => stopping.abort());
  const controllers = [podKind, serviceKind, configMapKind].map(controllerOf);
  void runControllers(controllers, { world, log, client, events }, stopping.signal);
  await simulation.run({ untilMs: simulation.nowMs + 30_000 });
  t.same(worked, ['services', 'configmaps']);
  t.match(warnings, [
    { resource: 'services' },
    { resource: 'pods' },
    { controller: 'pods', resources: ['pods'] },
  ]);
  t.equal(warnings.length, 3);
  api.refuse = undefined;
  await simulation.run({ untilMs: simulation.nowMs + 6_000 });
  t.equal(worked.at(-1), 'pods', 'it begins when it is allowed');
});
