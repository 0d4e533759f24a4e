import { type Pod, timestamp } from '@kubelab/api';
import { silentTelemetry } from '@kubelab/telemetry';
import { createSimulation } from '@kubelab/world';
import { propertiesOf } from '@kubelab/world/helpers';
import t from 'tap';
import { Client } from '../src/client.js';
import { EventRecorder } from '../src/events.js';
import { MemoryApi } from '../src/memory-api.js';
import type { ApiRequest, ApiTransport } from '../src/transport.js';
import { simulatedHost } from './support.js';

const encode = (value: unknown) => new TextEncoder().encode(JSON.stringify(value));

/** A fake API that keeps Events in `storedEvents`. A test clears that map to simulate their expiry. */
function fakeEventApi() {
  const storedEvents = new Map<string, Record<string, unknown>>();
  const respond = (code: number, value: unknown) => ({ code, headers: {}, body: encode(value) });
  const transport: ApiTransport = {
    request: async ({ method, path, body }: ApiRequest) => {
      const value: Record<string, unknown> = JSON.parse(new TextDecoder().decode(body));
      if (method === 'POST') {
        const { name } = propertiesOf(value.metadata);
        storedEvents.set(String(name), value);
        return respond(201, value);
      }
      const storedEvent = storedEvents.get(path.split('/').at(-1) ?? '');
      if (storedEvent === undefined)
        return respond(404, {
          kind: 'Status',
          status: 'Failure',
          reason: 'NotFound',
          code: 404,
          message: '',
        });
      Object.assign(storedEvent, value);
      return respond(200, storedEvent);
    },
    stream: () => Promise.reject(new Error('nobody watches')),
    close: () => Promise.resolve(),
  };
  return { storedEvents, transport };
}

const pod: Pod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'web', namespace: 'default', uid: 'u1' },
};

t.test('similar events are combined in the API; a deleted Event is created again', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('kubelet');
  const { log } = silentTelemetry(world, 'kubelet', 'node-1');
  const { storedEvents, transport } = fakeEventApi();
  const recorder = new EventRecorder({ world, log, client: new Client(transport), component: 'kubelet' });
  const recordFailure = (message: string) =>
    recorder.record(pod, { type: 'Warning', reason: 'Failed', message });
  for (let index = 0; index < 12; index += 1) recordFailure(`try ${index}`);
  await simulation.run({ untilMs: simulation.nowMs + 1_000 });
  // Nine events are stored separately, and the other three are combined into one.
  t.equal(storedEvents.size, 10);
  const lastEvent = [...storedEvents.values()].at(-1);
  t.match(lastEvent, { message: '(combined from similar events): try 11', count: 3 });
  t.equal(lastEvent?.reportingComponent, '');

  storedEvents.clear();
  recordFailure('try 12');
  await simulation.run({ untilMs: simulation.nowMs + 1_000 });
  t.match([...storedEvents.values()], [{ message: '(combined from similar events): try 12', count: 4 }]);
  recordFailure('try 13');
  await simulation.run({ untilMs: simulation.nowMs + 1_000 });
  t.match([...storedEvents.values()], [{ message: '(combined from similar events): try 13', count: 5 }]);
  recorder.stop();
});

function setUpRecorder() {
  const host = simulatedHost();
  const api = new MemoryApi();
  return {
    api,
    recorder: new EventRecorder({ ...host, client: new Client(api), component: 'kubelet', host: 'node-1' }),
    ...host,
  };
}
const pulledEvent = { type: 'Normal', reason: 'Pulled', message: 'done' } as const;

t.test('an Event names its object and its source, and has the time in its name', async (t) => {
  const { api, recorder, world, advanceTime } = setUpRecorder();
  const metadata = { resourceVersion: '7', ...pod.metadata };
  const nowMs = Math.floor(world.clock.nowMs());
  recorder.record({ ...pod, metadata }, { fieldPath: 'spec', ...pulledEvent });
  recorder.record({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'system:node' } }, pulledEvent);
  await advanceTime(1);
  const [podEvent, nodeEvent] = api.list('events');
  t.hasStrict(podEvent, {
    ...pulledEvent,
    involvedObject: { kind: 'Pod', fieldPath: 'spec', ...metadata },
    source: { component: 'kubelet', host: 'node-1' },
    reportingInstance: 'node-1',
    count: 1,
  });
  t.equal(BigInt(podEvent?.metadata.name.replace('web.', '0x') ?? 0) / 1_000_000n, BigInt(nowMs));
  t.match(nodeEvent?.metadata, { namespace: 'default', name: /^[0-9a-f-]{36}$/ });
  t.equal(api.writes.length, 2);
});

t.test('a recorder rate-limits bursts, survives API errors, and writes nothing after stop', async (t) => {
  const { api, recorder, advanceTime, logMessages } = setUpRecorder();
  api.injectError = () => 500;
  // One event is being written and 1,000 fit in the queue, so the last is dropped. The rate limit allows 25
  // writes.
  for (let count = 0; count < 1_002; count += 1) recorder.record(pod, pulledEvent);
  await advanceTime(1);
  t.strictSame([api.writeCount('POST events'), api.writeCount('PATCH events')], [1, 24]);
  api.injectError = undefined;
  const childRecorder = recorder.forComponent('other');
  t.equal(recorder.forComponent('other'), childRecorder);
  for (const reason of ['Begun', 'Waiting'])
    recorder.record(pod, { ...pulledEvent, type: 'Warning', reason });
  recorder.stop();
  childRecorder.record(pod, pulledEvent);
  await advanceTime(1);
  t.strictSame(api.events, [{ reason: 'Begun', name: 'web', message: 'done' }]);
  t.strictSame(logMessages, ['warn the queue of Events is full; some Events were dropped']);
});

t.test('an Event has the time at which it was recorded, and outlasts an API outage', async (t) => {
  const host = simulatedHost();
  const api = new MemoryApi();
  api.injectError = () => 503;
  const recorder = new EventRecorder({ client: new Client(api), component: 'kubelet', ...host });
  const recordedTimes: string[] = [];
  for (const reason of ['First', 'Second']) {
    recorder.record(pod, { type: 'Normal', reason, message: '' });
    recordedTimes.push(timestamp(host.world.clock.nowMs()));
    await host.advanceTime(25_000);
  }
  api.injectError = undefined;
  await host.advanceTime(5_000);
  t.strictSame(
    api.list('events').map(({ lastTimestamp }) => lastTimestamp),
    recordedTimes,
  );
});
