import type { Logger } from '@kubelab/telemetry';
import type { ChildProcess, Timer, World } from '@kubelab/world';

/** Delays the check, because a program that replaces its own table removes it for a moment. */
const checkDelayMs = 100;
/** Time for `nft monitor` to start listening. One check afterwards finds tables that were removed earlier. */
const monitorStartupMs = 1_000;
/** `nft monitor` is started again at most once in this time. */
const restartDelayMs = 10_000;
const commandTimeoutMs = 20_000;
const outputBytesMax = 64 * 2 ** 20;
const env = { PATH: '/usr/sbin:/sbin:/usr/bin:/bin' };
/**
 * This script exits when `nft` exits, or when its stdin closes because this process has exited. It reports
 * new tables too, because nft 1.1 rejects the filter `destroy`.
 */
const monitorScript = `{ nft monitor tables >&3; kill -9 0; } &
read -r _
kill -9 0`;

export interface NftablesWatchOptions {
  readonly world: World;
  readonly log: Logger;
}

/**
 * Notices when another program removes nftables tables, as `nft flush ruleset` and the restart of a firewall
 * do. `nft monitor` receives the removals over netlink, so no polling is needed. It runs only while at least
 * one table is watched.
 */
export class NftablesWatch {
  readonly #options: NftablesWatchOptions;
  /** The tables that must exist, each with the callback for its loss. */
  readonly #tables = new Map<string, () => void>();
  #monitor: Promise<ChildProcess | undefined> | undefined;
  #checkTimer: Timer | undefined;
  #isStopped = false;

  constructor(options: NftablesWatchOptions) {
    this.#options = options;
  }

  /** Watches an existing table, and calls `onLost` if another program removes it. */
  watch(table: string, onLost: () => void): void {
    if (this.#isStopped) return;
    // The monitor's report is ignored if the table was removed just before this call.
    if (this.#monitor !== undefined && !this.#tables.has(table)) this.#checkSoon(checkDelayMs);
    this.#tables.set(table, onLost);
    this.#monitor ??= this.#startMonitor();
  }

  /** Stops watching a table. Call this before you remove the table on purpose. */
  unwatch(table: string): void {
    this.#tables.delete(table);
    if (this.#tables.size === 0) void this.#stopMonitor();
  }

  stop(): void {
    this.#isStopped = true;
    this.#checkTimer?.cancel();
    void this.#stopMonitor();
  }

  async #stopMonitor(): Promise<void> {
    const monitor = this.#monitor;
    this.#monitor = undefined;
    (await monitor)?.kill('SIGKILL');
  }

  async #startMonitor(): Promise<ChildProcess | undefined> {
    const { world, log } = this.#options;
    try {
      // `lifeline` gives the script a stdin that closes when this process exits. `notice` is called for
      // output on file descriptor 3, and returns false to keep listening.
      const monitorProcess = await world.processes.spawn({
        command: 'sh',
        args: ['-c', monitorScript],
        env,
        workingDirectory: '/',
        detached: true,
        lifeline: true,
        notice: (text) => {
          if (this.#mayConcernWatchedTable(text)) this.#checkSoon(checkDelayMs);
          return false;
        },
      });
      void monitorProcess.exited.then(() => this.#restartAfterExit(monitorProcess));
      this.#checkSoon(monitorStartupMs);
      return monitorProcess;
    } catch (error) {
      log.warn({ error }, 'cannot monitor nftables; deleted rules will be restored only at the next update');
      return undefined;
    }
  }

  /** All nodes of a machine see each other's tables. Any unknown or partial line counts as relevant. */
  #mayConcernWatchedTable(text: string): boolean {
    const keepIfWatched = (line: string, table: string) => (this.#tables.has(table) ? line : '');
    return text.replaceAll(/^(?:add|delete) table (\S+ \S+)\n/gm, keepIfWatched) !== '';
  }

  async #restartAfterExit(child: ChildProcess): Promise<void> {
    const monitor = this.#monitor;
    if (monitor === undefined || (await monitor) !== child) return;
    await this.#options.world.timers.sleep(restartDelayMs);
    if (this.#monitor !== monitor) return;
    this.#monitor = this.#startMonitor();
  }

  #checkSoon(waitMs: number): void {
    if (this.#isStopped) return;
    this.#checkTimer ??= this.#options.world.timers.setTimeout(() => {
      this.#checkTimer = undefined;
      void this.#checkTables();
    }, waitMs);
  }

  /** `nft list tables` would load every rule and set element of the machine, up to nft 1.0. */
  async #listTables(): Promise<ReadonlySet<string>> {
    const { exitCode, stdout, stderr } = await this.#options.world.processes.run({
      command: 'nft',
      args: ['list', 'chains'],
      env,
      workingDirectory: '/',
      timeoutMs: commandTimeoutMs,
      outputBytesMax,
    });
    if (exitCode !== 0) throw new Error(new TextDecoder().decode(stderr));
    return new Set(new TextDecoder().decode(stdout).split('\n'));
  }

  async #checkTables(): Promise<void> {
    const { log } = this.#options;
    // Take the snapshot first: a table that is created while nft runs may be missing from nft's list.
    const watchedTables = [...this.#tables.keys()];
    const existingTables = await this.#listTables().catch((error: unknown) => {
      log.warn({ error }, 'the nftables tables could not be listed');
      return undefined;
    });
    if (existingTables === undefined) return;
    for (const table of watchedTables) {
      const onLost = this.#tables.get(table);
      if (onLost === undefined || existingTables.has(`table ${table} {`)) continue;
      log.warn({ table }, 'another program removed this nftables table; recreating it');
      this.#tables.delete(table);
      onLost();
    }
  }
}
