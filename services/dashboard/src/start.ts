import type { ComponentConfig, RunningComponent } from '@kubelab/component';
import { connectStore } from '@kubelab/store';
import { parseInstanceName, portOf } from '@kubelab/topology';
import { currentValueOf, type MaybeLive, mapLiveValue, serveWire } from '@kubelab/wire';
import type { Address, Identity, World } from '@kubelab/world';
import { createComponentClients } from './component-clients.js';
import { createApiProxy } from './http/api-proxy.adapter.js';
import { loadAssets } from './http/assets.js';
import { trackSessionConnections } from './http/session-connections.js';
import { reviewToken } from './http/token-review.adapter.js';
import { serveWeb } from './http/web-server.adapter.js';
import { createLiveData } from './live/live.js';
import { followRestartCounts } from './live/restart-counts.js';
import { serveSocket } from './live/socket.adapter.js';
import { handleDashboardRequest, isOperator } from './request-router.js';
import { createSessions } from './sessions.js';
import { openSignOuts, sessionTtlMs } from './sign-outs.js';
import { createTokenCheck } from './token-checks.js';

const livePacing = { batchMs: 250, startDelayMs: 600, staggerMs: 30 };

export interface DashboardConfig extends ComponentConfig {
  /** The directory of the dashboard's built static files. */
  readonly staticFilesDir: string;
  /** Stores the sign-outs. Without it, a restart forgets them. */
  readonly dataDirectory?: string | undefined;
  readonly secureListen: Address;
  /** The HOST:PORT for plain HTTP, or '' to serve only HTTPS. */
  readonly plainListen: string;
  /** The apiservers' HTTPS addresses. */
  readonly apiservers: MaybeLive<readonly Address[]>;
  readonly components: MaybeLive<Readonly<Record<string, Address>>>;
  /**
   * True for a cluster created by startCluster(). The dashboard then explains why some views are missing.
   * Sign-in links last as long as sessions, because no command can create a new link for such a cluster.
   */
  readonly isTestCluster?: boolean;
  /** In Compose, whether a component's container runs. */
  readonly isContainerRunning?: (name: string) => boolean | undefined;
}

export interface RunningDashboard extends RunningComponent {
  readonly plainPort: number | undefined;
  /** Creates the token of a sign-in link. */
  mintToken(identity: Identity): string;
}

export async function startDashboard(world: World, config: DashboardConfig): Promise<RunningDashboard> {
  const { telemetry, links, tls, isTestCluster } = config;
  const context = { world, telemetry, links };
  const signOuts = await openSignOuts(world, config.dataDirectory, telemetry.log);
  const sessions = createSessions(
    world,
    tls.keyPem,
    signOuts,
    isTestCluster === true ? sessionTtlMs : undefined,
  );
  const review = (token: string) =>
    reviewToken({ apiservers: currentValueOf(config.apiservers), caPem: tls.caPem }, token);
  const checkToken = createTokenCheck({ world, sessions, reviewToken: review, log: telemetry.log });
  const connections = trackSessionConnections(world.timers, sessions, checkToken);
  const { supervisor } = currentValueOf(config.components);
  const restartCounts = supervisor && followRestartCounts(context, tls, supervisor);
  const components = mapLiveValue(config.components, ({ supervisor: _supervisor, ...others }) => others);
  const clients = createComponentClients(context, tls, components, config.isContainerRunning);
  const proxy = createApiProxy({ apiservers: config.apiservers, tls, log: telemetry.log });
  const disconnectFrom = (name: string) => {
    const address = secureAddressOf(name, config);
    if (address !== undefined) proxy.disconnectFrom(address);
  };
  const liveData = createLiveData(context, clients, disconnectFrom, livePacing, restartCounts);
  const store =
    isTestCluster === true
      ? undefined
      : connectStore(context, { addresses: mapLiveValue(config.components, etcdAddresses), tls });
  const webServer = await serveWeb({
    httpsAddress: config.secureListen,
    httpListen: parseHostPort(config.plainListen),
    tls,
    assets: await loadAssets(world, config.staticFilesDir),
    sessions,
    connections,
    reviewToken: review,
    checkToken,
    proxy: {
      ...proxy,
      serve: (...request) => {
        liveData.markInUse();
        return proxy.serve(...request);
      },
    },
    log: telemetry.log,
    service: {
      handle: (path, body, user) =>
        handleDashboardRequest({ world, clients, liveData, store, isTestCluster }, path, body, user),
      upgrade: (url, user, client, refuse) => {
        if (url.pathname === '/dashboard/api-health')
          return serveSocket(client, liveData.createHealthHandler());
        if (!isOperator(user)) return refuse(403);
        if (url.pathname === '/dashboard/live') return serveSocket(client, liveData.createLiveHandler());
        if (url.pathname !== '/dashboard/stream') return refuse(404);
        const [name, method] = [
          url.searchParams.get('component') ?? '',
          url.searchParams.get('method') ?? '',
        ];
        return serveSocket(client, liveData.relay(name, method, user));
      },
    },
  });
  const rpcServer = await serveWire(context, {
    address: config.listen,
    tls,
    services: [config.debug],
  });
  return {
    address: rpcServer.address,
    plainPort: webServer.plainPort,
    mintToken: sessions.mintToken,
    role: () => 'serving',
    ready: () => true,
    stop: async () => {
      liveData.stop();
      connections.stop();
      webServer.close();
      proxy.close();
      await rpcServer.close();
      await clients.close();
      await restartCounts?.close();
      await store?.close();
    },
  };
}

/** Returns the addresses of the etcd members, from which earlier states of objects are read. */
function etcdAddresses(components: Readonly<Record<string, Address>>): Address[] {
  return Object.entries(components).flatMap(([name, address]) =>
    /^etcd-raft-\d+$/.test(name) ? [address] : [],
  );
}

/**
 * Returns the HTTPS address of the apiserver with this name. `apiservers` has no names, so the address is
 * found by its host and, on a shared host, by its port's fixed offset from the apiserver's RPC port.
 */
function secureAddressOf(name: string, { components, apiservers }: DashboardConfig): Address | undefined {
  const rpcAddress = currentValueOf(components)[name];
  const description = parseInstanceName(name)?.description;
  if (rpcAddress === undefined || description?.kind !== 'apiserver') return undefined;
  const securePort = portOf(description, 'secure');
  const candidatePorts = [
    rpcAddress.port + securePort.hostPortOffset - description.ports.wire.hostPortOffset,
    securePort.containerPort,
  ];
  const addressesOnHost = currentValueOf(apiservers).filter(({ host }) => host === rpcAddress.host);
  return candidatePorts.flatMap((port) => addressesOnHost.filter((address) => address.port === port))[0];
}

function parseHostPort(text: string): Address | undefined {
  const [, host, port] = /^(.+):(\d+)$/.exec(text) ?? [];
  return host === undefined ? undefined : { host, port: Number(port) };
}
