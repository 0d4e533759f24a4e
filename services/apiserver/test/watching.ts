import { createInProcessTransport } from '../src/index.js';
import { admin, pick, type TestServer } from './harness.js';

export const configMapsPath = '/api/v1/namespaces/default/configmaps';

interface ReceivedEvent {
  readonly type: string;
  readonly name: string;
  readonly object: unknown;
}

/**
 * Test helper: watches the ConfigMaps in the default namespace and collects the events in `events`, until the
 * watch ends or is stopped.
 */
export async function startWatch(
  server: TestServer,
  query: Record<string, string>,
  accept = 'application/json',
) {
  const transport = createInProcessTransport(server.world, server.apiserver.handler, admin);
  const abortController = new AbortController();
  const stream = await transport.stream({
    method: 'GET',
    path: configMapsPath,
    query: { watch: 'True', ...query },
    headers: { accept },
    signal: abortController.signal,
  });
  const events: ReceivedEvent[] = [];
  const traces: (string | undefined)[] = [];
  const finished = (async () => {
    for await (const { bytes, trace } of stream) {
      for (const line of Buffer.from(bytes).toString().split('\n').filter(Boolean)) {
        const event: unknown = JSON.parse(line);
        const object = pick(event, 'object');
        events.push({
          type: String(pick(event, 'type')),
          name: String(pick(object, 'metadata.name')),
          object,
        });
        traces.push(trace);
      }
    }
  })();
  const summaries = () => events.map((event) => `${event.type} ${event.name}`);
  return { code: stream.code, events, traces, summaries, finished, stop: () => abortController.abort() };
}
