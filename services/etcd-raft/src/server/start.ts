import { type ComponentConfig, type RunningComponent, withDataDirectory } from '@kubelab/component';
import { apiserversGroup, type MemberId } from '@kubelab/store';
import { serveWire, type WireContext, type WireService } from '@kubelab/wire';
import type { Address, World } from '@kubelab/world';
import { timingsOf } from '@kubelab/world';
import { createBootstrapService } from '../backup/bootstrap-state.js';
import { roleOf } from '../backup/roles.js';
import { snapshotService } from '../backup/snapshot-service.js';
import type { RaftNode } from '../contract.js';
import type { EtcdServer } from '../etcd-server.js';
import { type Gateway, serveGateway } from '../gateway/listener.adapter.js';
import type { Backend } from '../mvcc/backend.js';
import { MemoryBackend } from '../mvcc/memory-backend.js';
import { createPasswordHasher, type PasswordHasher } from '../state/passwords.adapter.js';
import type { StoreState } from '../state/state-machine.js';
import { alarmConditions } from './alarm-conditions.js';
import type { InitialMember, MemberRecord } from './bootstrap/data-directory.js';
import { resolveIdentity } from './bootstrap/identity.js';
import {
  bootstrapOf,
  clientAddress,
  type NewClusterOptions,
  parsePeerUrl,
  urlOf,
} from './bootstrap/new-cluster.js';
import { openState, serverDefaults } from './bootstrap/open-state.js';
import { UnknownMemberResolver } from './bootstrap/unknown-members.js';
import { PeerClients, peerService } from './peers/peers.js';
import { createRaftTransport, type Peer, type RaftReceiver, raftService } from './peers/raft-transport.js';
import type { RaftNodeOptions } from './replication/options.js';
import { raftDebugService } from './replication/raft-debug.js';
import { registerRaftMetrics } from './replication/raft-metrics.js';
import { startRaftNode } from './replication/raft-node.js';
import type { AutoCompaction } from './requests/auto-compaction.js';
import { createEtcdServer, type RunningEtcdServer } from './requests/create-etcd-server.js';
import { memberService } from './wire/member-service.js';
import { storeService } from './wire/store-service.js';

/** The replicated state of a member, so that the simulator can compare members. */
export interface ReplicatedState {
  readonly appliedIndex: number;
  /** Equal on members that have applied the same entries; undefined while a snapshot replaces the state. */
  fingerprint(): string | undefined;
}

export interface EtcdRaftConfig
  extends ComponentConfig,
    NewClusterOptions,
    Partial<Pick<RaftNodeOptions, keyof typeof raftDefaults>>,
    Pick<RaftNodeOptions, 'observe' | 'appendEntriesMax'> {
  readonly dataDirectory: string;
  /**
   * `existing`: this member was added to a running cluster and learns its id from the members in
   * `initialCluster`. Default `new`.
   */
  readonly initialClusterState?: 'new' | 'existing' | undefined;
  /**
   * `false`: a leader's exit is noticed only after the election timeout, as in the Raft paper and in etcd.
   * Default `true`.
   */
  readonly electOnDisconnect?: boolean | undefined;
  /** Address for etcd's gRPC API over mutual TLS; absent: it is not served. */
  readonly listenClient?: Address | undefined;
  /** Address for clients that this member publishes to the cluster. Default: clientAddress(). */
  readonly advertiseClient?: Address | undefined;
  /** Opens the storage of the state; absent: the state is in memory. */
  readonly openBackend?: ((directory: string) => Promise<Backend>) | undefined;
  readonly hasher?: PasswordHasher | undefined;
  readonly quotaBackendBytes?: number | undefined;
  readonly maxRequestBytes?: number | undefined;
  readonly autoCompaction?: AutoCompaction | undefined;
  readonly watchProgressNotifyIntervalMs?: number | undefined;
  /** Gives the simulator access to the server and its state. */
  readonly observeServer?: ((server: EtcdServer, state: ReplicatedState) => void) | undefined;
}

/**
 * Election timeout and heartbeat are etcd's defaults. Snapshots are more frequent than
 * in etcd, whose state is on disk.
 */
const raftDefaults = {
  electionTimeoutMs: 1_000,
  heartbeatIntervalMs: 100,
  snapshotEntries: 10_000,
  snapshotKeepEntries: 5_000,
  logBytesMax: 4 << 20,
  leaseReads: false,
  learnerReadyEntries: 1_000,
} as const;

const stopGraceMs = 1_000;

/**
 * Starts one member of the store. Rejects with a clear error if its data directory belongs to another member,
 * is in use, or is not writable.
 */
export function startEtcdRaft(world: World, config: EtcdRaftConfig): Promise<RunningComponent> {
  const { name, dataDirectory: directory, telemetry } = config;
  return withDataDirectory(world, { name, directory, log: telemetry.log }, () => startMember(world, config));
}

