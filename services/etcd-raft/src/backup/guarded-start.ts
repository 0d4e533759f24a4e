import { type RunningComponent, withDataDirectory, withStatusFields } from '@kubelab/component';
import { dataLostRole, divergedRole, restoringRole } from '@kubelab/component/member-roles';
import type { WireContext, WireServer, WireService } from '@kubelab/wire';
import type { World } from '@kubelab/world';
import { messageOf } from '@kubelab/world/helpers';
import { type MemberRecord, readMemberRecord } from '../server/bootstrap/data-directory.js';
import { createMemberRecord, urlOf } from '../server/bootstrap/new-cluster.js';
import { fetchCluster } from '../server/peers/peers.js';
import { reportIntegrity } from '../server/replication/integrity-steps.js';
import { bootstrapIndex } from '../server/replication/recovery.js';
import { type EtcdRaftConfig, startMember } from '../server/start.js';
import { isMarkedAsDiverged, isMarkedAsLost } from '../wal/markers.js';
import { listSegments, WalCorruptionError } from '../wal/read-wal.js';
import { SnapshotStore } from '../wal/snapshot-file.js';
import { type BootstrapState, createBootstrapService, queryBootstrapState } from './bootstrap-state.js';
import { lostDataRemedy, UnusableDataError } from './contract.js';
import { isFenced, MemberFolder } from './member-folder.js';
import { otherMembers } from './reset-member.js';
import { restoreService } from './restore-service.js';
import { withRetainedPort } from './retained-port.js';
import { repairWhenPossible } from './self-repair.js';
import { serveWithoutStore } from './stand-by.js';

/**
 * After this time, a member that waits for others logs that it is waiting. Without `remoteRestore` it also
 * gives up.
 */
const waitTimeoutMs = 20_000;
/** How long a joining member waits between two checks of the member list. */
const joinRetryMs = 500;

export interface GuardedConfig extends EtcdRaftConfig {
  /**
   * If true, a member without data bootstraps a new etcd cluster only after all other members have responded.
   * If false, it queries each member once, as etcd does, so two wiped members can bootstrap an empty cluster
   * while the third is down.
   */
  readonly waitForMembers?: boolean;
  /** Serves the steps of a restore. A member with unusable data then stays reachable instead of exiting. */
  readonly remoteRestore?: boolean;
}

/**
 * Like startEtcdRaft(), but never runs a member that is being restored. A member whose files are unusable
 * starts over without a vote, as soon as the other members have a quorum.
 */
export async function startGuardedMember(world: World, config: GuardedConfig): Promise<RunningComponent> {
  const { name, dataDirectory: directory, telemetry, links } = config;
  const member = await withDataDirectory(world, { name, directory, log: telemetry.log }, () =>
    startOrStandBy({ world: withRetainedPort(world), telemetry, links }, config),
  );
  return { ...member, prepareReset: async () => undefined };
}

async function startOrStandBy(context: WireContext, config: GuardedConfig): Promise<RunningComponent> {
  const { world, telemetry } = context;
  const { name, dataDirectory: directory } = config;
  if (await isFenced(world, directory)) {
    const message = `a restore of ${name} has not finished. If it was interrupted, repeat 'kubelab restore FILE'`;
    if (config.isReset === true) telemetry.log.info({}, 'waiting for the restore to replace the data');
    else if (config.remoteRestore === true) telemetry.log.warn({}, message);
    else throw new UnusableDataError(message);
    return standBy(context, { ...config, remoteRestore: true }, restoringRole);
  }
  const services = restoreServices(world, config, false);
  let interimServer: WireServer | undefined;
  const serveWhileWaiting = async () => {
    // Without a quorum, a joining member cannot find out whether it is new or has lost its data, so the
    // supervisor decides.
    const debug =
      config.initialClusterState === 'existing'
        ? withStatusFields(config.debug, { waitsToJoin: true })
        : config.debug;
    interimServer = await serveWithoutStore(context, { ...config, debug }, [
      ...services,
      createBootstrapService(() => null),
    ]);
  };
  let dataError: Error;
  let standby: RunningComponent;
  try {
    if (await isMarkedAsLost(world.disk, `${directory}/wal`)) await requireRecord(world, config);
    else if (!(await hasLog(world, `${directory}/wal`)))
      await requireFirstStart(context, config, serveWhileWaiting);
    return await startMember(world, config, services);
  } catch (error) {
    if (!(error instanceof UnusableDataError || error instanceof WalCorruptionError)) throw error;
    // A repair would discard what is left of data that no other member has.
    if (await isMarkedAsDiverged(world.disk, `${directory}/wal`)) {
      telemetry.log.error({}, error.message);
      reportIntegrity(telemetry, 'unverified', 'diverged');
      return await standBy(context, config, divergedRole);
    }
    dataError = error;
    standby = await standBy(context, config, dataLostRole);
  } finally {
    await interimServer?.close(0);
  }
  return repairWhenPossible(context, config, {
    dataError,
    standby,
    staysReachable: config.remoteRestore === true,
    start: () => startMember(world, config, services),
  });
}

async function hasFiles({ disk }: World, directory: string): Promise<boolean> {
  return (await disk.exists(directory)) && (await disk.list(directory)).length > 0;
}

/** A log that was truncated to nothing counts as missing. */
async function hasLog({ disk }: World, directory: string): Promise<boolean> {
  for (const path of await listSegments(disk, directory))
    if (((await disk.fileSize(path)) ?? 0) > 0) return true;
  return false;
}

/**
 * A crash during resetMember() can leave only the marker. The flags may give another ID than the member had,
 * so the other members must be asked again.
 */
