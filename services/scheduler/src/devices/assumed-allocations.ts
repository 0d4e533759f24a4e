import type { AllocationResult, ResourceResourceClaim as ResourceClaim } from '@kubelab/api';
import { keyOf } from '@kubelab/client';
import type { Listers } from '../framework/contract.js';

interface AssumedAllocation {
  readonly key: string;
  readonly allocation: AllocationResult;
  /** The resourceVersion that has the allocation. Infinite until it is written. */
  version: number;
}

/**
 * Allocations that were chosen but have not reached the informer yet. No other pod gets their devices
 * meanwhile.
 */
export class AssumedAllocations {
  readonly #claims: Listers['resourceClaims'];
  readonly #byUid = new Map<string | undefined, AssumedAllocation>();

  constructor(claims: Listers['resourceClaims']) {
    this.#claims = claims;
  }

  assume(claim: ResourceClaim, allocation: AllocationResult): void {
    this.#byUid.set(claim.metadata.uid, { key: keyOf(claim), allocation, version: Number.POSITIVE_INFINITY });
  }

  confirm({ metadata }: ResourceClaim): void {
    const assumed = this.#byUid.get(metadata.uid);
    if (assumed !== undefined) assumed.version = Number(metadata.resourceVersion);
  }

  forgetUnconfirmed({ metadata: { uid } }: ResourceClaim): void {
    if (this.#byUid.get(uid)?.version === Number.POSITIVE_INFINITY) this.#byUid.delete(uid);
  }

  has({ metadata }: ResourceClaim): boolean {
    this.#dropObserved();
    return this.#byUid.has(metadata.uid);
  }

  /** Returns the ids of the devices of all stored and assumed allocations. */
  devicesInUse(): Set<string> {
    this.#dropObserved();
    const holders = [...this.#claims.list().map(({ status }) => status), ...this.#byUid.values()];
    const results = holders.flatMap((holder) => holder?.allocation?.devices?.results ?? []);
    const exclusive = results.filter(({ adminAccess }) => adminAccess !== true);
    return new Set(exclusive.map(({ driver, pool, device }) => `${driver}/${pool}/${device}`));
  }

  #dropObserved(): void {
    for (const [uid, { key, version }] of this.#byUid) {
      const observed = this.#claims.get(key)?.metadata;
      if (observed?.uid !== uid || Number(observed?.resourceVersion) >= version) this.#byUid.delete(uid);
    }
  }
}
