import type { Clock } from '@kubelab/world';

/** A failed check that takes longer than this is remembered, because it would delay each pod's start. */
const fastFailureMsMax = 100;
/** An outage is forgotten after this time without a check, because the network may have changed. */
const outageTtlMs = 600_000;

interface Outage {
  readonly reason: string;
  readonly checkedAtMs: number;
  isChecking: boolean;
}

/**
 * Caches which image registries are unreachable, so that only the first pod has to wait for a connection
 * timeout. A registry that fails immediately, as without any network, is checked for each pod.
 */
export class RegistryOutages {
  readonly #clock: Clock;
  /**
   * Keyed by registry. The map stays small, because registries are only checked for the few images that have
   * an offline substitute.
   */
  readonly #outages = new Map<string, Outage>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Returns why the registry cannot be reached, or undefined if it can. If an outage is remembered, returns
   * its reason immediately, and runs `checkRegistry` in the background to refresh the cache.
   */
  async unreachableReason(
    registry: string,
    checkRegistry: () => Promise<string | undefined>,
  ): Promise<string | undefined> {
    const outage = this.#outages.get(registry);
    if (outage === undefined || this.#clock.monotonicMs() - outage.checkedAtMs > outageTtlMs)
      return this.#checkAndRecord(registry, checkRegistry);
    if (!outage.isChecking) {
      outage.isChecking = true;
      // If the background check throws, forget the outage, so that the next caller checks again and gets the
      // error.
      this.#checkAndRecord(registry, checkRegistry).catch(() => this.#outages.delete(registry));
    }
    return outage.reason;
  }

  async #checkAndRecord(
    registry: string,
    checkRegistry: () => Promise<string | undefined>,
  ): Promise<string | undefined> {
    const startedAtMs = this.#clock.monotonicMs();
    const reason = await checkRegistry();
    const checkedAtMs = this.#clock.monotonicMs();
    if (reason === undefined || checkedAtMs - startedAtMs <= fastFailureMsMax) this.#outages.delete(registry);
    else this.#outages.set(registry, { reason, checkedAtMs, isChecking: false });
    return reason;
  }
}
