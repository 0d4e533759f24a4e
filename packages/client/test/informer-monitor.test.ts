import { configMapKind, type KindInfo, podKind, statusErrors } from '@kubelab/api';
import t, { type Test } from 'tap';
import { Client } from '../src/client.js';
import {
  type ControllerDependencies,
  type ControllerOf,
  type ControllerRunContext,
  runControllers,
} from '../src/controllers.js';
import { EventRecorder } from '../src/events.js';
import { Informer } from '../src/informer.js';
import { monitorInformers } from '../src/informer-monitor.js';
import { MemoryApi } from '../src/memory-api.js';
import type { ApiRequest } from '../src/transport.js';
import type { WorkQueue } from '../src/work-queue.js';
import { jsonResponse, simulatedHost, streamOf } from './support.js';

type Controller = ControllerOf<ControllerDependencies & ControllerRunContext>;
type Fault = number | 'hang' | undefined;
const makeObject = (kind: string, name: string) => ({ apiVersion: 'v1', kind, metadata: { name } });

/** `faults` disturbs the lists and the new watches of pods, and the apiserver's readiness. */
function setUp(t: Test) {
  const host = simulatedHost();
  const api = new MemoryApi();
  const faults: { list?: Fault; watch?: Fault; readyz?: number; readyzDelayMs?: number } = {};
  const hang = ({ signal }: ApiRequest) =>
    new Promise<never>((_resolve, reject) =>
      signal?.addEventListener('abort', () => reject(statusErrors.timeout('canceled'))),
    );
  let breakWatch = () => {};
  const client = new Client({
    close: () => api.close(),
    request: async (request) => {
      if (request.path === '/api/v1') return jsonResponse({ resources: [{ name: 'pods' }] });
      if (request.path === '/readyz') {
        await host.world.timers.sleep(faults.readyzDelayMs ?? 0);
        return jsonResponse('ok', faults.readyz);
      }
      if (request.path !== '/api/v1/pods' || faults.list === undefined) return api.request(request);
      return faults.list === 'hang' ? hang(request) : jsonResponse('injected fault f1', faults.list);
    },
    stream: async (request) => {
      if (request.path !== '/api/v1/pods') return api.stream(request);
      if (faults.watch !== undefined)
        return faults.watch === 'hang' ? hang(request) : streamOf([], faults.watch);
      const connection = new AbortController();
      breakWatch = () => connection.abort();
      return api.stream({ ...request, signal: connection.signal });
    },
  });
  const monitor = monitorInformers(client, { ...host, tracer: host.telemetry.tracer, instance: 'manager-0' });
  const stopController = new AbortController();
  t.teardown(() => stopController.abort());
  const run = (...controllers: Controller[]) => {
    const events = new EventRecorder({ client, component: 'test', ...host });
    void runControllers(controllers, { client, events, ...host }, stopController.signal);
  };
  const reconciled: string[] = [];
  const queues: WorkQueue[] = [];
  const makeController = (name: string, kind: KindInfo, isOptional = false): Controller => ({
    name,
    workers: 1,
    start: (context, queue) => {
      context.informer(kind, { isOptional });
      queues.push(queue);
      queue.add(name);
      return async () => void reconciled.push(name);
    },
  });
  const problems = () => monitor.conditions().map(({ problem }) => problem);
  return {
    ...host,
    api,
    client,
    faults,
    run,
    reconciled,
    queues,
    makeController,
    problems,
    breakWatch: () => breakWatch(),
  };
}

t.test('a kind that cannot be listed blocks only the controllers that need it, visibly', async (t) => {
  for (const fault of [403, 404, 429, 500, 503, 504, 'hang'] as const) {
    const { faults, run, reconciled, makeController, problems, advanceTime, incidentSteps, logMessages } =
      setUp(t);
    faults.list = fault;
    run(
      makeController('needy', podKind),
      makeController('other', configMapKind),
      makeController('lenient', podKind, true),
    );
    await advanceTime(1);
    t.strictSame(reconciled, ['other']);
    await advanceTime(17_000);
    t.strictSame(reconciled, ['other', 'lenient']);
    t.match(problems(), [/^manager-0 cannot list pods \(.+\), so the needy controller is stalled$/]);
    t.strictSame(logMessages, ['warn cannot list this kind although the apiserver is ready; retrying']);
    if (fault === 'hang') continue;
    faults.list = undefined;
    await advanceTime(6_000);
    t.strictSame([reconciled.at(-1), problems()], ['needy', []]);
    t.strictSame(
      incidentSteps.map(({ kind }) => kind),
      ['informers.stalled', 'informers.resumed'],
    );
  }
});

t.test('an API outage and a busy machine are no stall', async (t) => {
  for (const disturbance of [{ readyz: 500 }, { readyzDelayMs: 1_500 }]) {
    const { faults, run, makeController, advanceTime, incidentSteps, logMessages } = setUp(t);
    Object.assign(faults, { list: 503, ...disturbance });
    run(makeController('needy', podKind));
    await advanceTime(120_000);
    Object.assign(faults, { list: undefined, readyz: 200, readyzDelayMs: 0 });
    await advanceTime(30_000);
    t.strictSame([incidentSteps, logMessages], [[], []]);
  }
});

t.test('a controller pauses while its synced informer can neither watch nor list', async (t) => {
  const { faults, run, reconciled, queues, makeController, problems, advanceTime, breakWatch } = setUp(t);
  run(makeController('needy', podKind));
  await advanceTime(1_000);
  Object.assign(faults, { list: 500, watch: 500 });
  breakWatch();
  await advanceTime(25_000);
  queues[0]?.add('again');
  await advanceTime(1_000);
  t.match(problems(), [/cannot list pods/]);
  t.equal(reconciled.length, 1);
  Object.assign(faults, { list: undefined, watch: undefined });
  await advanceTime(6_000);
  t.strictSame([reconciled.length, problems()], [2, []]);
});

t.test('an informer whose watch fails or hangs lists instead', async (t) => {
  for (const fault of [500, 503, 'hang'] as const) {
    const { api, client, faults, problems, advanceTime, world, log } = setUp(t);
    faults.watch = fault;
    const informer = new Informer(client, podKind, { world, log });
    informer.start();
    await advanceTime(1_000);
    api.put('pods', makeObject('Pod', 'a'));
    await advanceTime(30_000);
    t.equal(informer.size, 1);
    t.match(problems(), [/cannot watch pods .*, so it sees their changes late/]);
    informer.stop();
    t.strictSame(problems(), []);
  }
});

t.test('a reconciliation that requests a new informer cannot write until it has synced', async (t) => {
  const { api, run, advanceTime } = setUp(t);
  api.put('pods', makeObject('Pod', 'a'));
  run({
    name: 'late',
    workers: 1,
    start: ({ informer, client }, queue) => {
      queue.add('key');
      return async () => {
        await client.for(configMapKind).create(makeObject('ConfigMap', `saw-${informer(podKind).size}`));
        return undefined;
      };
    },
  });
  await advanceTime(1_000);
  t.strictSame(
    api.list('configmaps').map(({ metadata }) => metadata.name),
    ['saw-1'],
  );
});
