import type { Fsync, MemberId } from '@kubelab/store';
import type { World } from '@kubelab/world';
import { messageOf } from '@kubelab/world/helpers';
import {
  type LogIntegrity,
  type MembershipChange,
  type RaftNode,
  type RaftStatus,
  RaftUnavailableError,
} from '../../contract.js';
import { decodeConfigurationData, isVoter } from '../../raft/configuration.js';
import { Quorum } from '../../raft/quorum.js';
import type { Raft } from '../../raft/raft.js';
import type { Entry, RaftMessage, Ready } from '../../raft/types.js';
import { SnapshotStore } from '../../wal/snapshot-file.js';
import { TermFile } from '../../wal/term-file.js';
import { Wal } from '../../wal/wal.js';
import type { RaftReceiver, SnapshotSink, SnapshotTransfer } from '../peers/raft-transport.js';
import { CommitNotifier } from './commit-notifier.js';
import { DiskLock, diskStallTimeouts } from './disk-lock.js';
import { ElectionSteps } from './election-steps.js';
import { handOver } from './handover.js';
import { reportIntegrity } from './integrity-steps.js';
import { LogCompressor } from './log-compressor.js';
import { createRaft, type RaftNodeOptions } from './options.js';
import { PendingReads } from './pending-reads.js';
import { PendingTransfer, takeoverMsMax } from './pending-transfer.js';
import { Proposals } from './proposals.js';
import { RaftClock, type RaftClockOptions } from './raft-clock.js';
import { createCommitTimer, createFsyncRecorder } from './raft-metrics.js';
import { RaftSpans } from './raft-spans.js';
import { RecentFsyncs } from './recent-fsyncs.js';
import { type RecoveredState, recover } from './recovery.js';
import { Snapshots } from './snapshots.js';
import { SpareFollowerBatcher } from './spare-followers.js';
import { StallDetector } from './stall-detector.js';
import { toTicks } from './ticks.js';

const stopPollMs = 1;

/** Starts a member from its data directory. Rejects with WalCorruptionError, WalFormatError or DiskError. */
export async function startRaftNode(
  world: World,
  options: RaftNodeOptions,
): Promise<Readonly<{ node: RaftNode; receiver: RaftReceiver; raft: () => Raft; clock: RaftClock }>> {
  const { dataDirectory, stateMachine, bootstrap } = options;
  const { log } = options.telemetry;
  if (options.snapshotKeepEntries < 1) throw new RangeError('snapshotKeepEntries must be at least 1');
  const snapshots = new SnapshotStore(world.disk, `${dataDirectory}/snapshots`, log);
  const terms = await TermFile.open(world.disk, `${dataDirectory}/snapshots`);
  const { wal, contents } = await Wal.open(world.disk, `${dataDirectory}/wal`, log);
  try {
    const recovered = await recover({
      directory: dataDirectory,
      wal,
      contents,
      snapshots,
      stateMachine,
      bootstrap,
      log,
    });
    const node = new RaftLoop(world, options, { recovered, wal, snapshots, terms });
    node.start();
    return { node, receiver: node, raft: () => node.raft, clock: node.clock };
  } catch (error) {
    await wal.close();
    throw error;
  }
}

/**
 * The loop that performs I/O for the core, the pure Raft state machine in raft/raft.ts. It collects the
 * inputs of one event-loop turn (messages, proposals, ticks), then repeats until there is nothing to do: send
 * messages, write to disk, apply committed entries. During a disk write, work that does not depend on the
 * write continues, and new entries are collected for the next write (group commit).
 */
