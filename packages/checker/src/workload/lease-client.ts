import { type Store, StoreError } from '@kubelab/store';
import type { World } from '@kubelab/world';
import type { LeaseRecord } from '../checker/index.js';
import { attemptCall } from './clients.js';
import type { Recorder } from './recorder.js';

const encoder = new TextEncoder();
/** Interval of the reads that check whether the lease's key still exists. */
const pollIntervalMs = 250;

export interface LeaseClientDependencies {
  readonly name: string;
  readonly world: World;
  readonly store: Store;
  readonly recorder: Recorder;
  readonly prefix: string;
  readonly ttlSeconds: number;
  readonly deadlineMs: number;
  /** Returns true when the client must stop. */
  readonly shouldStop: () => boolean;
}

/**
 * A workload client that records lease behavior for `checkLeases`. Until it is stopped, it repeatedly grants
 * a lease, attaches a key to it, renews it a few times, then revokes it or lets it expire. Reads the key
 * regularly until it is gone.
 */
export async function runLeaseClient(dependencies: LeaseClientDependencies): Promise<void> {
  const { world, shouldStop } = dependencies;
  for (let leaseNumber = 0; !shouldStop(); leaseNumber += 1) {
    await runOneLease(dependencies, leaseNumber);
    await world.timers.sleep(world.random.next() * pollIntervalMs);
  }
}

async function runOneLease(dependencies: LeaseClientDependencies, leaseNumber: number): Promise<void> {
  const { name, world, store, recorder, prefix, ttlSeconds, deadlineMs, shouldStop } = dependencies;
  const now = () => world.clock.monotonicMs();
  const id = BigInt(1 + world.random.int(2 ** 40));
  const options = { deadlineMs };
  const grantedAtMs = now();
  const grantResult = await attemptCall(recorder, store.leaseGrant({ id, ttl: ttlSeconds }, options));
  // `attemptCall` returns the string 'refused' or 'unknown' if the call got no successful response.
  if (typeof grantResult === 'string') return;
  const lease: LeaseRecord = {
    name: `lease ${leaseNumber} of ${name}`,
    renewals: [{ calledAtMs: grantedAtMs, returnedAtMs: now(), ttlMs: grantResult.response.ttl * 1000 }],
    revokedAtMs: undefined,
    seenAliveAtMs: [],
    goneAtMs: undefined,
  };
  recorder.leases.push(lease);
  const key = encoder.encode(`${prefix}lease/${name}.${leaseNumber}`);
  const putOperation = {
    type: 'put' as const,
    key,
    value: encoder.encode(`${name}.${leaseNumber}`),
    lease: id,
  };
  try {
    await store.txn({ compare: [], success: [putOperation], failure: [] }, options);
    recorder.completedCount += 1;
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    // `leaseNotFound`: the lease has already expired. After any other error there may be no key to read.
    if (error.code === 'leaseNotFound') lease.goneAtMs = now();
    return;
  }
  let renewalsLeft = world.random.int(5);
  const shouldRevoke = world.random.next() < 0.3;
  while (!shouldStop() && lease.goneAtMs === undefined) {
    await world.timers.sleep(pollIntervalMs);
    const calledAtMs = now();
    const readResult = await attemptCall(recorder, store.range({ key }, options));
    if (typeof readResult !== 'string') {
      if (readResult.response.kvs.length > 0) lease.seenAliveAtMs.push(calledAtMs);
      else lease.goneAtMs = now();
    }
    if (lease.goneAtMs !== undefined) break;
    if (renewalsLeft > 0) {
      renewalsLeft -= 1;
      await renew(dependencies, id, lease);
    } else if (shouldRevoke && lease.revokedAtMs === undefined) {
      lease.revokedAtMs = now();
      await attemptCall(recorder, store.leaseRevoke(id, options));
    }
  }
}

async function renew(
  { world, store, recorder, deadlineMs }: LeaseClientDependencies,
  id: bigint,
  lease: LeaseRecord,
): Promise<void> {
  const calledAtMs = world.clock.monotonicMs();
  try {
    const { ttl } = await store.leaseKeepAlive(id, { deadlineMs });
    recorder.completedCount += 1;
    const returnedAtMs = world.clock.monotonicMs();
    if (ttl <= 0) lease.goneAtMs = returnedAtMs;
    else lease.renewals.push({ calledAtMs, returnedAtMs, ttlMs: ttl * 1000 });
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    if (error.code === 'leaseNotFound') lease.goneAtMs = world.clock.monotonicMs();
    else {
      const ttlMs = lease.renewals[0]?.ttlMs ?? 0;
      lease.renewals.push({ calledAtMs, returnedAtMs: Number.POSITIVE_INFINITY, ttlMs });
    }
  }
}