/**
 * Starts a member whose data directory the caller has already locked. `services` are served in addition to
 * the member's services.
 */
export async function startMember(
  world: World,
  config: EtcdRaftConfig,
  services: readonly WireService[] = [],
): Promise<RunningComponent> {
  const { telemetry, links, tls } = config;
  const context = { world, telemetry, links };
  const { record, knownMembers } = await resolveIdentity(context, config);
  const backend = (await config.openBackend?.(`${config.dataDirectory}/state`)) ?? new MemoryBackend();
  const { state, header, trackStatus, leader } = openState(world, record, backend);
  const { transport, peers: peerClients } = connectToPeers(context, tls, record, state, knownMembers);
  let onDiskFailure: (error: Error) => void = () => undefined;
  // This promise resolves with the error if a disk write fails.
  const failed = new Promise<Error>((resolve) => {
    onDiskFailure = resolve;
  });
  const electsOnDisconnect = config.electOnDisconnect !== false && timingsOf(world).detectsProcessExit;
  const { node, receiver, raft, clock } = await startRaftNode(world, {
    onDiskFailure,
    ...raftOptions(config),
    id: record.id,
    // A restored member's first state is its snapshot, not an empty store.
    bootstrap: record.restored === true ? undefined : bootstrapOf(record),
    dataDirectory: config.dataDirectory,
    stateMachine: state,
    transport: electsOnDisconnect ? transport : { ...transport, onRefused: () => undefined },
    telemetry,
    observe: config.observe,
    appendEntriesMax: config.appendEntriesMax,
    nameOf: (member) => createNameResolver(record, state, peerClients)(member),
  }).catch(async (error: unknown) => {
    await Promise.all([
      transport.close(),
      peerClients.close(),
      state.store.close('etcdserver: server stopped'),
    ]);
    throw error;
  });
  trackStatus(node);
  const etcd = createEtcdServer({
    world,
    telemetry,
    node,
    state,
    peerClients,
    header,
    name: record.name,
    memberId: record.id,
    clusterId: record.clusterId,
    ...serverOptions(config),
  });
  config.observeServer?.(etcd.server, {
    get appliedIndex() {
      return state.appliedIndex;
    },
    fingerprint: () => state.fingerprint(),
  });
  registerRaftMetrics(telemetry.metrics, node);
  const debugService = raftDebugService({
    node,
    raft,
    clock,
    nameOf: createNameResolver(record, state, peerClients),
  });
  /** Additional services for the member's listener. */
  const extraServices = [debugService, ...services];
  return serveMember({
    context,
    config,
    record,
    state,
    node,
    receiver,
    etcd,
    peerClients,
    leader,
    extraServices,
    failed,
  });
}

interface StartedMember {
  readonly context: WireContext;
  readonly config: EtcdRaftConfig;
  readonly record: MemberRecord;
  readonly state: StoreState;
  readonly node: RaftNode;
  readonly receiver: RaftReceiver;
  readonly etcd: RunningEtcdServer;
  readonly peerClients: PeerClients;
  readonly leader: () => MemberId | undefined;
  readonly extraServices: readonly WireService[];
  readonly failed: Promise<Error>;
}

/** Starts to serve requests. If that fails, the whole member stops. */
async function serveMember(member: StartedMember): Promise<RunningComponent> {
  const { context, config, record, state, node, etcd, peerClients } = member;
  const remoteLeaderName = () => {
    const leader = member.leader();
    return leader === undefined || leader === record.id ? undefined : peerClients.nameOf(leader);
  };
  const getClusterView = async (isLocal: boolean) => {
    // A new member sends this request right after it was added, and a member that is behind might not have
    // applied that change yet.
    if (!isLocal) await node.readIndex();
    return { clusterId: record.clusterId, members: state.members.list };
  };
  const stopMember = async () => {
    etcd.close();
    await node.stop();
    await peerClients.close();
    await state.store.close('etcdserver: server stopped');
  };
  try {
    const server = await serveWire(context, {
      address: config.listen,
      tls: config.tls,
      services: [
        storeService({ server: etcd.server, remoteLeaderName }),
        memberService(etcd),
        peerService(etcd.leaderHandlers, getClusterView),
        raftService(member.receiver),
        config.debug,
        snapshotService(etcd.server),
        createBootstrapService(() => ({ clusterId: record.clusterId, started: startedMemberIds(state) })),
        ...member.extraServices,
      ],
    });
    const gateway = await serveClients(context, config, etcd).catch(async (error: unknown) => {
      await server.close(0);
      throw error;
    });
    // The order is etcd's. The clients' last requests need Raft, so the other members stay connected longer.
    const stopGracefully = async () => {
      const canFinish = () => node.reachesQuorum();
      await Promise.all([gateway?.close(), server.drain(apiserversGroup, stopGraceMs, canFinish)]);
      await node.handOver();
      context.telemetry.journal.flush();
      await server.close(stopGraceMs, canFinish);
      await stopMember();
    };
    let stopPromise: Promise<void> | undefined;
    return {
      address: server.address,
      failed: member.failed,
      role: () => roleOf(node.status()),
      ready: () => node.isReady(),
      hostConditions: () => alarmConditions(state),
      stop: () => {
        stopPromise ??= stopGracefully();
        return stopPromise;
      },
    };
  } catch (error) {
    await stopMember();
    throw error;
  }
}

