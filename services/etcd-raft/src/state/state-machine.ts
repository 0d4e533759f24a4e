import {
  BytesError,
  decodeTxn,
  type OperationResponse,
  StoreError,
  storeError,
  type TxnRequest,
} from '@kubelab/store';
import type { Configuration, StateMachine } from '../contract.js';
import type { MvccStore } from '../mvcc/mvcc-store.js';
import type { SnapshotOptions } from '../mvcc/snapshot.js';
import { AlarmTable } from './alarms.js';
import { AuthStore } from './auth.js';
import { type AuthOperation, type Command, decodeEntry, type Origin } from './entry.js';
import { Lessor } from './lessor.js';
import { MemberTable } from './members.js';
import { checkLeaseKeys, checkTxnPermissions, mayPut } from './txn-checks.js';

/** Result of apply(). It depends only on the entries so far, and is equal on every member. */
export type ApplyResult =
  | { readonly type: 'refused'; readonly error: StoreError }
  | {
      readonly type: 'txn';
      readonly index: number;
      readonly revision: number;
      readonly succeeded: boolean;
      readonly responses: readonly OperationResponse[];
    }
  | { readonly type: 'done'; readonly index: number; readonly revision: number };

export interface StoreStateOptions {
  /** Opens the store. The given lessor exists already, but is still empty. */
  readonly openStore: (leases: Pick<Lessor, 'exists' | 'attach' | 'detach'>) => MvccStore;
  /** A monotonic clock, for the leader's leases. */
  readonly nowMs: () => number;
}

/**
 * The state machine that Raft replicates: keys, leases, users and roles, alarms, members. It applies log
 * entries, and its results depend only on them and on the state. Everything is stored in the store's backend
 * and committed together with the applied index, in one transaction per batch.
 */
export class StoreState implements StateMachine {
  readonly store: MvccStore;
  readonly lessor: Lessor;
  readonly auth: AuthStore;
  readonly alarms: AlarmTable;
  readonly members: MemberTable;
  readonly #nowMs: () => number;
  readonly #applyListeners = new Set<(index: number) => void>();
  readonly #memberListeners = new Set<() => void>();
  /** The configuration at the last durable index, followed by all later ones. */
  #configurations: { readonly index: number; readonly configuration: Configuration }[] = [];
  #appliedIndex: number;
  #membersChanged = false;
  #isRestoring = false;

  constructor(options: StoreStateOptions) {
    const meta = () => this.store.meta;
    this.#nowMs = options.nowMs;
    this.lessor = new Lessor(meta);
    this.auth = new AuthStore(meta);
    this.alarms = new AlarmTable(meta);
    this.members = new MemberTable(meta);
    this.store = options.openStore(this.lessor);
    this.#appliedIndex = this.store.appliedIndex;
    this.#load();
  }

  /** The index of the last log entry in the latest finished batch. */
  get appliedIndex(): number {
    return this.#appliedIndex;
  }

  get sizeBytes(): number {
    return this.store.bytesInUse;
  }

  /**
   * The last applied index that the backend has on disk, and the Raft configuration at that index. Undefined
   * if nothing is on disk.
   */
  get durable(): { readonly index: number; readonly configuration: Configuration } | undefined {
    const index = this.store.durableIndex;
    if (index === 0) return undefined;
    const durablePosition = this.#configurations.findLastIndex((entry) => entry.index <= index);
    if (durablePosition > 0) this.#configurations.splice(0, durablePosition);
    const configuration = this.#configurations[0]?.configuration;
    return configuration === undefined || durablePosition < 0 ? undefined : { index, configuration };
  }

  apply(index: number, data: Uint8Array): ApplyResult {
    const { command, origin } = decodeEntry(data);
    const error = this.#checkCommand(command, origin);
    return error === undefined ? this.#execute(index, command, origin) : { type: 'refused', error };
  }

  applyConfiguration(index: number, configuration: Configuration, context: Uint8Array): ApplyResult {
    this.members.applyConfiguration(configuration, context);
    this.#configurations.push({ index, configuration });
    this.#membersChanged = true;
    return this.#successResult(index);
  }

