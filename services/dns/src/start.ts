import {
  type EndpointSlice,
  endpointSliceKind,
  type Namespace,
  namespaceKind,
  type Service,
  serviceKind,
} from '@kubelab/api';
import {
  Client,
  connectApiserver,
  createWatchableProcess,
  Informer,
  monitorInformers,
} from '@kubelab/client';
import type { ComponentConfig, RunningComponent } from '@kubelab/component';
import { type MaybeLive, serveWire } from '@kubelab/wire';
import { type Address, readText, timingsOf, type World } from '@kubelab/world';
import type { UpstreamClient } from './forward/contract.js';
import { Forwarder } from './forward/forwarder.js';
import { parseNameservers } from './forward/resolv-conf.js';
import { NetworkUpstreamClient } from './forward/upstream-client.adapter.js';
import { Publisher } from './publish/publisher.js';
import { listenForQueries } from './server/listener.adapter.js';
import { Responder } from './server/responder.js';
import { objectsFromInformers } from './zone/informer-objects.js';

export interface DnsConfig extends ComponentConfig {
  readonly apiservers: MaybeLive<readonly Address[]>;
  /** The address for queries, by UDP and TCP. */
  readonly dnsListen: Address;
  /** The address at which others reach this server, if it listens on all addresses. */
  readonly advertiseHost?: string | undefined;
  /** The zone of the cluster's names. Example: `cluster.local`. */
  readonly clusterDomain: string;
  /** The address of the Service `kube-dns`. */
  readonly clusterIp: string;
  /** The other DNS servers behind the Service `kube-dns`. */
  readonly peers: MaybeLive<Readonly<Record<string, Address>>>;
  /** The servers for names outside of the cluster, or the file that lists them. */
  readonly upstreams: readonly Address[] | { readonly resolvConf: string };
  /** The Unix socket of an HTTP CONNECT proxy through which upstream queries are sent. */
  readonly egressSocket?: string | undefined;
  /**
   * In a simulation, replaces the code that listens for queries and the code that queries upstream servers.
   */
  readonly sockets?: { readonly listen: typeof listenForQueries; readonly exchange: UpstreamClient };
}

export interface RunningDns extends RunningComponent {
  /** The bound address for queries, with the actual port. */
  readonly dnsAddress: Address;
}

/** Starts a DNS server that resolves cluster names and forwards all other queries upstream. */
export async function startDns(world: World, config: DnsConfig): Promise<RunningDns> {
  const { name, telemetry, links, tls, dnsListen } = config;
  const { log } = telemetry;
  const context = { world, telemetry, links };
  const transport = connectApiserver(context, { addresses: config.apiservers, tls });
  const client = new Client(transport);
  const informerMonitor = monitorInformers(client, { world, ...telemetry });
  const informers = {
    namespaces: new Informer<Namespace>(client, namespaceKind, { world, log }),
    services: new Informer<Service>(client, serviceKind, { world, log }),
    slices: new Informer<EndpointSlice>(client, endpointSliceKind, { world, log }),
  };
  const allInformers = Object.values(informers);
  const objects = objectsFromInformers(informers);
  const isSynced = () => allInformers.every((informer) => informer.synced);
  const responder = new Responder({
    ttlSeconds: timingsOf(world).dnsTtlSeconds,
    name,
    zone: config.clusterDomain.toLowerCase().replace(/\.$/, ''),
    random: world.random,
    objects: () => (isSynced() ? objects : undefined),
    forwarder: new Forwarder({
      clock: world.clock,
      upstreamClient:
        config.sockets?.exchange ?? new NetworkUpstreamClient(world, { egressSocket: config.egressSocket }),
      getServers: () => readUpstreams(world, config),
    }),
    messages: telemetry.messages,
    metrics: telemetry.metrics,
    timers: world.timers,
    faults: config.dnsFaults ?? (() => []),
  });
  const listen = config.sockets?.listen ?? listenForQueries;
  const listener = await listen(world, dnsListen, (...query) => responder.handle(...query));
  if (dnsListen.port !== 0 && dnsListen.port !== listener.address.port)
    log.warn({ address: listener.address }, 'the DNS port is in use; listening on another port');
  const rpcServer = await serveWire(context, { address: config.listen, tls, services: [config.debug] });
  // The publisher lists this server in the Service `kube-dns`, and watches the other DNS servers to notice
  // when one exits.
  const { watch } = createWatchableProcess(context, { name, address: rpcServer.address, tls });
  const { clusterIp, peers, advertiseHost: host = dnsListen.host } = config;
  const publisher = new Publisher({
    world,
    log,
    client,
    ...informers,
    name,
    clusterIp,
    peers,
    watch,
    address: { host, port: listener.address.port },
  });
  for (const informer of allInformers) informer.start();
  let isStopped = false;
  void Promise.all(allInformers.map((informer) => informer.whenSynced())).then(() => {
    if (!isStopped) publisher.start();
  });
  return {
    address: rpcServer.address,
    dnsAddress: listener.address,
    role: () => 'serving',
    ready: isSynced,
    hostConditions: () => informerMonitor.conditions(),
    stop: async () => {
      if (isStopped) return;
      isStopped = true;
      transport.stopReconnecting?.();
      await publisher.stop();
      for (const informer of allInformers) informer.stop();
      await listener.close();
      await rpcServer.close();
      await transport.close();
    },
  };
}

/**
 * Rereads resolv.conf, which changes when the machine joins another network. Skips entries that lead back to
 * this server.
 */
async function readUpstreams(
  world: World,
  { upstreams, clusterIp, dnsListen }: DnsConfig,
): Promise<readonly Address[]> {
  if (!('resolvConf' in upstreams)) return upstreams;
  const text = await readText(world.disk, upstreams.resolvConf);
  return parseNameservers(text).filter(
    ({ host, port }) => host !== clusterIp && !(host === dnsListen.host && port === dnsListen.port),
  );
}