function startedMemberIds({ members }: StoreState): MemberId[] {
  return members.list.filter(({ clientUrls }) => clientUrls.length > 0).map(({ id }) => id);
}

/** Returns a member's name, or its id if it has not published one. */
function createNameResolver(
  record: MemberRecord,
  state: StoreState,
  peerClients: PeerClients,
): (id: MemberId) => string {
  return (id) => {
    if (id === record.id) return record.name;
    return peerClients.nameOf(id) ?? state.members.list.find((member) => member.id === id)?.name ?? id;
  };
}

/**
 * Opens the connections to the other members. Their addresses come from this member's state, or from other
 * members if that state is out of date.
 */
function connectToPeers(
  context: WireContext,
  tls: ComponentConfig['tls'],
  record: MemberRecord,
  state: StoreState,
  knownMembers: readonly InitialMember[],
) {
  const currentMembers = () => (state.members.list.length > 0 ? state.members.list : knownMembers);
  const peerClients = new PeerClients(context, tls);
  const updatePeers = (members: readonly InitialMember[]) => {
    transport.setPeers(peersOf(members));
    peerClients.setPeers(peersOf(members));
  };
  const unknownMemberResolver = new UnknownMemberResolver(context, tls, (members) => {
    updatePeers([
      ...currentMembers(),
      ...members.filter(({ id }) => !currentMembers().some((member) => member.id === id)),
    ]);
  });
  const peerAddresses = () =>
    [...peersOf(currentMembers())].flatMap(([id, { address }]) => (id === record.id ? [] : [address]));
  const transport = createRaftTransport(context, {
    id: record.id,
    tls,
    onUnknownMember: (member) => unknownMemberResolver.lookUp(member, peerAddresses()),
  });
  updatePeers(currentMembers());
  state.onMembersChanged(() => updatePeers(currentMembers()));
  return { transport, peers: peerClients };
}

async function serveClients(
  { world, telemetry }: WireContext,
  { listenClient, tls, maxRequestBytes = serverDefaults.maxRequestBytes }: EtcdRaftConfig,
  { server }: RunningEtcdServer,
): Promise<Gateway | undefined> {
  if (listenClient === undefined) return undefined;
  const options = { world, telemetry, address: listenClient, tls, maxRequestBytes };
  const gateway = await serveGateway(server, options);
  const { host, port } = gateway.address;
  telemetry.log.info({ address: `${host}:${port}` }, "serving etcd's clients");
  return gateway;
}

/** Maps each member's id to its name and its first valid peer address. */
function peersOf(members: readonly InitialMember[]): ReadonlyMap<MemberId, Peer> {
  return new Map(
    members.flatMap(({ id, name, peerUrls }): [MemberId, Peer][] => {
      const address = peerUrls.map(parsePeerUrl).find((parsedAddress) => parsedAddress !== undefined);
      if (address === undefined) return [];
      return [[id, { name: name === '' ? `${address.host}:${address.port}` : name, address }]];
    }),
  );
}

function serverOptions(config: EtcdRaftConfig) {
  return {
    clientUrls: [urlOf(config.advertiseClient ?? clientAddress(config))],
    hasher: config.hasher ?? createPasswordHasher(),
    electionTimeoutMs: raftOptions(config).electionTimeoutMs,
    quotaBackendBytes: config.quotaBackendBytes ?? 0,
    maxRequestBytes: config.maxRequestBytes ?? serverDefaults.maxRequestBytes,
    autoCompaction: config.autoCompaction ?? { mode: 'off' as const },
    watchProgressNotifyIntervalMs:
      config.watchProgressNotifyIntervalMs ?? serverDefaults.watchProgressNotifyIntervalMs,
  };
}

function raftOptions(config: EtcdRaftConfig): Pick<RaftNodeOptions, keyof typeof raftDefaults> {
  return {
    electionTimeoutMs: config.electionTimeoutMs ?? raftDefaults.electionTimeoutMs,
    heartbeatIntervalMs: config.heartbeatIntervalMs ?? raftDefaults.heartbeatIntervalMs,
    snapshotEntries: config.snapshotEntries ?? raftDefaults.snapshotEntries,
    snapshotKeepEntries: config.snapshotKeepEntries ?? raftDefaults.snapshotKeepEntries,
    logBytesMax: config.logBytesMax ?? raftDefaults.logBytesMax,
    leaseReads: config.leaseReads ?? raftDefaults.leaseReads,
    learnerReadyEntries: config.learnerReadyEntries ?? raftDefaults.learnerReadyEntries,
  };
}
