import type { Pod } from '@kubelab/api';
import { silentTelemetry } from '@kubelab/telemetry';
import { createSimulation } from '@kubelab/world';
import t from 'tap';
import { Client } from '../src/client.js';
import { EventRecorder } from '../src/events.js';
import type { ApiRequest, ApiTransport } from '../src/transport.js';

const encode = (value: unknown) => new TextEncoder().encode(JSON.stringify(value));

/** Stores events. They can be removed, as if they had expired. */
function memory() {
  const stored = new Map<string, Record<string, unknown>>();
  const answer = (code: number, value: unknown) => ({ code, headers: {}, body: encode(value) });
  const transport: ApiTransport = {
    request: async ({ method, path, body }: ApiRequest) => {
      const value: Record<string, unknown> = JSON.parse(new TextDecoder().decode(body));
      if (method === 'POST') {
        const { name } = Object(value.metadata);
        stored.set(String(name), value);
        return answer(201, value);
      }
      const known = stored.get(path.split('/').at(-1) ?? '');
      if (known === undefined)
        return answer(404, { kind: 'Status', status: 'Failure', reason: 'NotFound', code: 404, message: '' });
      Object.assign(known, value);
      return answer(200, known);
    },
    stream: () => Promise.reject(new Error('nobody watches')),
    close: () => Promise.resolve(),
  };
  return { stored, transport };
}

const pod: Pod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'web', namespace: 'default', uid: 'u1' },
};

t.test('similar events are combined in the API; a deleted one is written again', async (t) => {
  const simulation = createSimulation({ seed: 1 });
  const world = simulation.world('kubelet');
  const { log } = silentTelemetry(world, 'kubelet', 'node-1');
  const { stored, transport } = memory();
  const recorder = new EventRecorder({ world, log, client: new Client(transport), component: 'kubelet' });
  const record = (message: string) => recorder.record(pod, { type: 'Warning', reason: 'Failed', message });
  for (let index = 0; index < 12; index += 1) record(`try ${index}`);
  await simulation.run({ untilMs: simulation.nowMs + 1_000 });
  t.equal(stored.size, 10);
  const last = [...stored.values()].at(-1);
  t.match(last, { message: '(combined from similar events): try 11', count: 3 });
  t.equal(last?.reportingComponent, '');

  stored.clear();
  record('try 12');
  await simulation.run({ untilMs: simulation.nowMs + 1_000 });
  t.match([...stored.values()], [{ message: '(combined from similar events): try 12', count: 4 }]);
  record('try 13');
  await simulation.run({ untilMs: simulation.nowMs + 1_000 });
  t.match([...stored.values()], [{ message: '(combined from similar events): try 13', count: 5 }]);
  recorder.stop();
});
