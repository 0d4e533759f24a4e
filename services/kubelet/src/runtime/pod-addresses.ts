import { RuntimeError } from './cri.js';
import { addressAt, nextAddress } from './process/network.js';

/** Picks pod IPs from a node's pod CIDR. All runtimes of the node share one instance. */
export class PodAddresses {
  readonly #podCidr: string;
  readonly #inUseSources: (() => readonly string[])[] = [];
  #lastIndex = 1;

  constructor(podCidr: string) {
    this.#podCidr = podCidr;
  }

  /** Registers a runtime. `inUse` returns the addresses of its sandboxes. */
  join(inUse: () => readonly string[]): void {
    this.#inUseSources.push(inUse);
  }

  /**
   * Returns the next unused IP without reserving it: the caller must add a sandbox with that IP. Throws
   * RuntimeError if the range is exhausted.
   */
  nextFreeAddress(): string {
    const used = new Set(this.#inUseSources.flatMap((inUse) => inUse()));
    const index = nextAddress(this.#podCidr, used, this.#lastIndex);
    const address = index === undefined ? undefined : addressAt(this.#podCidr, index);
    if (index === undefined || address === undefined)
      throw new RuntimeError(`no IP addresses available in range set: ${this.#podCidr}`);
    this.#lastIndex = index;
    return address;
  }
}
