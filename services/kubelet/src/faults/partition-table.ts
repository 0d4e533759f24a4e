import type { World } from '@kubelab/world';
import { messageOf } from '@kubelab/world/helpers';
import { RuntimeError } from '../runtime/cri.js';
import { nodeResourceNames } from '../runtime/namespace/records.js';
import { systemPath } from '../runtime/namespace/shell.js';
import { type Partition, type PartitionNode, parseDropCounts, partitionChains } from './partition-rules.js';

const counterRefreshMs = 2_000;

const tableNameOf = (dataDirectory: string) => `inet ${nodeResourceNames(dataDirectory).bridge}-cut`;
/** The commands add the table first, so that the deletion succeeds even if the table does not exist. */
const deleteTableCommands = (table: string) => `add table ${table}\ndelete table ${table}\n`;

/**
 * Deletes the node's nftables table of injected network partitions. Idempotent. Rejects with RuntimeError.
 */
export async function removePartitions(world: World, dataDirectory: string): Promise<void> {
  await runNft(world, deleteTableCommands(tableNameOf(dataDirectory)));
}

/**
 * Keeps a node's injected network partitions in one nftables table, which outlives the kubelet. Calls must
 * not overlap.
 */
export class PartitionTable {
  readonly #world: World;
  readonly #tableName: string;
  readonly #node: PartitionNode;
  /** The nft commands that were last applied, or undefined if the table's content is unknown. */
  #appliedCommands: string | undefined;
  /**
   * Dropped packets by fault id. Rewriting the table resets its counters, so earlier counts are stored
   * separately.
   */
  #earlierDropCounts = new Map<string, number>();
  #currentDropCounts = new Map<string, number>();
  #countedAtMs = 0;

  constructor(world: World, dataDirectory: string, node: PartitionNode) {
    this.#world = world;
    this.#tableName = tableNameOf(dataDirectory);
    this.#node = node;
  }

  /** Returns why nftables cannot be used, or undefined. Changes no rule. */
  unsupportedReason(): Promise<string | undefined> {
    const samplePartition: Partition = {
      id: 'check',
      addresses: undefined,
      peers: undefined,
      direction: 'both',
    };
    return runNft(this.#world, this.#buildCommands([samplePartition]), ['--check']).then(
      () => undefined,
      (error: unknown) => `network partitions need nftables (${messageOf(error)})`,
    );
  }

  async write(partitions: readonly Partition[]): Promise<void> {
    const commands = this.#buildCommands(partitions);
    if (commands === this.#appliedCommands) return;
    await runNft(this.#world, commands);
    this.#appliedCommands = commands;
    this.#earlierDropCounts = new Map(partitions.map(({ id }) => [id, this.droppedPacketCount(id)]));
    this.#currentDropCounts = new Map();
  }

  droppedPacketCount(id: string): number {
    return (this.#earlierDropCounts.get(id) ?? 0) + (this.#currentDropCounts.get(id) ?? 0);
  }

  /**
   * Reads the drop counters, at most every `counterRefreshMs`. That limit is ignored while a fault has
   * dropped no packets, so that a reported zero is never stale.
   */
  async refreshCounters(): Promise<void> {
    const nowMs = this.#world.clock.monotonicMs();
    const isDue = nowMs - this.#countedAtMs >= counterRefreshMs;
    if (![...this.#earlierDropCounts.keys()].some((id) => isDue || this.droppedPacketCount(id) === 0)) return;
    this.#countedAtMs = nowMs;
    try {
      this.#currentDropCounts = parseDropCounts(await runNft(this.#world, `list table ${this.#tableName}\n`));
    } catch (error) {
      if (!(error instanceof RuntimeError)) throw error;
      // A firewall restart has removed the table. The next write restores it, or reports the error.
      this.#appliedCommands = undefined;
    }
  }

  #buildCommands(partitions: readonly Partition[]): string {
    const table =
      partitions.length === 0
        ? ''
        : `table ${this.#tableName} {\n${partitionChains(this.#node, partitions)}\n}\n`;
    return `${deleteTableCommands(this.#tableName)}${table}`;
  }
}

function runNft(world: World, commands: string, flags: readonly string[] = []): Promise<string> {
  return runTool(world, ['nft', ...flags, '-f', '-'], commands);
}

/** Runs a system program, such as `nft`, and returns its standard output. Rejects with RuntimeError. */
export async function runTool(
  world: World,
  [command = '', ...args]: readonly string[],
  input = '',
): Promise<string> {
  const { exitCode, stdout, stderr } = await world.processes.run({
    command,
    args,
    env: { PATH: systemPath },
    workingDirectory: '/',
    stdin: new TextEncoder().encode(input),
    timeoutMs: 20_000,
    outputBytesMax: 4 * 2 ** 20,
  });
  if (exitCode === 0) return new TextDecoder().decode(stdout);
  const [reason] = new TextDecoder().decode(stderr).trim().split('\n');
  throw new RuntimeError(`${command}: ${reason || `exit code ${exitCode}`}`);
}
