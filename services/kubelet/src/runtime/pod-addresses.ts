import { containsIp, parseCidr, parseIp } from '@kubelab/api';
import { RuntimeError } from './cri.js';
import { addressAt, nextFreeAddressIndex } from './process/network.js';

/** Picks pod IPs from a node's pod CIDR. */
export class PodAddresses {
  readonly #podCidr: string;
  readonly #listUsedAddresses: () => readonly string[];
  #lastIndex = 1;

  constructor(podCidr: string, listUsedAddresses: () => readonly string[]) {
    this.#podCidr = podCidr;
    this.#listUsedAddresses = listUsedAddresses;
  }

  includes(address: string): boolean {
    const [range, ip] = [parseCidr(this.#podCidr), parseIp(address)];
    return range !== undefined && ip !== undefined && containsIp(range, ip);
  }

  /**
   * Returns the next unused IP without reserving it: the caller must add a sandbox with that IP. Throws
   * RuntimeError if the range is exhausted.
   */
  nextFreeAddress(): string {
    const address = this.nextFreeAddressExcept([]);
    if (address === undefined)
      throw new RuntimeError(`no IP addresses available in range set: ${this.#podCidr}`);
    return address;
  }

  /** Like nextFreeAddress(), but returns undefined if the range is exhausted. */
  nextFreeAddressExcept(excludedAddresses: readonly string[]): string | undefined {
    const unavailable = new Set([...this.#listUsedAddresses(), ...excludedAddresses]);
    const index = nextFreeAddressIndex(this.#podCidr, unavailable, this.#lastIndex);
    if (index === undefined) return undefined;
    this.#lastIndex = index;
    return addressAt(this.#podCidr, index);
  }
}