class RaftLoop implements RaftNode, RaftReceiver {
  readonly #world: World;
  readonly #options: RaftNodeOptions;
  readonly #raft: Raft;
  readonly #wal: Wal;
  readonly #disk: DiskLock;
  readonly #proposals: Proposals;
  readonly #reads: PendingReads;
  readonly #stallDetector: StallDetector;
  readonly #transfer: PendingTransfer;
  readonly #snapshots: Snapshots;
  readonly #compressor: LogCompressor;
  readonly #spans: RaftSpans;
  readonly #electionSteps: ElectionSteps;
  /** Sends the core's messages to `#followerBatcher`. May delay messages that only report a commit index. */
  readonly #commitNotifier: CommitNotifier;
  /** Sends messages to the transport. May delay those to followers that are not needed for a majority. */
  readonly #followerBatcher: SpareFollowerBatcher;
  readonly #recordFsync: (tookMs: number) => void;
  readonly #recentFsyncs = new RecentFsyncs();
  readonly #statusListeners = new Set<(status: RaftStatus) => void>();
  #timeouts: { readonly electionTimeoutMs: number; readonly heartbeatIntervalMs: number };
  #lastStatus: RaftStatus;
  #isScheduled = false;
  /** The last heartbeat was for another member ID, so the cluster has replaced this member. */
  #isSuperseded = false;
  #stopReason: RaftUnavailableError | undefined;
  readonly #clock: RaftClock;

