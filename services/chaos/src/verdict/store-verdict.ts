import {
  checkHistory,
  type Finding,
  Recorder,
  type RevisionEntry,
  runClient,
  runWatcher,
  type Workload,
  workloadDefault,
} from '@kubelab/checker';
import { prefixEnd, type Store, StoreError } from '@kubelab/store';
import { currentValueOf, ResourceMap } from '@kubelab/wire';
import type { Address, Timer, World } from '@kubelab/world';
import type { Addresses } from '../component-calls.js';
import { classifyMissingWrites, type OperationLog } from '../report/operation-log.js';

const encoder = new TextEncoder();
/**
 * Operations are checked for linearizability in time windows of this length. Each window has a separate key
 * prefix.
 */
const windowMs = 4_000;
/**
 * The clients' delays between operations are chosen so that together they send about this many per second.
 */
const operationsPerSecondDefault = 50;
const deadlineMs = 3_000;
/** How long the check of a window waits for the watches to report the window's final write. */
const watchCatchUpMs = 4_000;
const pollMs = 50;
/**
 * Maximum number of windows that wait to be checked. They accumulate while etcd is unavailable; at the limit,
 * the current window is extended.
 */
const closingWindowsMax = 3;
/**
 * Limit of the linearizability search per key, well below a second of CPU time. If it is reached, the result
 * for the key is undecided.
 */
const configurationsMax = 100_000;

export interface StoreVerdictDependencies {
  readonly world: World;
  /** Returns a new store client that uses all members, or only one. */
  readonly connect: (member?: Address) => Store;
  readonly members: Addresses;
  /** The number of clients that use all members. In addition, one client per member uses only that member. */
  readonly clients: number;
  readonly operationsPerSecond?: number | undefined;
  readonly operationLog: OperationLog;
}

export interface StoreStatus {
  readonly operations: number;
  /** The number of operations whose outcome is unknown. */
  readonly unknown: number;
  /** All operations that completed before this moment (milliseconds since the epoch) have been checked. */
  readonly checkedTo: number;
  /** Null if no window has been checked yet. */
  readonly linearizable: boolean | null;
  /** Keys for which the search reached its limit. */
  readonly undecided: readonly string[];
  /** The consistency violation that was found, if any. */
  readonly finding: Finding | undefined;
}

interface Window {
  readonly number: number;
  readonly prefix: string;
  readonly recorder: Recorder;
  readonly watchController: AbortController;
  readonly watchers: readonly Promise<void>[];
  readonly clients: Set<string>;
}

/**
 * Checks the linearizability of a running etcd cluster continuously, in windows, with limited memory. All
 * clients use keys below the prefix of the current window, and move on to the next window together. When the
 * last client has left, no operation of the window is still running and its keys will not be used again. Its
 * history is therefore complete and starts with an empty state, so it can be checked in the same way as a run
 * of `kubelab check`. One violation is not visible within a window: a response that is older than one from an
 * earlier window. To detect it by the order of revisions, the latest response is carried over to the next
 * window.
 *
 * Memory is bounded, because a window lasts `windowMs` and at most `closingWindowsMax` windows wait to be
 * checked.
 */
export class StoreVerdict {
  readonly #dependencies: StoreVerdictDependencies;
  readonly #rootPrefix: string;
  readonly #stores: Store[] = [];
  readonly #stopController = new AbortController();
  #currentWindow: Window | undefined;
  #checkQueue: Promise<void> = Promise.resolve();
  #closingCount = 0;
  /** Windows that are not checked yet. */
  readonly #closingWindows = new Set<Window>();
  readonly #clientTasks = new Set<Promise<void>>();
  #memberClients: { stop(): void } | undefined;
  /**
   * Counts the members that have had each name. If a name is reused, its client gets a suffix, because the
   * checker tells clients apart by name.
   */
  readonly #nameUseCounts = new Map<string, number>();
  #rotationTimer: Timer | undefined;
  #operationCount = 0;
  #unknownCount = 0;
  /**
   * All operations that completed before this time have been checked. The next field holds the same moment in
   * monotonic time.
   */
  #checkedToEpochMs = 0;
  #checkedToMonotonicMs = Number.NEGATIVE_INFINITY;
  #checkedWindowCount = 0;
  #latestResponse: RevisionEntry | undefined;
  #undecidedKeys: string[] = [];
  #finding: Finding | undefined;
  #maintenanceStore: Store | undefined;
  #watchStores: Store[] = [];

  constructor(dependencies: StoreVerdictDependencies) {
    this.#dependencies = dependencies;
    this.#rootPrefix = `/kubelab-verdict/${dependencies.world.random.id(8)}/`;
  }

