import type { HttpGetResponse, Identity } from '@kubelab/world';
import {
  noBytes,
  type ServeOptions,
  type ServerHealth,
  type WireContext,
  WireError,
  type WireServer,
  type WireService,
} from './contract.js';
import { limits } from './limits.js';
import { type MethodTable, ServerSession } from './server-session.js';

const closeGraceMsDefault = 1_000;
const closePollMs = 10;
export const healthCheckMethod = 'health.check';

/**
 * Starts a server for kubelab's RPC protocol between components. The same port also serves the services'
 * HTTPS endpoints, such as /metrics.
 */
export async function serveWire(context: WireContext, options: ServeOptions): Promise<WireServer> {
  const { health } = options;
  const services = health === undefined ? options.services : [...options.services, healthService(health)];
  const methods: MethodTable = {
    unary: buildMethodMap(services, (service) => service.unary),
    stream: buildMethodMap(options.services, (service) => service.stream),
    datagram: buildMethodMap(options.services, (service) => service.datagram),
  };
  const sessions = new Set<ServerSession>();
  let isDraining = false;
  const { listen = (listenOptions) => context.world.network.listen(listenOptions) } = options;
  const listener = await listen({
    address: options.address,
    tls: options.tls,
    messageBytesMax: limits.messageBytesMax,
    serveHttpGet: (path, peer) => serveHttpGet(options.services, path, peer),
    accept: (connection) => {
      const session: ServerSession = new ServerSession(context, connection, methods, () =>
        sessions.delete(session),
      );
      sessions.add(session);
      session.start(health?.isServing.current ?? true);
      if (isDraining) session.drain();
    },
  });
  const unsubscribe = health?.isServing.onChange((isServing) => {
    for (const session of sessions) session.announce(isServing);
  });
  return {
    address: listener.address,
    close: async (graceMs = closeGraceMsDefault) => {
      isDraining = true;
      unsubscribe?.();
      for (const session of sessions) session.drain();
      const { clock, timers } = context.world;
      const deadlineAtMs = clock.monotonicMs() + graceMs;
      while (
        [...sessions].some((session) => session.hasRunningRequests) &&
        clock.monotonicMs() < deadlineAtMs
      )
        await timers.sleep(closePollMs);
      for (const session of sessions) session.close();
      await listener.close();
    },
  };
}

function healthService(health: ServerHealth): WireService {
  return { unary: { [healthCheckMethod]: async () => ({ head: await health.check(), payload: noBytes }) } };
}

async function serveHttpGet(
  services: readonly WireService[],
  path: string,
  peer: Identity,
): Promise<HttpGetResponse | undefined> {
  const service = services.find(({ pages }) => pages?.[path] !== undefined);
  try {
    service?.authorize?.(peer, path);
    return await service?.pages?.[path]?.();
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    return { status: 403, contentType: 'text/plain', text: `${error.message}\n` };
  }
}

function buildMethodMap<H>(
  services: readonly WireService[],
  selectHandlers: (service: WireService) => Readonly<Record<string, H>> | undefined,
) {
  const methodsByName = new Map<string, { handler: H; service: WireService }>();
  for (const service of services) {
    for (const [method, handler] of Object.entries(selectHandlers(service) ?? {})) {
      if (methodsByName.has(method)) throw new Error(`two services have a method ${method}`);
      methodsByName.set(method, { handler, service });
    }
  }
  return methodsByName;
}
