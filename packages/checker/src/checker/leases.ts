// Checks that the leases of the key-value store (etcd) expire on time, given what clients recorded about
// them.

/**
 * A grant or keep-alive. The store restarted the lease's time to live at some moment
 * between the call and the return.
 */
export interface LeaseRenewal {
  readonly calledAtMs: number;
  /** Infinity when the response was lost: the renewal may never have happened. */
  readonly returnedAtMs: number;
  readonly ttlMs: number;
}

export interface LeaseRecord {
  readonly name: string;
  readonly renewals: LeaseRenewal[];
  /** When a revoke was called. From then on the lease may be gone. */
  revokedAtMs: number | undefined;
  /** Call times of the linearizable reads that found the lease or its key. */
  readonly seenAliveAtMs: number[];
  /** When the first response arrived that showed the lease or its key to be gone. */
  goneAtMs: number | undefined;
}

export interface LeaseBounds {
  /**
   * How long a lease may outlive its time to live in an undisturbed store. A new leader resets the TTL of
   * every lease, so this is counted from the last renewal or the last disturbance, whichever was later.
   */
  readonly lateToleranceMs: number;
  /** How much too early a lease may expire, because clocks drift and the store counts in whole seconds. */
  readonly earlyToleranceMs: number;
  /** When a fault began or ended, or a new leader was elected. */
  readonly disturbedAtMs: readonly number[];
}

/**
 * Checks that no lease expires too early or lives too long. Returns a description of the first violation, or
 * undefined.
 */
export function checkLeases(leases: readonly LeaseRecord[], bounds: LeaseBounds): string | undefined {
  for (const lease of leases) {
    const violation = checkEarlyExpiry(lease, bounds) ?? checkLateExpiry(lease, bounds);
    if (violation !== undefined) return `${lease.name} ${violation}`;
  }
  return undefined;
}

function checkEarlyExpiry(lease: LeaseRecord, { earlyToleranceMs }: LeaseBounds): string | undefined {
  const { goneAtMs, revokedAtMs } = lease;
  if (goneAtMs === undefined || (revokedAtMs !== undefined && revokedAtMs <= goneAtMs)) return undefined;
  // A renewal whose response was lost proves nothing. An acknowledged renewal extends the lease at least from
  // the time of its call.
  const earliestExpiryMs = Math.max(
    ...lease.renewals
      .filter((renewal) => renewal.returnedAtMs <= goneAtMs)
      .map((renewal) => renewal.calledAtMs + renewal.ttlMs),
  );
  if (goneAtMs >= earliestExpiryMs - earlyToleranceMs) return undefined;
  return `was gone at ${goneAtMs.toFixed(0)} ms; its last renewal lasts until ${earliestExpiryMs.toFixed(0)} ms at least`;
}

function checkLateExpiry(
  lease: LeaseRecord,
  { lateToleranceMs, disturbedAtMs }: LeaseBounds,
): string | undefined {
  for (const aliveAtMs of lease.seenAliveAtMs) {
    const renewals = lease.renewals.filter((renewal) => renewal.calledAtMs <= aliveAtMs);
    // A renewal that had no response at the time of the read may have taken effect at any later time.
    if (renewals.some((renewal) => renewal.returnedAtMs > aliveAtMs)) continue;
    const ttlMs = Math.max(...renewals.map((renewal) => renewal.ttlMs));
    const renewedAtMs = Math.max(...renewals.map((renewal) => renewal.returnedAtMs));
    const lastDisturbedAtMs = Math.max(0, ...disturbedAtMs.filter((atMs) => atMs <= aliveAtMs));
    const latestExpiryMs = Math.max(renewedAtMs, lastDisturbedAtMs) + ttlMs + lateToleranceMs;
    if (aliveAtMs > latestExpiryMs)
      return `was alive at ${aliveAtMs.toFixed(0)} ms; it was last renewed at ${renewedAtMs.toFixed(0)} ms for ${ttlMs} ms, last disturbed at ${lastDisturbedAtMs.toFixed(0)} ms`;
  }
  return undefined;
}
