import { RuntimeError } from './cri.js';
import { addressAt, nextAddress } from './process/network.js';

/** Assigns the addresses of a node's range. Runtimes of one node share it. */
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

  /** Returns an address that no sandbox has. It stays free until a sandbox has it. Throws RuntimeError. */
  free(): string {
    const used = new Set(this.#inUseSources.flatMap((inUse) => inUse()));
    const index = nextAddress(this.#podCidr, used, this.#lastIndex);
    const address = index === undefined ? undefined : addressAt(this.#podCidr, index);
    if (index === undefined || address === undefined)
      throw new RuntimeError(`no IP addresses available in range set: ${this.#podCidr}`);
    this.#lastIndex = index;
    return address;
  }
}
