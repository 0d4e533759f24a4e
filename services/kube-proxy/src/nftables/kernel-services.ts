import type { NftablesWatch } from '@kubelab/component';
import type { Logger } from '@kubelab/telemetry';
import type { Timer, World } from '@kubelab/world';
import type { DesiredListener } from '../rules/rules.js';
import { runConntrack, runNetworkCommand } from './command.js';
import { buildServiceTable, isInKernel, type ServiceTableInput } from './service-table.js';
import { TableWriter } from './table-writer.js';
import { findStaleFlows, parseUdpAddresses, type UdpAddress } from './udp-flows.js';

const retryDelayMs = 1_000;
const commandTimeoutMs = 20_000;
/** Limit of the conntrack output that is read. An entry has about 150 bytes. */
const entriesBytesMax = 32 * 2 ** 20;

export interface KernelServicesOptions {
  readonly world: World;
  readonly log: Logger;
  /** The table's family and name: `ip kube-proxy`. */
  readonly table: string;
  /**
   * Detects when another program deletes the table. Without it, the rules are restored only at the next
   * change.
   */
  readonly watch?: NftablesWatch | undefined;
  /**
   * Called when the kernel has new rules for a Service port. A port with several addresses causes only one
   * call.
   */
  readonly onRulesChanged: (listener: DesiredListener) => void;
}

/**
 * Programs one nftables table with the rules for Services. Each apply() call receives the complete desired
 * state. The rules stay when the process exits.
 */
export class KernelServices {
  readonly #options: KernelServicesOptions;
  readonly #tableWriter: TableWriter;
  /** The desired state, retained so that a deleted table can be restored. */
  #latestInput: ServiceTableInput | undefined;
  /** The desired state that has not yet been written to the kernel, if any. */
  #pendingInput: ServiceTableInput | undefined;
  #writeTask: Promise<void> | undefined;
  #retryTimer: Timer | undefined;
  #isStopped = false;
  #lastError = '';
  /** The endpoints that were last written to the kernel, by Service port. */
  #endpoints: ReadonlyMap<string, string> = new Map();
  /** The UDP listeners for which stale conntrack entries were last removed. */
  #clearedListeners: readonly DesiredListener[] = [];
  /** The UDP addresses in an earlier process's table: undefined until read, and empty once checked. */
  #inheritedAddresses: readonly UdpAddress[] | undefined;

  constructor(options: KernelServicesOptions) {
    this.#options = options;
    this.#tableWriter = new TableWriter(options.world, options.table, {
      watch: options.watch,
      onRemoved: () => {
        if (this.#latestInput !== undefined) void this.apply(this.#latestInput);
      },
    });
  }

  /**
   * Resolves when the kernel has these rules or later ones, or when the first attempt to write them has
   * failed.
   */
  apply(input: ServiceTableInput): Promise<void> {
    this.#latestInput = { ...input, listeners: input.listeners.filter(isInKernel) };
    this.#pendingInput = this.#latestInput;
    this.#writeTask ??= this.#writeAll().finally(() => {
      this.#writeTask = undefined;
    });
    return this.#writeTask;
  }

  /** Waits for a change that is in progress. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#retryTimer?.cancel();
    await this.#writeTask;
  }

  async #writeAll(): Promise<void> {
    this.#inheritedAddresses ??= await this.#readUdpAddresses();
    for (
      let nextInput = this.#pendingInput;
      nextInput !== undefined && !this.#isStopped;
      nextInput = this.#pendingInput
    ) {
      try {
        await this.#tableWriter.write(buildServiceTable(nextInput));
        this.#lastError = '';
      } catch (error) {
        this.#logAndRetry(error);
        return;
      }
      if (this.#pendingInput === nextInput) this.#pendingInput = undefined;
      this.#reportChanges(nextInput);
      await this.#clearStaleFlows(nextInput);
    }
  }

  async #readUdpAddresses(): Promise<UdpAddress[]> {
    const { world, log, table } = this.#options;
    const listings = ['service-ips', 'service-nodeports'].map((map) =>
      runNetworkCommand(world, 'nft', [`list map ${table} ${map}`]),
    );
    try {
      return parseUdpAddresses((await Promise.all(listings)).join('\n'));
    } catch (error) {
      log.debug({ error }, 'found no rules of an earlier process');
      return [];
    }
  }

  #reportChanges({ listeners }: ServiceTableInput): void {
    const endpoints = new Map<string, string>();
    for (const listener of listeners) {
      const { service, protocol, backends } = listener;
      const key = `${service}/${protocol}`;
      if (endpoints.has(key)) continue;
      const addresses = backends.map(({ host, port }) => `${host}:${port}`).join();
      endpoints.set(key, addresses);
      if (this.#endpoints.get(key) !== addresses) this.#options.onRulesChanged(listener);
    }
    this.#endpoints = endpoints;
  }

  #logAndRetry(error: unknown): void {
    const { world, log } = this.#options;
    const text = String(error);
    if (text !== this.#lastError)
      log.error(
        { error },
        'could not update the nftables rules for Services; keeping the old rules and retrying',
      );
    this.#lastError = text;
    this.#retryTimer?.cancel();
    this.#retryTimer = world.timers.setTimeout(() => {
      if (this.#pendingInput !== undefined) void this.apply(this.#pendingInput);
    }, retryDelayMs);
  }

  /** Removes the conntrack entries for UDP endpoints that no longer serve, and for deleted Services. */
  async #clearStaleFlows({ listeners }: ServiceTableInput): Promise<void> {
    const udpListeners = listeners.filter(({ protocol }) => protocol === 'UDP');
    const inheritedAddresses = this.#inheritedAddresses ?? [];
    this.#inheritedAddresses = [];
    const isUnchanged = endpointsTextOf(udpListeners) === endpointsTextOf(this.#clearedListeners);
    if (isUnchanged && inheritedAddresses.length === 0) return;
    try {
      const family = this.#options.table.startsWith('ip6 ') ? 'ipv6' : 'ipv4';
      const entries = await this.#runConntrack(['-L', '-f', family, '-p', 'udp']);
      const staleFlows = findStaleFlows(entries, udpListeners, [
        ...inheritedAddresses,
        ...this.#clearedListeners,
      ]);
      for (const { host, port, endpoint, endpointPort } of staleFlows) {
        const destinationArgs = ['--orig-dst', host, '--orig-port-dst', String(port)];
        const endpointArgs = ['--reply-src', endpoint, '--reply-port-src', String(endpointPort)];
        await this.#runConntrack(['-D', '-f', family, '-p', 'udp', ...destinationArgs, ...endpointArgs]);
      }
    } catch (error) {
      this.#options.log.info(
        { error },
        'the conntrack command failed, so UDP clients may keep a removed endpoint; check that it is installed',
      );
    }
    this.#clearedListeners = udpListeners;
  }

  #runConntrack(args: readonly string[]): Promise<string> {
    const limits = { timeoutMs: commandTimeoutMs, outputBytesMax: entriesBytesMax };
    return runConntrack(this.#options.world, args, limits);
  }
}

function endpointsTextOf(listeners: readonly DesiredListener[]): string {
  return JSON.stringify(
    listeners.map(({ key, backends, serving = backends }) => [
      key,
      serving.map(({ host, port }) => [host, port]),
    ]),
  );
}
