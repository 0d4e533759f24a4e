import { NftablesWatch } from '@kubelab/component';
import type { Logger } from '@kubelab/telemetry';
import type { Timer, World } from '@kubelab/world';
import { ensureMasqueradeRule, type PodNetwork } from '../runtime/namespace/network/pod-network.js';

const retryDelayMs = 10_000;

export interface MasqueradeReconcilerOptions {
  readonly world: World;
  readonly log: Logger;
  readonly network: PodNetwork;
}

/**
 * Maintains the nftables masquerade rule through which pods reach other networks. The rule is written again
 * after `nft flush ruleset` or a firewall restart removes it.
 */
export class MasqueradeReconciler {
  readonly #options: MasqueradeReconcilerOptions;
  readonly #tableWatch: NftablesWatch;
  #pendingWrite: Promise<void> = Promise.resolve();
  #retryTimer: Timer | undefined;

  constructor(options: MasqueradeReconcilerOptions) {
    this.#options = options;
    this.#tableWatch = new NftablesWatch(options);
  }

  start(): void {
    this.#pendingWrite = this.#writeRule();
  }

  /** Leaves the rule in place for the pods. Resolves when any write in progress has finished. */
  async stop(): Promise<void> {
    this.#tableWatch.stop();
    await this.#pendingWrite;
    this.#retryTimer?.cancel();
  }

  async #writeRule(): Promise<void> {
    const { world, log, network } = this.#options;
    try {
      const table = await ensureMasqueradeRule(world, network);
      if (table !== undefined) this.#tableWatch.watch(table, () => this.start());
    } catch (error) {
      log.warn({ error }, 'could not write the masquerade rule, so pods may not reach external networks');
      this.#retryTimer = world.timers.setTimeout(() => this.start(), retryDelayMs);
    }
  }
}
