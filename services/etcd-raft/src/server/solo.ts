// A solo store is an in-memory etcd with a single member, which runs inside the calling process.

import {
  encodeTxn,
  type Store,
  type StoreCallOptions,
  StoreError,
  type StoreWatch,
  storeError,
  type WatchRequest,
  type WatchResponse,
} from '@kubelab/store';
import type { Telemetry } from '@kubelab/telemetry';
import { createLinks } from '@kubelab/wire';
import type { TlsMaterial, World } from '@kubelab/world';
import { type RaftNode, type RaftStatus, RaftUnavailableError } from '../contract.js';
import type { Caller, EtcdServer, ServerWatch, WatchSink } from '../etcd-server.js';
import { MemoryBackend } from '../mvcc/memory-backend.js';
import { createCheapPasswordHasher } from '../state/passwords.adapter.js';
import type { StoreState } from '../state/state-machine.js';
import { bootstrapOf, createMemberRecord } from './bootstrap/new-cluster.js';
import { openState, serverDefaults } from './bootstrap/open-state.js';
import { PeerClients } from './peers/peers.js';
import { createEtcdServer } from './requests/create-etcd-server.js';

/** A single member holds no elections, but the minimum time to live of leases is derived from this. */
const electionTimeoutMs = 1_000;
/**
 * The size limit of a watch's unread events. Beyond it the watch pauses, and later continues from history.
 */
const watchBytesMax = 4 * 2 ** 20;
const noTls: TlsMaterial = {
  caPem: '',
  certPem: '',
  keyPem: '',
  identity: { commonName: 'solo', organizations: [] },
};

/**
 * Opens a store with a single member in this process, in memory. It is the normal etcd server (transactions,
 * watches, leases, compaction, quota) with a log that stores nothing: a write is committed when it is
 * proposed, and lost when the process exits. Test suites use it to run many apiservers at once without disk,
 * elections or heartbeats. `close()` frees everything.
 */
export function openSoloStore(world: World, telemetry: Telemetry): Store & SoloSnapshots {
  const { server, snapshots, close } = openSoloServer(world, telemetry);
  let closePromise: Promise<void> | undefined;
  const store = new SoloStore(server, () => {
    closePromise ??= close();
    return closePromise;
  });
  return Object.assign(store, snapshots);
}

/**
 * Saves and restores a solo store's content, including its revisions and history, so that it can survive a
 * process restart.
 */
export interface SoloSnapshots {
  snapshot(): Uint8Array;
  /** Call it before any other method. Rejects if the snapshot is damaged. */
  restore(snapshot: Uint8Array): Promise<void>;
}

/**
 * Opens the EtcdServer that `openSoloStore` wraps. Tests use it for the APIs that `Store` does not expose.
 */
export function openSoloServer(
  world: World,
  telemetry: Telemetry,
): { readonly server: EtcdServer; readonly snapshots: SoloSnapshots; close(): Promise<void> } {
  // Nothing listens on this port. The address only serves to compute the member's id.
  const memberRecord = createMemberRecord({
    name: 'solo',
    initialCluster: { solo: { host: world.host, port: 1 } },
  });
  const { state, header, trackStatus } = openState(world, memberRecord, new MemoryBackend());
  const node = new SoloNode(memberRecord.id, state);
  const bootstrap = bootstrapOf(memberRecord);
  if (bootstrap !== undefined) node.bootstrap(bootstrap.configuration, bootstrap.context);
  trackStatus(node);
  const peerClients = new PeerClients({ world, telemetry, links: createLinks() }, noTls);
  const etcd = createEtcdServer({
    world,
    telemetry,
    node,
    state,
    peerClients,
    header,
    electionTimeoutMs,
    name: memberRecord.name,
    memberId: memberRecord.id,
    clusterId: memberRecord.clusterId,
    clientUrls: [],
    ...serverDefaults,
    hasher: createCheapPasswordHasher(),
    quotaBackendBytes: 0,
    autoCompaction: { mode: 'off' },
  });
  const close = async () => {
    etcd.close();
    await node.stop();
    await peerClients.close();
    await state.store.close('etcdserver: server stopped');
  };
  const snapshots: SoloSnapshots = {
    snapshot: () => Buffer.concat([...state.snapshot()]),
    restore: (snapshot) => node.restore(snapshot),
  };
  return { server: etcd.server, snapshots, close };
}

