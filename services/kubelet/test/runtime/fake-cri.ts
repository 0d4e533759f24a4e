import { createDispatcher, serveGrpc } from '@kubelab/wire/grpc';
import { criMethods } from '../../src/runtime/remote/messages.js';

type CriCalls = typeof criMethods;
type RequestOf<Name extends keyof CriCalls> = ReturnType<CriCalls[Name]['request']['decode']>;
type ResponseOf<Name extends keyof CriCalls> = Parameters<CriCalls[Name]['response']['encode']>[0];
type Handlers = { readonly [Name in keyof CriCalls]?: (request: RequestOf<Name>) => ResponseOf<Name> };

/**
 * Starts a fake CRI server on a Unix socket. The server reports one sandbox after RunPodSandbox, and no
 * containers. `handlers` overrides the default handlers; an error that a handler throws goes to the client.
 * Returns a function that stops the server.
 */
export async function serveCri(socketPath: string, handlers: Handlers): Promise<() => void> {
  let sandboxes: ResponseOf<'listPodSandbox'>['items'] = [];
  const mergedHandlers: Handlers = {
    runPodSandbox: ({ config }) => {
      const { metadata, labels, annotations } = config ?? {};
      sandboxes = [{ id: 'remote', state: 'SANDBOX_READY', metadata, labels, annotations }];
      return { podSandboxId: 'remote' };
    },
    listPodSandbox: () => ({ items: sandboxes }),
    podSandboxStatus: () => ({ status: { network: { ip: '10.0.0.7' } } }),
    createContainer: () => ({ containerId: 'c' }),
    ...handlers,
  };
  const emptyHandlers = Object.fromEntries(Object.keys(criMethods).map((name) => [name, () => ({})]));
  const server = await serveGrpc(
    socketPath,
    createDispatcher(criMethods, { ...emptyHandlers, ...mergedHandlers }),
  );
  return () => void server.close();
}