  /** Resolves after the first response of the store. The clients then run until stop(). */
  async start(): Promise<void> {
    const { world, members, clients } = this.#dependencies;
    const maintenanceStore = this.#connectStore();
    this.#maintenanceStore = maintenanceStore;
    this.#watchStores = [this.#connectStore(), this.#connectStore()];
    this.#checkedToEpochMs = world.clock.nowMs();
    const revision = await this.#readRevision(maintenanceStore);
    if (revision === undefined || this.#stopController.signal.aborted) return;
    this.#currentWindow = this.#openWindow(1, revision + 1);
    for (let index = 0; index < clients; index += 1) this.#startClient(`client-${index}`);
    // One client for each member, to catch stale responses: such a client keeps querying a partitioned leader
    // after the other members have elected a new leader.
    this.#memberClients = new ResourceMap(members, (member, address) => {
      const useCount = (this.#nameUseCounts.get(member) ?? 0) + 1;
      this.#nameUseCounts.set(member, useCount);
      return this.#startClient(`client-of-${member}${useCount > 1 ? `-${useCount}` : ''}`, address);
    });
    this.#rotationTimer = world.timers.setInterval(() => this.#rotateWindow(), windowMs);
  }

  /** Stops the clients, checks the remaining operations and removes the keys. */
  async stop(): Promise<void> {
    this.#stopController.abort();
    this.#rotationTimer?.cancel();
    this.#memberClients?.stop();
    await Promise.all(this.#clientTasks);
    const lastWindow = this.#currentWindow;
    this.#currentWindow = undefined;
    if (lastWindow !== undefined) this.#closeWindow(lastWindow);
    await this.#checkQueue;
    await this.#deletePrefix(this.#rootPrefix);
    await Promise.all(this.#stores.map((store) => store.close()));
  }

  status(): StoreStatus {
    const uncheckedWindows = this.#uncheckedWindows();
    return {
      operations:
        this.#operationCount +
        uncheckedWindows.reduce((sum, { recorder }) => sum + recorder.completedCount, 0),
      unknown:
        this.#unknownCount + uncheckedWindows.reduce((sum, { recorder }) => sum + recorder.unknownCount, 0),
      checkedTo: Math.round(this.#checkedToEpochMs),
      linearizable: this.#finding !== undefined ? false : this.#checkedWindowCount > 0 ? true : null,
      undecided: this.#undecidedKeys,
      finding: this.#finding,
    };
  }

  /** Monotonic time. All operations that completed before this moment have been checked. */
  get checkedToMonotonicMs(): number {
    return this.#checkedToMonotonicMs;
  }

  /** Adds the operations of windows that are not checked yet to the log. */
  flushToLog(): void {
    for (const { recorder } of this.#uncheckedWindows()) this.#dependencies.operationLog.importFrom(recorder);
  }

  #uncheckedWindows(): readonly Window[] {
    return [...this.#closingWindows, ...(this.#currentWindow === undefined ? [] : [this.#currentWindow])];
  }

  async #readRevision(store: Store): Promise<number | undefined> {
    while (!this.#stopController.signal.aborted) {
      try {
        const key = encoder.encode(this.#rootPrefix);
        return (await store.range({ key, countOnly: true }, { deadlineMs })).header.revision;
      } catch (error) {
        if (!(error instanceof StoreError)) throw error;
        await this.#dependencies.world.timers.sleep(pollMs);
      }
    }
    return undefined;
  }

  #openWindow(number: number, startRevision: number): Window {
    const { world } = this.#dependencies;
    const prefix = `${this.#rootPrefix}${String(number).padStart(8, '0')}/`;
    const recorder = new Recorder();
    // The apiservers may compact the store at any time, so any revision may be compacted.
    recorder.compactedTo = Number.POSITIVE_INFINITY;
    const watchController = new AbortController();
    const dependencies = {
      world,
      recorder,
      prefix,
      watchedPrefix: prefix,
      startRevision,
      stopSignal: watchController.signal,
    };
    const watchers = this.#watchStores.map((store, index) =>
      runWatcher({
        ...dependencies,
        name: `watcher-${index}`,
        store,
        ...(index === 0 ? {} : { disconnectAfterMsMax: windowMs / 2 }),
      }),
    );
    return { number, prefix, recorder, watchController, watchers, clients: new Set() };
  }

  /** Opens the next window. The previous one is closed after its last client has left it. */
  #rotateWindow(): void {
    const previousWindow = this.#currentWindow;
    if (
      previousWindow === undefined ||
      this.#stopController.signal.aborted ||
      this.#closingCount >= closingWindowsMax
    )
      return;
    const highestRevision = previousWindow.recorder.revisions.reduce(
      (highest, { revision }) => Math.max(highest, revision),
      0,
    );
    // The new prefix has no history, so the watches can start at any revision that the store has reached.
    const startRevision = Math.max(highestRevision, this.#latestResponse?.revision ?? 0, 1);
    this.#currentWindow = this.#openWindow(previousWindow.number + 1, startRevision);
    this.#closeWindow(previousWindow);
  }

  /** Starts a test client. After end(), the client finishes its operation and disconnects. */
  #startClient(name: string, member?: Address): { end(): void } {
    const store = this.#dependencies.connect(member);
    let isFinished = false;
    const clientTask = this.#runClient(name, store, () => isFinished || this.#stopController.signal.aborted)
      .then(() => store.close())
      .finally(() => this.#clientTasks.delete(clientTask));
    this.#clientTasks.add(clientTask);
    return {
      end: () => {
        isFinished = true;
      },
    };
  }

  async #runClient(name: string, store: Store, shouldStop: () => boolean): Promise<void> {
    const { world, clients, members } = this.#dependencies;
    for (
      let window = this.#currentWindow;
      window !== undefined && !shouldStop();
      window = this.#currentWindow
    ) {
      // The longest random pause between a client's operations: twice the mean pause that gives the target
      // rate.
      const thinkMsMax =
        (2_000 * (clients + Object.keys(currentValueOf(members)).length)) /
        (this.#dependencies.operationsPerSecond ?? operationsPerSecondDefault);
      const clientWindow = window;
      const { recorder, prefix } = clientWindow;
      const workload: Workload = { ...workloadDefault, prefix, thinkMsMax, deadlineMs };
      clientWindow.clients.add(name);
      const stop = () => shouldStop() || this.#currentWindow !== clientWindow;
      await runClient({ name, world, store, recorder, workload, shouldStop: stop });
      clientWindow.clients.delete(name);
    }
  }

  /** Windows are checked one after the other, because each passes its latest response to the next. */
  #closeWindow(window: Window): void {
    const { clock } = this.#dependencies.world;
    // Operations that start from now on belong to the next window.
    const closedAt = { epochMs: clock.nowMs(), monotonicMs: clock.monotonicMs() };
    this.#closingCount += 1;
    this.#closingWindows.add(window);
    this.#checkQueue = this.#checkQueue
      .then(() => this.#checkWindow(window, closedAt))
      .finally(() => {
        this.#closingCount -= 1;
      });
  }

  async #checkWindow(window: Window, closedAt: { epochMs: number; monotonicMs: number }): Promise<void> {
    const { world, operationLog } = this.#dependencies;
    const { recorder } = window;
    while (window.clients.size > 0) await world.timers.sleep(pollMs);
    await this.#waitForWatches(window);
    window.watchController.abort();
    await Promise.all(window.watchers);
    const { revisions } = recorder;
    operationLog.importFrom(recorder);
    operationLog.addOutcomes(classifyMissingWrites(recorder));
    const answeredCount = recorder.completedCount;
    if (this.#latestResponse !== undefined) revisions.push(this.#latestResponse);
    const bounds = { lateToleranceMs: 0, earlyToleranceMs: 0, disturbedAtMs: [] };
    const { finding, undecided } = checkHistory(recorder, bounds, { configurationsMax });
    this.#latestResponse = revisions.reduce<RevisionEntry | undefined>(
      (latest, entry) => (latest === undefined || entry.revision > latest.revision ? entry : latest),
      undefined,
    );
    this.#closingWindows.delete(window);
    this.#operationCount += answeredCount;
    this.#unknownCount += recorder.unknownCount;
    this.#checkedWindowCount += 1;
    this.#checkedToEpochMs = closedAt.epochMs;
    this.#checkedToMonotonicMs = closedAt.monotonicMs;
    this.#undecidedKeys = [...this.#undecidedKeys, ...undecided].slice(-undecidedKeysMax);
    // Keep the first finding that has an HTML visualization of its counterexample. Until then, keep the
    // latest.
    if (this.#finding === undefined || this.#finding.renderHtml === undefined)
      this.#finding = finding ?? this.#finding;
    await this.#deletePrefix(window.prefix);
  }

  /**
   * Writes a last key and waits until the watches have reported it. If the store is unavailable, only the
   * events that the watches have reported so far are checked.
   */
  async #waitForWatches({ prefix, recorder }: Window): Promise<void> {
    const { clock, timers } = this.#dependencies.world;
    const key = encoder.encode(`${prefix}register/last`);
    const untilMs = clock.monotonicMs() + watchCatchUpMs;
    try {
      const put = { type: 'put' as const, key, value: key };
      const response = await this.#maintenanceStore?.txn(
        { compare: [], success: [put], failure: [] },
        { deadlineMs },
      );
      const revision = response?.header.revision ?? 0;
      const isWatchBehind = () => recorder.watches.some((watch) => watch.completeRevision < revision);
      while (isWatchBehind() && clock.monotonicMs() < untilMs) await timers.sleep(pollMs);
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
    }
  }

  /** Ignores errors of the store: stop() removes the keys that are left over. */
  async #deletePrefix(prefix: string): Promise<void> {
    const key = encoder.encode(prefix);
    const success = [{ type: 'deleteRange' as const, key, rangeEnd: prefixEnd(key) }];
    try {
      await this.#maintenanceStore?.txn({ compare: [], success, failure: [] }, { deadlineMs });
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
    }
  }

  #connectStore(): Store {
    const store = this.#dependencies.connect();
    this.#stores.push(store);
    return store;
  }
}

/** Limit of the undecided keys that are listed. */
const undecidedKeysMax = 20;
