import type { Node, Pod } from '@kubelab/api';
import type { Informer } from '@kubelab/client';
import type { NftablesWatch } from '@kubelab/component';
import {
  filterTableName,
  type PolicyFeed,
  type PolicyIndex,
  packetFilterCondition,
} from '@kubelab/network-policy';
import type { Logger } from '@kubelab/telemetry';
import type { Timer, World } from '@kubelab/world';
import type { NftTable } from '../nftables/table.js';
import { TableWriter } from '../nftables/table-writer.js';
import { buildFilterTable } from './filter-table.js';

/** Changes within this time are applied together. */
const syncDelayMs = 20;
/**
 * The next sync waits this many times as long as the last rule calculation took, to limit CPU use.
 */
const pauseFactor = 4;
const retryDelayMs = 1_000;

export interface PacketFilterOptions {
  readonly world: World;
  readonly log: Logger;
  readonly policies: Pick<PolicyFeed, 'currentIndex' | 'synced' | 'nodes' | 'onChange'>;
  readonly nodes: Pick<Informer<Node>, 'get' | 'addHandlers'>;
  readonly nodeName: string;
  readonly watch?: NftablesWatch | undefined;
  /**
   * Whether to also enforce the ingress policies of other nodes' pods, because those nodes see only
   * masqueraded client addresses.
   */
  readonly checksOtherNodes?: boolean | undefined;
}

/**
 * Enforces the NetworkPolicies between this node's pods and their peers with nftables, if the node's kubelet
 * reports that its pods have separate network namespaces. The rules stay when this process exits; the
 * kubelet's runtime removes them with the node. Without policies there is no table.
 */
export class PacketFilter {
  readonly #options: PacketFilterOptions;
  /** One table for each IP family. Undefined until the node's pod CIDRs are known. */
  #tables: readonly { readonly podCidr: string; readonly table: TableWriter }[] | undefined;
  #syncTimer: Timer | undefined;
  #syncQueue: Promise<void> = Promise.resolve();
  #isStopped = false;
  #lastError = '';
  #calculationMs = 0;

  constructor(options: PacketFilterOptions) {
    this.#options = options;
    options.policies.onChange(() => this.scheduleSync());
    options.nodes.addHandlers({ changed: () => this.scheduleSync() });
  }

  /** Schedules a sync of the rules. Call it after each change. */
  scheduleSync(waitMs = Math.max(syncDelayMs, this.#calculationMs * pauseFactor)): void {
    if (this.#isStopped) return;
    this.#syncTimer ??= this.#options.world.timers.setTimeout(() => {
      this.#syncTimer = undefined;
      this.#syncQueue = this.#syncQueue.then(() => this.#sync());
    }, waitMs);
  }

  stop(): void {
    this.#isStopped = true;
    this.#syncTimer?.cancel();
  }

  async #sync(): Promise<void> {
    const { world, log, policies, nodes, nodeName, watch } = this.#options;
    const node = nodes.get(nodeName);
    const podCidr = node?.spec?.podCIDR;
    const condition = node?.status?.conditions?.find(({ type }) => type === packetFilterCondition);
    if (this.#isStopped || podCidr === undefined || condition?.status !== 'True' || !policies.synced) return;
    this.#tables ??= [...new Set([podCidr, ...(node?.spec?.podCIDRs ?? [])])].map((range) => {
      const name = `${range.includes(':') ? 'ip6' : 'ip'} ${filterTableName(podCidr)}`;
      return {
        podCidr: range,
        table: new TableWriter(world, name, { watch, onRemoved: () => this.scheduleSync() }),
      };
    });
    const index = policies.currentIndex();
    this.#calculationMs = 0;
    try {
      for (const { table, podCidr: range } of this.#tables)
        await table.write(index === undefined ? undefined : this.#buildTable(index, range));
      this.#lastError = '';
    } catch (error) {
      const text = String(error);
      if (text !== this.#lastError)
        log.error({ error }, 'could not update the NetworkPolicy rules; will retry');
      this.#lastError = text;
      this.scheduleSync(retryDelayMs);
    }
  }

  #buildTable(index: PolicyIndex, podCidr: string): NftTable {
    const { world, policies, nodeName, checksOtherNodes } = this.#options;
    const nodes = policies
      .nodes()
      .flatMap(({ status }) => (status?.addresses ?? []).map(({ address }) => address));
    const isLocal = (pod: Pod) => pod.spec?.nodeName === nodeName;
    const startedAtMs = world.clock.monotonicMs();
    const rules = buildFilterTable({ index, podCidr, nodes, isLocal, checksOtherNodes });
    this.#calculationMs += world.clock.monotonicMs() - startedAtMs;
    return rules;
  }
}
