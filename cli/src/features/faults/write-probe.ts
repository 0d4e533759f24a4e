import { type Store, StoreError } from '@kubelab/store';
import type { World } from '@kubelab/world';

const key = Buffer.from('/kubelab/write-probe');
const pauseMs = 20;
const writeTimeoutMs = 5_000;
/**
 * The first write has a shorter timeout, because `kubelab kill` waits for it before killing the etcd member.
 */
const firstWriteTimeoutMs = 2_000;

export interface ProbedWrites {
  readonly count: number;
  readonly failedCount: number;
  /** Writes whose response was lost, for example because the leader was killed. They were sent again. */
  readonly retriedCount: number;
  readonly longestMs: number;
  /** Whether etcd lost the last acknowledged write. Undefined if etcd does not respond. */
  readonly hasLostWrite: boolean | undefined;
}

/** Writes to etcd continuously, to measure how clients experience a fault. */
export class WriteProbe {
  readonly #store: Store;
  readonly #world: Pick<World, 'clock' | 'timers'>;
  #isStopping = false;
  #writeLoop: Promise<void> | undefined;
  #writeCount = 0;
  #failedCount = 0;
  #retriedCount = 0;
  #longestMs = 0;
  #lastAcknowledgedValue = 0;

  constructor(store: Store, world: Pick<World, 'clock' | 'timers'>) {
    this.#store = store;
    this.#world = world;
  }

  /**
   * Resolves after the first write, so that connecting is not measured. Returns false, and measures nothing,
   * if the store does not accept it.
   */
  async start(): Promise<boolean> {
    if (!(await this.#write(0, firstWriteTimeoutMs))) return false;
    this.#writeLoop = this.#run();
    return true;
  }

  async stop(): Promise<ProbedWrites> {
    this.#isStopping = true;
    await this.#writeLoop;
    return {
      count: this.#writeCount,
      failedCount: this.#failedCount,
      retriedCount: this.#retriedCount,
      longestMs: this.#longestMs,
      hasLostWrite: await this.#isLastWriteLost(),
    };
  }

  async #isLastWriteLost(): Promise<boolean | undefined> {
    try {
      const [storedEntry] = (await this.#store.range({ key })).kvs;
      await this.#store.txn({ compare: [], success: [{ type: 'deleteRange', key }], failure: [] });
      return Number(Buffer.from(storedEntry?.value ?? []).toString()) < this.#lastAcknowledgedValue;
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      return undefined;
    }
  }

  async #run(): Promise<void> {
    const { clock, timers } = this.#world;
    while (!this.#isStopping) {
      const startMs = clock.monotonicMs();
      this.#writeCount += 1;
      if (await this.#write(this.#writeCount, writeTimeoutMs)) this.#lastAcknowledgedValue = this.#writeCount;
      else this.#failedCount += 1;
      this.#longestMs = Math.max(this.#longestMs, clock.monotonicMs() - startMs);
      await timers.sleep(pauseMs);
    }
  }

  async #write(value: number, deadlineMs: number): Promise<boolean> {
    const put = { type: 'put', key, value: Buffer.from(String(value)) } as const;
    for (let attempt = 0; attempt < 2; attempt += 1) {
      try {
        await this.#store.txn({ compare: [], success: [put], failure: [] }, { deadlineMs });
        return true;
      } catch (error) {
        if (!(error instanceof StoreError)) throw error;
        if (!error.mayHaveExecuted) return false;
        this.#retriedCount += 1;
      }
    }
    return false;
  }
}
