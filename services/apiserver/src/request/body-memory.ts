import { statusErrors } from '@kubelab/api';

export const bodyMemoryMax = 128 * 2 ** 20;
/**
 * Bodies up to this size are not counted, so heartbeats and Leases are accepted
 * while large bodies fill the memory.
 */
const uncountedBytesMax = 16 * 2 ** 10;

/** The memory of one request's body. */
export interface BodyReservation {
  /**
   * Counts bytes that were received. Throws TooManyRequests, and releases the reservation, if the memory
   * limit is exceeded.
   */
  add(bytes: number): void;
  /** Idempotent. */
  release(): void;
}

/**
 * Limits the memory for the bodies of all requests. Flow control cannot do this, because a request gets a
 * seat only after its body was read.
 */
export class BodyMemory {
  readonly #bytesMax: number;
  #usedBytes = 0;

  constructor(bytesMax = bodyMemoryMax) {
    this.#bytesMax = bytesMax;
  }

  newReservation(): BodyReservation {
    let bodyBytes = 0;
    const countedBytes = () => (bodyBytes > uncountedBytesMax ? bodyBytes : 0);
    const resize = (bytes: number) => {
      this.#usedBytes -= countedBytes();
      bodyBytes = bytes;
      this.#usedBytes += countedBytes();
    };
    return {
      add: (bytes) => {
        resize(bodyBytes + bytes);
        if (countedBytes() === 0 || this.#usedBytes <= this.#bytesMax) return;
        resize(0);
        throw statusErrors.tooManyRequests('Too many large requests, please try again later.', 1);
      },
      release: () => resize(0),
    };
  }
}
