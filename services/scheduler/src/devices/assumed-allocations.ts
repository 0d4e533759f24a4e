import type { AllocationResult, ResourceResourceClaim as ResourceClaim } from '@kubelab/api';
import { keyOf } from '@kubelab/client';
import type { Listers } from '../framework/contract.js';

interface AssumedAllocation {
  readonly claimKey: string;
  readonly allocation: AllocationResult;
  /** The claim's resourceVersion after the allocation was written. Infinity until the write succeeds. */
  version: number;
}

/**
 * Tracks device allocations that the scheduler has made for ResourceClaims but that the informer has not
 * reported yet, so that the same devices are not allocated twice.
 */
export class AssumedAllocations {
  readonly #claims: Listers['resourceClaims'];
  readonly #byUid = new Map<string | undefined, AssumedAllocation>();

  constructor(claims: Listers['resourceClaims']) {
    this.#claims = claims;
  }

  assume(claim: ResourceClaim, allocation: AllocationResult): void {
    this.#byUid.set(claim.metadata.uid, {
      claimKey: keyOf(claim),
      allocation,
      version: Number.POSITIVE_INFINITY,
    });
  }

  /** Records the resourceVersion of the claim after its allocation was written to the apiserver. */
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
    const allocationHolders = [...this.#claims.list().map(({ status }) => status), ...this.#byUid.values()];
    const results = allocationHolders.flatMap((holder) => holder?.allocation?.devices?.results ?? []);
    const exclusiveResults = results.filter(({ adminAccess }) => adminAccess !== true);
    return new Set(exclusiveResults.map(({ driver, pool, device }) => `${driver}/${pool}/${device}`));
  }

  /**
   * Drops the assumed allocations that the informer has now reported, and those whose claim no longer exists.
   */
  #dropObserved(): void {
    for (const [uid, { claimKey, version }] of this.#byUid) {
      const observedMetadata = this.#claims.get(claimKey)?.metadata;
      if (observedMetadata?.uid !== uid || Number(observedMetadata?.resourceVersion) >= version)
        this.#byUid.delete(uid);
    }
  }
}
