import { statusErrors } from '@kubelab/api';

export const bodyMemoryMax = 128 * 2 ** 20;
/**
 * Bodies up to this size are not counted, so heartbeats and Leases are accepted
 * while large bodies fill the memory.
 */
const uncountedMax = 16 * 2 ** 10;

/** The memory of one request's body. */
export interface BodyReservation {
  /**
   * Counts bytes that were received. Throws TooManyRequests, and releases the reservation, if the memory
   * limit is exceeded.
   */
  take(bytes: number): void;
  /** Idempotent. */
  release(): void;
}

/**
 * Limits the memory for the bodies of all requests. Flow control cannot do this, because a request gets a
 * seat only after its body was read.
 */
export class BodyMemory {
  readonly #bytesMax: number;
  #used = 0;

  constructor(bytesMax = bodyMemoryMax) {
    this.#bytesMax = bytesMax;
  }

  share(): BodyReservation {
    let size = 0;
    const countedBytes = () => (size > uncountedMax ? size : 0);
    const resize = (bytes: number) => {
      this.#used -= countedBytes();
      size = bytes;
      this.#used += countedBytes();
    };
    return {
      take: (bytes) => {
        resize(size + bytes);
        if (countedBytes() === 0 || this.#used <= this.#bytesMax) return;
        resize(0);
        throw statusErrors.tooManyRequests('Too many large requests, please try again later.', 1);
      },
      release: () => resize(0),
    };
  }
}
