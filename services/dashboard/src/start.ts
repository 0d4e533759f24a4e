import { type ComponentConfig, operatorsGroup, type RunningComponent } from '@kubelab/component';
import { connectStore, type Store } from '@kubelab/store';
import { instanceNamed, portOf } from '@kubelab/topology';
import { currentOf, derived, type MayChange, serveWire, WireError } from '@kubelab/wire';
import type { Address, Identity, World } from '@kubelab/world';
import { type Calls, createCalls } from './calls.js';
import { answerHistory, listTraces } from './history/history-service.js';
import { createApiProxy } from './http/api-proxy.adapter.js';
import { loadAssets } from './http/assets.js';
import { serveWeb } from './http/web-server.adapter.js';
import { createLive, type Live } from './live/live.js';
import { serveSocket } from './live/socket.adapter.js';
import { collectTrace } from './live/trace.js';
import { createSessions, type Sessions, sessionTtlMs } from './sessions.js';

export interface DashboardConfig extends ComponentConfig {
  /** The folder of the built page. */
  readonly site: string;
  readonly secureListen: Address;
  /** HOST:PORT, or '' for none. */
  readonly plainListen: string;
  /** Their HTTPS addresses. */
  readonly apiservers: MayChange<readonly Address[]>;
  readonly components: MayChange<Readonly<Record<string, Address>>>;
  /**
   * The cluster is that of startCluster(). The page explains the views that it lacks. Sign-in links last as
   * long as sessions, because no command prints another.
   */
  readonly isTestCluster?: boolean;
}

export interface RunningDashboard extends RunningComponent {
  readonly plainPort: number | undefined;
  /** Creates the token of a sign-in link. */
  mintToken(identity: Identity): string;
}

export async function startDashboard(world: World, config: DashboardConfig): Promise<RunningDashboard> {
  const { telemetry, links, tls, isTestCluster } = config;
  const context = { world, telemetry, links };
  const sessions = createSessions(world, tls.keyPem, isTestCluster === true ? sessionTtlMs : undefined);
  const calls = createCalls(context, tls, config.components);
  const proxy = createApiProxy({ apiservers: config.apiservers, tls, log: telemetry.log });
  const live = createLive(context, calls, (name) => {
    const address = secureAddressOf(name, config);
    if (address !== undefined) proxy.leave(address);
  });
  const store =
    isTestCluster === true
      ? undefined
      : connectStore(context, { addresses: derived(config.components, members), tls });
  const web = await serveWeb({
    secure: config.secureListen,
    plain: plainAddress(config.plainListen),
    tls,
    assets: await loadAssets(world, config.site),
    sessions,
    proxy: {
      ...proxy,
      serve: (...request) => {
        live.used();
        return proxy.serve(...request);
      },
    },
    log: telemetry.log,
    service: {
      answer: (path, body, visitor) =>
        answer({ calls, live, sessions, store, isTestCluster }, path, body, visitor),
      upgrade: (url, visitor, client, refuse) => {
        if (!isOperator(visitor)) return refuse(403);
        if (url.pathname === '/dashboard/live') return serveSocket(client, live.join());
        if (url.pathname !== '/dashboard/stream') return refuse(404);
        const [name, method] = [
          url.searchParams.get('component') ?? '',
          url.searchParams.get('method') ?? '',
        ];
        return serveSocket(client, live.relay(name, method));
      },
    },
  });
  const server = await serveWire(context, {
    address: config.listen,
    tls,
    services: [config.debug],
  });
  return {
    address: server.address,
    plainPort: web.plainPort,
    mintToken: sessions.mint,
    role: () => 'serving',
    ready: () => true,
    stop: async () => {
      live.stop();
      web.close();
      proxy.close();
      await server.close();
      await calls.close();
      await store?.close();
    },
  };
}

/** Returns the addresses of the store's members, from which earlier states of objects are read. */
function members(components: Readonly<Record<string, Address>>): Address[] {
  return Object.entries(components).flatMap(([name, address]) =>
    /^etcd-raft-\d+$/.test(name) ? [address] : [],
  );
}

/**
 * Returns the HTTPS address of the apiserver with this name. The list has no names, so it is found by its
 * host and, on a shared host, by its distance from the wire port.
 */
function secureAddressOf(name: string, { components, apiservers }: DashboardConfig): Address | undefined {
  const wire = currentOf(components)[name];
  const description = instanceNamed(name)?.description;
  if (wire === undefined || description?.kind !== 'apiserver') return undefined;
  const secure = portOf(description, 'secure');
  const ports = [wire.port + secure.offset - description.ports.wire.offset, secure.container];
  const onHost = currentOf(apiservers).filter(({ host }) => host === wire.host);
  return ports.flatMap((port) => onHost.filter((address) => address.port === port))[0];
}

function plainAddress(text: string): Address | undefined {
  const [, host, port] = /^(.+):(\d+)$/.exec(text) ?? [];
  return host === undefined ? undefined : { host, port: Number(port) };
}

function isOperator(visitor: Identity): boolean {
  return visitor.organizations.includes(operatorsGroup);
}

const noHistory = () => new WireError('unavailable', 'a test cluster has no history');

interface Parts {
  readonly calls: Calls;
  readonly live: Live;
  readonly sessions: Sessions;
  /** The store of a test cluster has no address. */
  readonly store: Store | undefined;
  readonly isTestCluster: boolean | undefined;
}

/** Handles the page's own requests, by their path below /dashboard/. */
async function answer(parts: Parts, path: string, body: unknown, visitor: Identity): Promise<unknown> {
  if (path === 'session')
    return {
      user: visitor.commonName,
      groups: visitor.organizations,
      operator: isOperator(visitor),
      isTestCluster: parts.isTestCluster,
    };
  if (path === 'token') return { token: parts.sessions.mint(visitor) };
  if (path.startsWith('past/') && parts.isTestCluster === true) throw noHistory();
  if (path.startsWith('past/')) return parts.calls.askHistory(path.slice('past/'.length), body, visitor);
  if (!isOperator(visitor))
    throw new WireError(
      'permissionDenied',
      `this is for members of ${operatorsGroup}; you are ${visitor.commonName}`,
    );
  if (path === 'components') return { components: await parts.live.freshStates() };
  const ask = (method: string, request: object) => parts.calls.askHistory(method, request, visitor);
  if (path === 'traces') return listTraces({ ask });
  if (path.startsWith('traces/')) return collectTrace(parts.calls, path.slice('traces/'.length), visitor);
  if (path.startsWith('history/')) {
    if (parts.store === undefined) throw noHistory();
    return answerHistory({ store: parts.store, ask }, path.slice('history/'.length), body);
  }
  if (path !== 'call') return undefined;
  const { component, method, head } = callOf(body);
  return { answer: await parts.calls.call(component, method, head) };
}

function callOf(body: unknown): { component: string; method: string; head: unknown } {
  if (typeof body === 'object' && body !== null) {
    const { component, method, head = {} }: { component?: unknown; method?: unknown; head?: unknown } = body;
    if (typeof component === 'string' && typeof method === 'string') return { component, method, head };
  }
  throw new WireError('invalidArgument', 'expected { component, method, head }');
}