/** A RaftNode without a log: proposals are committed and applied immediately. */
class SoloNode implements RaftNode {
  readonly #id: string;
  readonly #state: StoreState;
  #appliedIndex = 0;
  #isStopped = false;

  constructor(id: string, state: StoreState) {
    this.#id = id;
    this.#state = state;
  }

  bootstrap(...[configuration, context]: ConfigurationEntry): void {
    this.#appliedIndex += 1;
    this.#state.applyConfiguration(this.#appliedIndex, configuration, context);
    this.#state.finishBatch(this.#appliedIndex);
  }

  async restore(snapshot: Uint8Array): Promise<void> {
    await this.#state.restore([snapshot]);
    this.#appliedIndex = this.#state.store.appliedIndex;
    this.#state.finishBatch(this.#appliedIndex);
  }

  async enqueue(data: Uint8Array): Promise<unknown> {
    if (this.#isStopped) throw new RaftUnavailableError('stopped', 'this member is shutting down');
    this.#appliedIndex += 1;
    const result = this.#state.apply(this.#appliedIndex, data);
    this.#state.finishBatch(this.#appliedIndex);
    return result;
  }

  /** There is no disk. */
  fsyncOf(): undefined {}

  async readIndex(): Promise<void> {
    if (this.#isStopped) throw new RaftUnavailableError('stopped', 'this member is shutting down');
  }

  changeMembership(): Promise<never> {
    return Promise.reject(
      new RaftUnavailableError('changing', 'a standalone store does not support membership changes'),
    );
  }

  transferLeadership(): Promise<never> {
    return Promise.reject(new RaftUnavailableError('badTransferee', 'there is no other member'));
  }

  /** There is no other member. */
  async handOver(): Promise<void> {}

  reachesQuorum(): boolean {
    return true;
  }

  isReady(): boolean {
    return !this.#isStopped;
  }

  /** There are no timeouts. */
  setTimeouts(): void {}

  status(): RaftStatus {
    const index = this.#appliedIndex;
    return {
      id: this.#id,
      role: 'leader',
      term: 1,
      leader: this.#id,
      integrity: 'verified',
      configuration: { voters: [this.#id], votersOutgoing: [], learners: [] },
      matchIndexes: new Map(),
      lastIndex: index,
      commitIndex: index,
      appliedIndex: index,
      snapshotIndex: index,
    };
  }

  /** The only member is always the leader, so the status never changes. */
  onStatusChange(): () => void {
    return () => {};
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
  }
}

type ConfigurationEntry = [
  configuration: Parameters<StoreState['applyConfiguration']>[1],
  context: Uint8Array,
];

/** Implements the store's contract by direct calls to a server in the same process. */
class SoloStore implements Store {
  readonly #server: EtcdServer;
  readonly #close: () => Promise<void>;

  constructor(server: EtcdServer, close: () => Promise<void>) {
    this.#server = server;
    this.#close = close;
  }

  range: Store['range'] = (request, options) => this.#server.range(request, callerOf(options));

  txn: Store['txn'] = async (request, options) => {
    const { header, succeeded, responses } = await this.#server.txn(encodeTxn(request), callerOf(options));
    return { header, succeeded, responses };
  };

  watch(request: WatchRequest, options?: { readonly signal?: AbortSignal }): StoreWatch {
    return new SoloWatch(this.#server, request, options?.signal);
  }

  compact: Store['compact'] = async (revision, options) => {
    await this.#server.compact({ revision, physical: options?.physical === true }, callerOf(options));
  };

  leaseGrant: Store['leaseGrant'] = (request, options) => this.#server.leaseGrant(request, callerOf(options));

  leaseRevoke: Store['leaseRevoke'] = async (id, options) => {
    await this.#server.leaseRevoke(id, callerOf(options));
  };

  leaseKeepAlive: Store['leaseKeepAlive'] = (id, options) =>
    this.#server.leaseKeepAlive(id, callerOf(options));

  leaseTimeToLive: Store['leaseTimeToLive'] = (id, options) =>
    this.#server.leaseTimeToLive({ id, keys: options?.keys === true }, callerOf(options));

  leaseLeases: Store['leaseLeases'] = (options) => this.#server.leaseLeases(callerOf(options));

  status: Store['status'] = (options) => this.#server.status(callerOf(options));

  close(): Promise<void> {
    return this.#close();
  }
}

const neverAbortedSignal = new AbortController().signal;

function callerOf(options: StoreCallOptions | undefined): Caller {
  return {
    identity: undefined,
    token: undefined,
    trace: options?.trace,
    signal: options?.signal ?? neverAbortedSignal,
  };
}

/**
 * A watch on the server, registered immediately. If more than `watchBytesMax` is unread, the server pauses
 * the watch and later continues from history.
 */
class SoloWatch implements StoreWatch {
  readonly #watch: ServerWatch | undefined;
  #queue: WatchResponse[] = [];
  #queuedBytes = 0;
  #failure: StoreError | undefined;
  #isClosed = false;
  #wakeReader: (() => void) | undefined;
  #writableWaiters: (() => void)[] = [];

  constructor(server: EtcdServer, request: WatchRequest, signal: AbortSignal | undefined) {
    if (signal?.aborted === true) {
      this.#isClosed = true;
      return;
    }
    try {
      this.#watch = server.watch(request, callerOf({ signal }), this.#createSink());
      // As with a remote store, a watch without a start revision first gets the current revision.
      if ((request.startRevision ?? 0) === 0) this.#push({ header: this.#watch.header, events: [] });
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      this.#failure = error;
    }
    signal?.addEventListener('abort', () => this.close(), { once: true });
  }

  requestProgress(): void {
    this.#watch?.requestProgress();
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#watch?.cancel();
    this.#queue = [];
    this.#wakeReader?.();
  }

  async *[Symbol.asyncIterator](): AsyncIterator<WatchResponse> {
    try {
      while (!this.#isClosed) {
        const response = this.#queue.shift();
        if (response !== undefined) {
          this.#onConsumed(response);
          yield response;
        } else if (this.#failure !== undefined) throw this.#failure;
        else
          await new Promise<void>((resolve) => {
            this.#wakeReader = resolve;
          });
      }
    } finally {
      this.close();
    }
  }

  #createSink(): WatchSink {
    return {
      deliver: ({ header, events, fragment }) => {
        if (this.#queuedBytes > watchBytesMax) return false;
        this.#push(fragment ? { header, events, fragment } : { header, events });
        return true;
      },
      writable: () =>
        new Promise((resolve) => {
          if (this.#queuedBytes === 0) resolve();
          else this.#writableWaiters.push(resolve);
        }),
      onCanceled: ({ compactRevision, message }) => {
        this.#failure =
          compactRevision > 0
            ? storeError('compacted', { compactRevision })
            : new StoreError('unavailable', message, { retryable: true });
        this.#wakeReader?.();
      },
    };
  }

  #push(response: WatchResponse): void {
    this.#queue.push(response);
    this.#queuedBytes += bytesOf(response);
    this.#wakeReader?.();
  }

  #onConsumed(response: WatchResponse): void {
    this.#queuedBytes -= bytesOf(response);
    if (this.#queuedBytes > 0) return;
    for (const resolve of this.#writableWaiters.splice(0)) resolve();
  }
}

function bytesOf({ events }: WatchResponse): number {
  return events.reduce((sum, { kv }) => sum + kv.key.byteLength + kv.value.byteLength, 0);
}
