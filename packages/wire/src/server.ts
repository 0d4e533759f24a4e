import type { HttpGetResponse, Identity } from '@kubelab/world';
import type { Served, ServedPage } from './contract.js';
import {
  headOnly,
  type ServeOptions,
  type ServerHealth,
  type WireContext,
  WireError,
  type WireServer,
  type WireService,
} from './contract.js';
import { limits } from './limits.js';
import { healthMethods, type Method } from './methods.js';
import { type ServedMethods, ServerSession } from './server-session.js';
import { combineServices, implement, requireCaller } from './service.js';

const closeGraceMsDefault = 1_000;
const closePollMs = 10;

/**
 * Starts a server for kubelab's RPC protocol between components. The same port also serves the services'
 * HTTPS endpoints, such as /metrics.
 */
export async function serveWire(context: WireContext, options: ServeOptions): Promise<WireServer> {
  const { health } = options;
  const services = health === undefined ? options.services : [...options.services, healthService(health)];
  const { methods: served, httpPages } = combineServices(...services);
  const methods: ServedMethods = {
    unary: indexByName(served, 'unary'),
    stream: indexByName(served, 'stream'),
    datagram: indexByName(served, 'datagram'),
  };
  const sessions = new Map<ServerSession, Identity>();
  const drainedGroups = new Set<string>();
  let isClosing = false;
  const isDrained = ({ organizations }: Identity) =>
    isClosing || organizations.some((group) => drainedGroups.has(group));
  const { listen = (listenOptions) => context.world.network.listen(listenOptions) } = options;
  const listener = await listen({
    address: options.address,
    tls: options.tls,
    messageBytesMax: limits.messageBytesMax,
    serveHttpGet: (path, peer) => serveHttpGet(httpPages, path, peer),
    accept: (connection) => {
      const session: ServerSession = new ServerSession(context, connection, methods, () =>
        sessions.delete(session),
      );
      sessions.set(session, connection.peer);
      session.start(health?.isServing.current ?? true);
      if (isDrained(connection.peer)) session.drain();
    },
  });
  const unsubscribe = health?.isServing.onChange((isServing) => {
    for (const session of sessions.keys()) session.announce(isServing);
  });
  const waitWhile = async (isBusy: () => boolean, limitMs: number) => {
    const { clock, timers } = context.world;
    const deadlineAtMs = clock.monotonicMs() + limitMs;
    while (isBusy() && clock.monotonicMs() < deadlineAtMs) await timers.sleep(closePollMs);
  };
  return {
    address: listener.address,
    drain: (group, graceMs, canFinish = () => true) => {
      drainedGroups.add(group);
      const drainedSessions = [...sessions].flatMap(([session, peer]) => (isDrained(peer) ? session : []));
      for (const session of drainedSessions) session.drain();
      return waitWhile(
        () => canFinish() && drainedSessions.some((session) => sessions.has(session)),
        graceMs,
      );
    },
    close: async (graceMs = closeGraceMsDefault, canFinish = () => true) => {
      isClosing = true;
      unsubscribe?.();
      for (const session of sessions.keys()) session.drain();
      const isBusy = () => [...sessions.keys()].some((session) => session.hasRunningRequests);
      await waitWhile(() => canFinish() && isBusy(), graceMs);
      for (const session of sessions.keys()) session.close();
      await listener.close();
    },
  };
}

function healthService(health: ServerHealth): WireService {
  return implement({ check: healthMethods.check }, { check: async () => headOnly(await health.check()) });
}

async function serveHttpGet(
  pages: readonly ServedPage[],
  path: string,
  peer: Identity,
): Promise<HttpGetResponse | undefined> {
  const page = pages.find((candidate) => candidate.path === path);
  if (page === undefined) return undefined;
  try {
    requireCaller(page.callers, peer, path);
    return await page.get();
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    return { status: 403, contentType: 'text/plain', text: `${error.message}\n` };
  }
}

function indexByName<Style extends Method['style']>(served: readonly { method: Method }[], style: Style) {
  type Entry = Served<Extract<Method, { style: Style }>>;
  const entriesByName = new Map<string, Entry>();
  for (const entry of served.filter((candidate): candidate is Entry => candidate.method.style === style)) {
    const { name } = entry.method;
    if (entriesByName.has(name)) throw new Error(`two services have a method ${name}`);
    entriesByName.set(name, entry);
  }
  return entriesByName;
}
