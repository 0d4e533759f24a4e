import { ByteReader, ByteWriter, type Key, type LeaseId, type StoreError, storeError } from '@kubelab/store';
import type { BackendMeta } from '../mvcc/backend.js';
import type { LeaseCheckpoint } from './entry.js';
import { ExpiryQueue } from './expiry-queue.js';

/** Limits as in etcd (server/lease/lessor.go). */
export const leaseLimits = {
  ttlMax: 9_000_000_000,
  /** Number of leases whose revocation the leader proposes per check. */
  revokesMax: 500,
  /** Time after which the revocation of a lease is proposed again if it still exists. */
  revokeRetryMs: 3_000,
  checkpointIntervalMs: 300_000,
  /**
   * The maximum number of checkpoints per log entry. A checkpoint replicates a lease's remaining TTL for the
   * next leader.
   */
  checkpointsMax: 1_000,
} as const;

export interface Lease {
  readonly id: LeaseId;
  /** The granted time to live, in seconds. */
  readonly ttl: number;
  /** Seconds left at the last checkpoint; 0 if there was none after the last full renewal. */
  readonly remainingTtl: number;
}

interface MutableLease extends Lease {
  remainingTtl: number;
}

const metaPrefix = 'lease/';

/**
 * Holds the leases, like etcd's lessor. Their ids, TTLs and checkpoints are replicated through the Raft log
 * and stored in `meta`. The keys attached to each lease are rebuilt from the MVCC store. Only the leader
 * tracks deadlines, and proposes a revocation when a lease expires.
 *
 * Invariant: on the leader, each lease has a deadline that is at least its ttl after the last acknowledged
 * renewal.
 */
export class Lessor {
  readonly #meta: () => BackendMeta;
  readonly #leases = new Map<LeaseId, MutableLease>();
  /** Keys as latin1 strings, which sort like their bytes. */
  readonly #keysByLease = new Map<LeaseId, Set<string>>();
  readonly #deadlines = new ExpiryQueue<LeaseId>();
  readonly #checkpointQueue = new ExpiryQueue<LeaseId>();
  #extendMs: number | undefined;
  #grantListener: () => void = () => undefined;

  /**
   * `meta` returns the store's metadata table. It is a function, because restoring a snapshot may replace the
   * table.
   */
  constructor(meta: () => BackendMeta) {
    this.#meta = meta;
  }

  /* ------------------------------------------------------------ applying log entries */

  /**
   * Loads the leases from `meta`. Their keys are added by attach(), which may be called before or after this
   * method.
   */
  load(): void {
    this.#leases.clear();
    for (const [key, value] of this.#meta().entries(metaPrefix)) {
      const reader = new ByteReader(value);
      const id = BigInt(`0x${key.slice(metaPrefix.length)}`);
      this.#leases.set(id, { id, ttl: reader.uint(), remainingTtl: reader.uint() });
    }
  }

  /** Called before the state is replaced. */
  clear(): void {
    this.#leases.clear();
    this.#keysByLease.clear();
    this.demote();
  }