async function requireRecord(world: World, { name, dataDirectory }: GuardedConfig): Promise<void> {
  if ((await readMemberRecord(world, dataDirectory)) !== undefined) return;
  throw new UnusableDataError(
    `${name} has lost its data, and its repair has not finished. ${lostDataRemedy(name)}`,
  );
}

function restoreServices(world: World, config: GuardedConfig, isStandingBy: boolean): WireService[] {
  const { name, dataDirectory: directory, telemetry, remoteRestore } = config;
  const folder = new MemberFolder(world, { name, directory, log: telemetry.log });
  return remoteRestore === true ? [restoreService(folder, { isStandingBy })] : [];
}

/** Serves restore requests on the member's port, without running Raft or the store. */
async function standBy(context: WireContext, config: GuardedConfig, role: string): Promise<RunningComponent> {
  const server = await serveWithoutStore(
    context,
    { ...config, debug: withStatusFields(config.debug, { role }) },
    [
      ...restoreServices(context.world, config, true),
      createBootstrapService(() => ({ clusterId: '', started: [] })),
    ],
  );
  return { address: server.address, role: () => role, ready: () => false, stop: () => server.close(0) };
}

/**
 * Resolves if the member may begin with an empty log. Rejects with UnusableDataError if it has run before.
 */
async function requireFirstStart(
  context: WireContext,
  config: GuardedConfig,
  beforeWaiting: () => Promise<void>,
): Promise<void> {
  const { world } = context;
  const record = await readMemberRecord(world, config.dataDirectory);
  // A member starts its log before it writes a snapshot. Only a restore writes the first snapshot earlier.
  const snapshots = new SnapshotStore(world.disk, `${config.dataDirectory}/snapshots`, context.telemetry.log);
  if (
    record !== undefined &&
    (await snapshots.newestIndex()) > (record.restored === true ? bootstrapIndex : 0)
  )
    throw new UnusableDataError(
      `${config.name} has lost its data: ${config.dataDirectory} has a snapshot, but no log. ${lostDataRemedy(config.name)}`,
    );
  const isJoining = record === undefined && config.initialClusterState === 'existing';
  // A restored member starts from its snapshot, so it does not wait for the other members.
  const shouldWait = isJoining
    ? config.remoteRestore === true
    : config.waitForMembers === true && !(await hasFiles(world, `${config.dataDirectory}/snapshots`));
  if (shouldWait) await beforeWaiting();
  if (!isJoining) await requireNeverStarted(context, config, { record, shouldWait });
  else if (shouldWait) await waitUntilAdded(context, config);
}

/**
 * Queries the other members, and throws UnusableDataError if a response shows that this member has run
 * before.
 */
async function requireNeverStarted(
  context: WireContext,
  config: GuardedConfig,
  { record, shouldWait }: { readonly record: MemberRecord | undefined; readonly shouldWait: boolean },
): Promise<void> {
  const { name, tls } = config;
  const { id, clusterId } = record ?? createMemberRecord(config);
  // A different cluster id means that the store was restored, or has other members than the flags name. Only
  // a member with a record (member.json) may start then.
  const provesEarlierRun = (response: BootstrapState) =>
    response !== null &&
    (response.clusterId === clusterId ? response.started.includes(id) : record === undefined);
  const unresponsive = new Set(otherMembers(config).map(([memberName]) => memberName));
  const waitingMessage = () =>
    `${name} has no data, and bootstraps a new etcd cluster only if no member has data. It is waiting for ${[...unresponsive].join(', ')}`;
  const controller = new AbortController();
  const timer = context.world.timers.setTimeout(() => {
    if (config.remoteRestore === true) context.telemetry.log.warn({}, waitingMessage());
    else controller.abort();
  }, waitTimeoutMs);
  // The first member whose response shows that this member has run before.
  let witness: string | undefined;
  const queryMember = async ([to, address]: ReturnType<typeof otherMembers>[number]) => {
    const response = await queryBootstrapState(context, {
      to,
      address,
      tls,
      retryUntil: shouldWait ? controller.signal : undefined,
    });
    if (response === undefined) return;
    unresponsive.delete(to);
    if (!provesEarlierRun(response)) return;
    witness ??= to;
    controller.abort();
  };
  await Promise.all(otherMembers(config).map(queryMember)).finally(() => timer.cancel());
  if (witness !== undefined)
    throw new UnusableDataError(
      `${name} has lost its data: its log is empty, but ${witness} reports that the etcd cluster already has data. ${lostDataRemedy(name)}`,
    );
  if (shouldWait && unresponsive.size > 0) throw new Error(waitingMessage());
}

/**
 * Waits until the store lists this member. Without a quorum no member responds, but the member must stay up
 * so that a restore can reach it.
 */
async function waitUntilAdded(context: WireContext, config: GuardedConfig): Promise<void> {
  const { name, initialCluster, tls } = config;
  const localAddress = initialCluster[name];
  if (localAddress === undefined) return;
  const addresses = otherMembers(config).map(([, address]) => address);
  for (let attempt = 0; ; attempt += 1) {
    const reason = await fetchCluster(context, { addresses, tls, deadlineMs: 3_000 }).then(
      ({ members }) =>
        members.some(({ peerUrls }) => peerUrls.includes(urlOf(localAddress)))
          ? undefined
          : 'it is not a member',
      (error: unknown) => messageOf(error),
    );
    if (reason === undefined) return;
    if (attempt === 0)
      context.telemetry.log.warn({ reason }, `${name} has no data, and is waiting to join the etcd cluster`);
    await context.world.timers.sleep(joinRetryMs);
  }
}
