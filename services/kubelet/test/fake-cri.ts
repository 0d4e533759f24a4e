import { createServer } from 'node:http2';
import { buffer } from 'node:stream/consumers';
import { RemoteError } from '../src/runtime/remote/channel.adapter.js';
import { calls } from '../src/runtime/remote/messages.js';

type Calls = typeof calls;
type RequestOf<Name extends keyof Calls> = ReturnType<Calls[Name]['request']['decode']>;
type ResponseOf<Name extends keyof Calls> = Parameters<Calls[Name]['response']['encode']>[0];
type Answers = { readonly [Name in keyof Calls]?: (request: RequestOf<Name>) => ResponseOf<Name> };

/**
 * Serves the Container Runtime Interface at a Unix socket. It has one sandbox after RunPodSandbox, and no
 * containers. `answers` replaces answers; an error there is the runtime's. Returns a function that ends it.
 */
export async function serveCri(socket: string, answers: Answers): Promise<() => void> {
  let items: ResponseOf<'listPodSandbox'>['items'] = [];
  const all: Answers = {
    runPodSandbox: ({ config }) => {
      const { metadata, labels, annotations } = config ?? {};
      items = [{ id: 'remote', state: 'SANDBOX_READY', metadata, labels, annotations }];
      return { podSandboxId: 'remote' };
    },
    listPodSandbox: () => ({ items }),
    podSandboxStatus: () => ({ status: { network: { ip: '10.0.0.7' } } }),
    createContainer: () => ({ containerId: 'c' }),
    ...answers,
  };
  const byPath = new Map(Object.entries(calls).map(([name, call]) => [call.path, { name, ...call }]));
  const server = createServer();
  server.on('stream', async (stream, { ':path': path = '' }) => {
    const call = byPath.get(path);
    const body = (await buffer(stream)).subarray(5);
    let status: Record<string, string> = { 'grpc-status': '0' };
    let answer = Buffer.alloc(0);
    try {
      const make: unknown = Reflect.get(all, call?.name ?? '');
      const value = typeof make === 'function' ? make(call?.request.decode(body)) : {};
      answer = Reflect.apply(call?.response.encode ?? (() => answer), call?.response, [value]);
    } catch (error) {
      const code = error instanceof RemoteError ? error.code : 2;
      status = { 'grpc-status': String(code), 'grpc-message': encodeURIComponent(String(error)) };
    }
    stream.on('wantTrailers', () => stream.sendTrailers(status));
    stream.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true });
    const head = Buffer.alloc(5);
    head.writeUInt32BE(answer.length, 1);
    stream.end(Buffer.concat([head, answer]));
  });
  await new Promise<void>((resolve) => void server.listen(socket, resolve));
  return () => void server.close();
}