  grant(id: LeaseId, ttl: number, nowMs: number): StoreError | undefined {
    if (id === 0n) return storeError('leaseNotFound');
    if (ttl > leaseLimits.ttlMax) return storeError('leaseTtlTooLarge');
    if (this.#leases.has(id)) return storeError('leaseExists');
    const lease: MutableLease = { id, ttl, remainingTtl: 0 };
    this.#leases.set(id, lease);
    this.#save(lease);
    if (this.isPrimary) {
      this.#scheduleExpiry(lease, nowMs, 0);
      this.#grantListener();
    }
    return undefined;
  }

  /** Removes the lease. Returns its keys in order; the caller deletes them. */
  revoke(id: LeaseId): readonly Key[] | StoreError {
    if (!this.#leases.has(id)) return storeError('leaseNotFound');
    const keys = this.keysOf(id);
    this.#leases.delete(id);
    this.#keysByLease.delete(id);
    this.#deadlines.remove(id);
    this.#checkpointQueue.remove(id);
    this.#meta().delete(metaKey(id));
    return keys;
  }

  /** Checkpoints of leases that no longer exist are ignored. */
  checkpoint(checkpoints: readonly LeaseCheckpoint[], nowMs: number): void {
    for (const { id, remainingTtl } of checkpoints) {
      const lease = this.#leases.get(id);
      if (lease === undefined) continue;
      lease.remainingTtl = Math.min(remainingTtl, lease.ttl);
      this.#save(lease);
      if (this.isPrimary) this.#scheduleCheckpoint(lease, nowMs);
    }
  }

  exists(id: LeaseId): boolean {
    return this.#leases.has(id);
  }

  attach(key: Key, id: LeaseId): void {
    const keys = this.#keysByLease.get(id) ?? new Set<string>();
    if (keys.size === 0) this.#keysByLease.set(id, keys);
    keys.add(keyToString(key));
  }

  detach(key: Key, id: LeaseId): void {
    const keys = this.#keysByLease.get(id);
    if (keys === undefined) return;
    keys.delete(keyToString(key));
    if (keys.size === 0) this.#keysByLease.delete(id);
  }

  /* ------------------------------------------------------------ reads */

  get(id: LeaseId): Lease | undefined {
    return this.#leases.get(id);
  }

  /** The keys of a lease. They are sorted, so that every member processes them in the same order. */
  keysOf(id: LeaseId): readonly Key[] {
    return [...(this.#keysByLease.get(id) ?? [])].sort().map((name) => Buffer.from(name, 'latin1'));
  }

  ids(): readonly LeaseId[] {
    return [...this.#leases.keys()].sort((a, b) => (a < b ? -1 : a > b ? 1 : 0));
  }

  get size(): number {
    return this.#leases.size;
  }

  /* ------------------------------------------------------------ the leader's clock */

  /** `listener` is called after each grant while this member leads. */
  onGrant(listener: () => void): void {
    this.#grantListener = listener;
  }

  /** Whether this member tracks the lease deadlines, which it does from promote() until demote(). */
  get isPrimary(): boolean {
    return this.#extendMs !== undefined;
  }

  /**
   * Called when this member leads and has applied everything committed before its term. Each lease gets the
   * time that was left at its last checkpoint, plus `extendMs` (an election timeout), because the previous
   * leader may keep acknowledging renewals for that long before it steps down.
   */
  promote(nowMs: number, extendMs: number): void {
    this.#extendMs = extendMs;
    for (const lease of this.#leases.values()) this.#scheduleExpiry(lease, nowMs);
  }

  demote(): void {
    this.#extendMs = undefined;
    this.#deadlines.clear();
    this.#checkpointQueue.clear();
  }

  /**
   * Time left on the leader, at least 0. Undefined if the lease does not exist or this member does not lead.
   */
  remainingMs(id: LeaseId, nowMs: number): number | undefined {
    const expiresAtMs = this.#deadlines.deadlineOf(id);
    return expiresAtMs === undefined ? undefined : Math.max(0, expiresAtMs - nowMs);
  }

  /**
   * Renews a lease for its full ttl. `expired`: the lease has expired and its revocation was proposed; it
   * cannot be renewed, because other clients may already have been told that it expired. `checkpointed`: an
   * entry must clear the lease's checkpoint first, otherwise the next leader would expire the lease too
   * early.
   */
  renew(id: LeaseId, nowMs: number): { readonly ttl: number } | 'notFound' | 'expired' | 'checkpointed' {
    const lease = this.#leases.get(id);
    const expiresAtMs = this.#deadlines.deadlineOf(id);
    if (lease === undefined || expiresAtMs === undefined) return 'notFound';
    if (expiresAtMs <= nowMs || this.#deadlines.isTaken(id)) return 'expired';
    if (lease.remainingTtl > 0) return 'checkpointed';
    this.#scheduleExpiry(lease, nowMs, 0);
    return { ttl: lease.ttl };
  }

  /**
   * Returns expired leases, earliest first, at most `revokesMax`. Each is returned once, and again after
   * `revokeRetryMs` if it still exists.
   */
  takeExpired(nowMs: number): readonly LeaseId[] {
    return this.#deadlines.takeDue(nowMs, leaseLimits.revokesMax, leaseLimits.revokeRetryMs);
  }

  /** Returns the remaining times of long leases that need a checkpoint. */
  takeCheckpoints(nowMs: number): readonly LeaseCheckpoint[] {
    const dueIds = this.#checkpointQueue.takeDue(
      nowMs,
      leaseLimits.checkpointsMax,
      leaseLimits.checkpointIntervalMs,
    );
    return dueIds.flatMap((id) => {
      const remainingTtl = Math.ceil((this.remainingMs(id, nowMs) ?? 0) / 1000);
      return remainingTtl === 0 ? [] : [{ id, remainingTtl }];
    });
  }

  #scheduleExpiry(lease: MutableLease, nowMs: number, extendMs = this.#extendMs ?? 0): void {
    const ttl = lease.remainingTtl > 0 ? lease.remainingTtl : lease.ttl;
    this.#deadlines.set(lease.id, nowMs + ttl * 1000 + extendMs);
    this.#scheduleCheckpoint(lease, nowMs);
  }

  #scheduleCheckpoint(lease: MutableLease, nowMs: number): void {
    const remainingMs = (this.#deadlines.deadlineOf(lease.id) ?? 0) - nowMs;
    if (remainingMs > leaseLimits.checkpointIntervalMs)
      this.#checkpointQueue.set(lease.id, nowMs + leaseLimits.checkpointIntervalMs);
    else this.#checkpointQueue.remove(lease.id);
  }

  #save({ id, ttl, remainingTtl }: Lease): void {
    this.#meta().put(metaKey(id), new ByteWriter(16).uint(ttl).uint(remainingTtl).finish());
  }
}

function metaKey(id: LeaseId): string {
  return `${metaPrefix}${id.toString(16).padStart(16, '0')}`;
}

function keyToString(key: Key): string {
  return Buffer.from(key.buffer, key.byteOffset, key.byteLength).toString('latin1');
}