  /** Commits the changes of the batch. The store's commit() also notifies the watchers. */
  finishBatch(index: number): void {
    this.store.commit(index);
    this.#appliedIndex = index;
    for (const listener of this.#applyListeners) listener(index);
    if (!this.#membersChanged) return;
    this.#membersChanged = false;
    for (const listener of this.#memberListeners) listener();
  }

  snapshot(options?: SnapshotOptions): Iterable<Uint8Array> {
    return this.store.snapshot(options);
  }

  async restore(chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<void> {
    this.#isRestoring = true;
    this.lessor.clear();
    await this.store.restore(chunks);
    this.#load();
    this.#membersChanged = true;
    this.#isRestoring = false;
  }

  /**
   * A hash of the whole state, computed synchronously. Equal on members that applied the same entries.
   * Undefined while the state is being replaced.
   */
  fingerprint(): string | undefined {
    if (this.#isRestoring) return undefined;
    const { hash, revision, compactRevision } = this.store.hashSync();
    return `${hash.toString(16).padStart(8, '0')} at ${revision}, compacted at ${compactRevision}`;
  }

  /** `listener` is called after each batch. */
  onApplied(listener: (index: number) => void): () => void {
    this.#applyListeners.add(listener);
    return () => void this.#applyListeners.delete(listener);
  }

  /** `listener` is called when members were added, removed, or changed their addresses. */
  onMembersChanged(listener: () => void): () => void {
    this.#memberListeners.add(listener);
    return () => void this.#memberListeners.delete(listener);
  }

  #load(): void {
    this.lessor.load();
    this.auth.load();
    this.alarms.load();
    this.members.load();
    this.store.attachLeases();
    const { configuration } = this.members;
    this.#configurations = configuration.voters.length === 0 ? [] : [{ index: 0, configuration }];
  }

  #checkCommand(command: Command, origin: Origin): StoreError | undefined {
    switch (command.type) {
      case 'txn':
        return undefined; // `#applyTxn` runs the checks after it decodes the request.
      case 'compact':
        return this.#checkCorruptAlarm() ?? this.auth.checkUser(origin);
      case 'leaseGrant':
        return this.#checkCorruptAlarm() ?? this.#checkNoSpaceAlarm() ?? this.auth.checkUser(origin);
      case 'leaseRevoke':
        return this.#checkCorruptAlarm() ?? checkLeaseKeys(command.id, 'write', origin, this);
      case 'auth':
        return this.auth.checkAdmin(origin);
      case 'alarm':
      case 'memberUpdate':
        return this.auth.checkAdmin(origin);
      case 'leaseCheckpoint':
      case 'memberPublish':
        return undefined;
      default:
        return command satisfies never;
    }
  }

  #checkCorruptAlarm(): StoreError | undefined {
    return this.alarms.has('corrupt') ? storeError('corrupt') : undefined;
  }

  #checkNoSpaceAlarm(): StoreError | undefined {
    return this.alarms.has('noSpace') ? storeError('noSpace') : undefined;
  }

  #execute(index: number, command: Command, origin: Origin): ApplyResult {
    switch (command.type) {
      case 'txn':
        return this.#applyTxn(index, command.request, origin);
      case 'compact':
        return this.#applyCompaction(index, command.revision);
      case 'leaseGrant':
        return this.#toResult(index, this.lessor.grant(command.id, command.ttl, this.#nowMs()));
      case 'leaseRevoke':
        return this.#revokeLease(index, command.id, origin);
      case 'leaseCheckpoint':
        this.lessor.checkpoint(command.checkpoints, this.#nowMs());
        return this.#successResult(index);
      case 'alarm':
        if (command.action === 'activate') this.alarms.activate(command.memberId, command.alarm);
        else this.alarms.deactivate(command.memberId, command.alarm);
        return this.#successResult(index);
      case 'auth':
        return this.#toResult(index, this.auth.apply(command.operation satisfies AuthOperation));
      case 'memberPublish':
        return this.#memberChangeResult(
          index,
          this.members.publish(command.id, command.name, command.clientUrls),
        );
      case 'memberUpdate':
        return this.#memberChangeResult(index, this.members.updatePeerUrls(command.id, command.peerUrls));
      default:
        return command satisfies never;
    }
  }

  #applyTxn(index: number, bytes: Uint8Array, origin: Origin): ApplyResult {
    const request = tryDecodeTxn(bytes);
    if (request instanceof StoreError) return { type: 'refused', error: request };
    const error =
      this.#checkCorruptAlarm() ??
      (mayPut(request) ? this.#checkNoSpaceAlarm() : undefined) ??
      checkTxnPermissions(request, origin, this);
    if (error !== undefined) return { type: 'refused', error };
    const result = this.store.txn(request, origin.trace);
    return result instanceof StoreError
      ? { type: 'refused', error: result }
      : { type: 'txn', index, ...result };
  }

  #applyCompaction(index: number, revision: number): ApplyResult {
    const result = this.store.compact(revision);
    return this.#toResult(index, result instanceof StoreError ? result : undefined);
  }

  #revokeLease(index: number, id: bigint, { trace }: Origin): ApplyResult {
    const keys = this.lessor.revoke(id);
    if (keys instanceof StoreError) return { type: 'refused', error: keys };
    this.store.deleteKeys(keys, trace);
    return this.#successResult(index);
  }

  #memberChangeResult(index: number, memberExists: boolean): ApplyResult {
    this.#membersChanged ||= memberExists;
    return this.#toResult(index, memberExists ? undefined : storeError('memberNotFound'));
  }

  #toResult(index: number, error: StoreError | undefined): ApplyResult {
    return error === undefined ? this.#successResult(index) : { type: 'refused', error };
  }

  #successResult(index: number): ApplyResult {
    return { type: 'done', index, revision: this.store.revision };
  }
}

/**
 * Decodes a transaction. Returns an error instead of throwing, so that every member rejects a malformed entry
 * in the same way.
 */
export function tryDecodeTxn(bytes: Uint8Array): TxnRequest | StoreError {
  try {
    return decodeTxn(bytes);
  } catch (error) {
    if (error instanceof BytesError) return storeError('invalidArgument', { detail: error.message });
    throw error;
  }
}