  constructor(
    world: World,
    options: RaftNodeOptions,
    dependencies: {
      readonly recovered: RecoveredState;
      readonly wal: Wal;
      readonly snapshots: SnapshotStore;
      readonly terms: TermFile;
    },
  ) {
    const { recovered, wal, snapshots, terms } = dependencies;
    const { log } = options.telemetry;
    this.#world = world;
    this.#options = options;
    this.#wal = wal;
    this.#timeouts = options;
    this.#raft = createRaft(world, options, recovered);
    this.#disk = new DiskLock({
      world,
      raft: this.#raft,
      log,
      stalledAfterMs: () => diskStallTimeouts * this.#timeouts.electionTimeoutMs,
    });
    this.#proposals = new Proposals(this.#raft, createCommitTimer(world.clock, options.telemetry.metrics));
    this.#clock = new RaftClock(world, this.#raft, this.#clockOptions(), () => this.#onWake());
    this.#reads = new PendingReads(world, this.#raft);
    this.#transfer = new PendingTransfer(world, this.#raft);
    this.#compressor = new LogCompressor(world.clock, this.#raft.log);
    this.#spans = new RaftSpans(options.telemetry.tracer, world, this.#raft.log.lastIndex);
    const { telemetry, nameOf = String } = options;
    const electionTimeoutMs = () => this.#timeouts.electionTimeoutMs;
    this.#stallDetector = new StallDetector({
      raft: this.#raft,
      reads: this.#reads,
      clock: this.#clock,
      electionTimeoutMs,
    });
    this.#electionSteps = new ElectionSteps({
      telemetry,
      raft: this.#raft,
      disk: this.#disk,
      nameOf,
      electionTimeoutMs,
    });
    this.#followerBatcher = new SpareFollowerBatcher(world, options.transport, (member) =>
      this.#raft.canCommitWithout(member),
    );
    this.#commitNotifier = new CommitNotifier(world, this.#followerBatcher);
    this.#recordFsync = createFsyncRecorder(options.telemetry.metrics);
    this.#snapshots = new Snapshots({
      raft: this.#raft,
      wal,
      store: snapshots,
      terms,
      stateMachine: options.stateMachine,
      transport: options.transport,
      log,
      options,
      withDiskLock: (work) => this.#disk.runExclusive(work).finally(() => this.#scheduleRun()),
      catchUpClock: () => this.#clock.catchUp(),
      wakeRaftLoop: () => this.#scheduleRun(),
      onDiskFailure: (error) => this.#onDiskFailure(error),
      stopped: () => this.#stopReason !== undefined,
    });
    options.transport.onRefused((member) => {
      if (this.#stopReason !== undefined) return;
      this.#clock.catchUp();
      this.#raft.reportUnreachable(member);
      // The argument records a refused connection as the cause.
      this.#electionSteps.recordChanges(true);
      this.#scheduleRun();
    });
    this.#lastStatus = this.status();
    const { lastIndex, commitIndex, appliedIndex, term } = this.#lastStatus;
    log.info({ term, lastIndex, commitIndex, appliedIndex }, 'raft starts');
    reportIntegrity(telemetry, 'unverified', this.#lastStatus.integrity);
  }

  start(): void {
    this.#options.observe?.({ status: this.status(), applied: [], raft: this.#raft });
    this.#scheduleRun();
  }

  #onWake(): void {
    this.#disk.checkStall();
    this.#reads.retry();
    this.#run();
  }

  #clockOptions(): RaftClockOptions {
    return { tickMs: toTicks(this.#timeouts).tickMs, electionTimeoutMs: this.#timeouts.electionTimeoutMs };
  }

  enqueue(data: Uint8Array): Promise<unknown> {
    if (this.#stopReason !== undefined) return Promise.reject(this.#stopReason);
    this.#scheduleRun();
    return this.#proposals.add(data);
  }

  fsyncOf(index: number): Fsync | undefined {
    return this.#recentFsyncs.of(index);
  }

  readIndex(): Promise<void> {
    if (this.#stopReason !== undefined) return Promise.reject(this.#stopReason);
    this.#scheduleRun();
    return this.#reads.add(this.#clock.adjustedNowMs());
  }

  async changeMembership(changes: readonly MembershipChange[], context: Uint8Array): Promise<unknown> {
    if (this.#stopReason !== undefined) throw this.#stopReason;
    this.#scheduleRun();
    return this.#proposals.addMembershipChange(changes, context);
  }

  transferLeadership(to: MemberId): Promise<void> {
    if (this.#stopReason !== undefined) return Promise.reject(this.#stopReason);
    const outcome = this.#raft.transferLeadership(to);
    if (outcome === 'notLeader')
      return Promise.reject(this.#proposals.checkCanPropose() ?? this.#transfer.badTransfereeError(to));
    if (outcome === 'badTransferee') return Promise.reject(this.#transfer.badTransfereeError(to));
    if (to === this.#raft.id) return Promise.resolve();
    this.#scheduleRun();
    return this.#transfer.wait(to, this.#timeouts.electionTimeoutMs + takeoverMsMax);
  }

  async handOver(): Promise<void> {
    if (this.#stopReason !== undefined) return;
    const { transport } = this.#options;
    this.#clock.catchUp();
    await handOver({ world: this.#world, raft: this.#raft, transport, wakeRaftLoop: () => this.#run() });
  }

  reachesQuorum(): boolean {
    const { id, configuration } = this.#raft;
    const isReachable = (member: MemberId) => member === id || this.#options.transport.isConnected(member);
    return new Quorum(configuration).voteOutcome(isReachable) === 'won';
  }

  setTimeouts(timeouts: { readonly electionTimeoutMs: number; readonly heartbeatIntervalMs: number }): void {
    if (this.#options.leaseReads)
      throw new RangeError('timeouts cannot be changed at runtime while lease reads are enabled');
    const ticks = toTicks(timeouts);
    this.#timeouts = timeouts;
    this.#clock.setOptions(this.#clockOptions());
    this.#raft.setTicks(ticks);
    this.#scheduleRun();
  }

  onMessage(message: RaftMessage): void {
    if (this.#stopReason !== undefined) return;
    if (message.type === 'heartbeat') this.#isSuperseded = message.to !== this.#raft.id;
    if (message.to !== this.#raft.id) {
      this.#notifyStatus();
      return;
    }
    this.#clock.catchUp();
    this.#electionSteps.onMessage(message);
    this.#proposals.onMessage(message);
    this.#raft.step(message);
    this.#electionSteps.recordChanges();
    // Most messages of an idle group, such as responses to heartbeats, leave nothing to do.
    if (this.#raft.hasReady(this.#disk.isFree)) this.#scheduleRun();
    else this.#notifyAndSleep();
  }

  async snapshot(transfer: SnapshotTransfer): Promise<SnapshotSink> {
    if (this.#stopReason !== undefined) throw this.#stopReason;
    return this.#snapshots.receive(transfer);
  }

  status(): RaftStatus {
    const { log, term, leader, id, configuration, matchIndexes } = this.#raft;
    return {
      id,
      role: this.#role(),
      term,
      leader,
      integrity: this.#integrity(),
      configuration,
      matchIndexes,
      lastIndex: log.lastIndex,
      commitIndex: log.commit,
      appliedIndex: log.applied,
      snapshotIndex: log.snapshot.index,
    };
  }

  isReady(): boolean {
    return (
      this.#raft.leader !== undefined && this.#integrity() === 'verified' && !this.#stallDetector.isStalled
    );
  }

  /** Exposes the clock to the debug RPC, which reads it between iterations of the loop. */
  get clock(): RaftClock {
    return this.#clock;
  }

  get raft(): Raft {
    return this.#raft;
  }

  /**
   * A method, not a private getter: getters cost a call into the runtime, and
   * every pass of the loop needs this.
   */
  #role(): RaftStatus['role'] {
    const { role, configuration, id } = this.#raft;
    return role === 'follower' && !isVoter(configuration, id) ? 'learner' : role;
  }

  #integrity(): LogIntegrity {
    return this.#isSuperseded && this.#raft.leader === undefined ? 'diverged' : this.#raft.integrity;
  }

  onStatusChange(listener: (status: RaftStatus) => void): () => void {
    this.#statusListeners.add(listener);
    return () => void this.#statusListeners.delete(listener);
  }

  async stop(): Promise<void> {
    this.#shutDown(new RaftUnavailableError('stopped', 'this member is shutting down'));
    await this.#options.transport.close();
    while (!this.#disk.isFree || this.#snapshots.isBusy) await this.#world.timers.sleep(stopPollMs);
    await this.#wal.close();
  }

  /* ------------------------------------------------------------ the loop */

  #scheduleRun(): void {
    if (this.#isScheduled || this.#stopReason !== undefined) return;
    this.#isScheduled = true;
    this.#world.timers.setImmediate(() => {
      this.#isScheduled = false;
      this.#run();
    });
  }

  #run(): void {
    this.#clock.catchUp();
    while (this.#stopReason === undefined) {
      this.#proposals.flush();
      this.#reads.requestReadIndex();
      const { isFree } = this.#disk;
      if (!this.#raft.hasReady(isFree)) break;
      this.#handleReady(this.#raft.takeReady(isFree));
    }
    this.#compressor.maybeCompress();
    this.#notifyAndSleep();
  }

  #notifyAndSleep(): void {
    this.#stallDetector.sample();
    this.#notifyStatus();
    this.#clock.scheduleWake(Math.min(this.#reads.retryAtMs, this.#disk.stallDeadlineMs));
  }

  /**
   * Handles one Ready, a batch of work from the core: sends its messages, persists its entries and applies
   * the committed ones.
   */
  #handleReady(ready: Ready): void {
    this.#electionSteps.onReady(ready);
    for (const message of ready.messages) this.#commitNotifier.send(message);
    for (const to of ready.snapshotsWanted) this.#snapshots.send(to);
    this.#persist(ready);
    this.#apply(ready.committed);
    for (const { context, index } of ready.readStates) this.#reads.onIndexConfirmed(context, index);
    this.#reads.release(this.#raft.log.applied);
    this.#notifyStatus();
    this.#options.observe?.({ status: this.status(), applied: ready.committed, raft: this.#raft });
    this.#snapshots.maybeCompact();
  }

  /** Starts to write to the disk. When that is done, notifies the core and sends `messagesAfterPersist`. */
  #persist(ready: Ready): void {
    const { entries, hardState, messagesAfterPersist } = ready;
    const send = (fsync?: Fsync) => {
      for (const message of messagesAfterPersist) this.#options.transport.send(message, fsync);
    };
    if (hardState === undefined && entries.length === 0) {
      send();
      return;
    }
    const sinceMs = this.#disk.take();
    const endAppendSpans = this.#spans.startAppend(entries, this.#raft.role);
    this.#wal.append({ hardState, entries }).then(
      () => {
        endAppendSpans?.();
        const durationMs = this.#world.clock.monotonicMs() - sinceMs;
        this.#recordFsync(durationMs);
        const fsync = entries[0] && { firstIndex: entries[0].index, durationMs };
        if (fsync !== undefined) this.#recentFsyncs.add(fsync);
        if (this.#stopReason === undefined) {
          this.#clock.catchUp();
          this.#raft.persisted(ready);
          send(fsync);
        }
        this.#disk.release();
        this.#run();
      },
      (error: unknown) => {
        this.#disk.release();
        this.#onDiskFailure(error);
      },
    );
  }

  #apply(committed: readonly Entry[]): void {
    const lastEntry = committed.at(-1);
    if (lastEntry === undefined) return;
    const applied = this.#spans.startApply(committed);
    for (const entry of committed) this.#proposals.onApplied(entry, this.#applyEntry(entry));
    applied?.();
    this.#raft.appliedTo(lastEntry.index);
    this.#options.stateMachine.finishBatch(lastEntry.index);
  }

  #applyEntry({ index, type, data }: Entry): unknown {
    const { stateMachine } = this.#options;
    if (type === 'normal') return data.byteLength === 0 ? undefined : stateMachine.apply(index, data);
    const { configuration, context } = decodeConfigurationData(data);
    this.#raft.applyConfiguration(configuration);
    this.#options.telemetry.log.info({ index, ...configuration }, 'configuration');
    return stateMachine.applyConfiguration(index, configuration, context);
  }

  /** Notifies proposals, reads and listeners if role, term, leader or integrity changed. */
  #notifyStatus(): void {
    const { term, leader } = this.#raft;
    const previousStatus = this.#lastStatus;
    this.#transfer.resolveIfComplete();
    this.#electionSteps.recordChanges();
    // Compare before calling status(), which allocates: this runs in each pass of the loop.
    if (
      this.#role() === previousStatus.role &&
      term === previousStatus.term &&
      leader === previousStatus.leader &&
      this.#integrity() === previousStatus.integrity
    )
      return;
    const status = this.status();
    this.#lastStatus = status;
    this.#proposals.onStatusChange(previousStatus, status);
    // A former leader does not respond to the reads that it was asked to confirm.
    if (leader !== undefined && leader !== previousStatus.leader) {
      this.#reads.retry(0);
      this.#scheduleRun();
    }
    if (status.integrity !== previousStatus.integrity)
      reportIntegrity(this.#options.telemetry, previousStatus.integrity, status.integrity);
    if (
      status.role !== previousStatus.role ||
      term !== previousStatus.term ||
      leader !== previousStatus.leader
    )
      this.#options.telemetry.log.info({ role: status.role, term, leader }, 'raft state');
    for (const listener of this.#statusListeners) listener(status);
  }

  /* ------------------------------------------------------------ shutdown */

  /**
   * After a failed write the content of the disk is unknown. This member stops;
   * a restart recovers from the data on disk.
   */
  #onDiskFailure(error: unknown): void {
    this.#options.telemetry.log.error(
      { error },
      'the disk failed; this member no longer participates in Raft',
    );
    const errorMessage = messageOf(error);
    const reason = new RaftUnavailableError('diskFailed', `the disk failed: ${errorMessage}`, {
      mayHaveCommitted: true,
    });
    this.#shutDown(reason);
    this.#options.onDiskFailure?.(reason);
  }

  #shutDown(reason: RaftUnavailableError): void {
    if (this.#stopReason !== undefined) return;
    this.#stopReason = reason;
    this.#clock.stop();
    this.#commitNotifier.stop();
    this.#followerBatcher.stop();
    this.#transfer.fail(reason);
    this.#reads.rejectAll(reason);
    this.#proposals.rejectAll(reason);
    for (const listener of this.#statusListeners) listener(this.status());
  }
}
