import { StoreError } from '@kubelab/store';
import type { Timer } from '@kubelab/world';
import { parsePeriodMs } from '@kubelab/world/duration';
import { type ServerDependencies, submitInternalCommand } from './dependencies.js';

/** Like etcd's --auto-compaction-mode and --auto-compaction-retention. */
export type AutoCompaction =
  | { readonly mode: 'off' }
  /** Retains the revisions of the last `retentionMs`. */
  | { readonly mode: 'periodic'; readonly retentionMs: number }
  /** Keeps this many revisions. */
  | { readonly mode: 'revision'; readonly retention: number };

const hourMs = 3_600_000;
/** A periodic compaction runs this many times per retention period, but at least once an hour. */
const samplesPerRetention = 10;
const intervalMaxMs = hourMs;
const intervalMinMs = 100;
const revisionModeIntervalMs = 300_000;

/**
 * Compacts old history while this member leads. Every member records revisions over time, so
 * that a new leader can continue.
 */
export class AutoCompactor {
  readonly #dependencies: ServerDependencies;
  readonly #policy: AutoCompaction;
  readonly #ticker: Timer | undefined;
  #samples: { readonly atMs: number; readonly revision: number }[] = [];

  constructor(dependencies: ServerDependencies, policy: AutoCompaction) {
    this.#dependencies = dependencies;
    this.#policy = policy;
    const intervalMs =
      policy.mode === 'periodic'
        ? Math.max(intervalMinMs, Math.min(intervalMaxMs, policy.retentionMs / samplesPerRetention))
        : revisionModeIntervalMs;
    if (policy.mode !== 'off')
      this.#ticker = dependencies.world.timers.setInterval(() => this.#maybeCompact(), intervalMs);
  }

  close(): void {
    this.#ticker?.cancel();
  }

  #maybeCompact(): void {
    const { node, state, telemetry } = this.#dependencies;
    const revision = this.#compactableRevision();
    if (revision <= state.store.compactRevision || node.status().role !== 'leader') return;
    submitInternalCommand(this.#dependencies, { type: 'compact', revision }).then(
      () => telemetry.log.info({ revision }, 'history was compacted'),
      (error: unknown) => {
        const isAlreadyCompacted = error instanceof StoreError && error.code === 'compacted';
        if (!isAlreadyCompacted)
          telemetry.log.warn(
            { error, revision },
            'automatic compaction failed; it is retried at the next interval',
          );
      },
    );
  }

  /** The latest revision that is old enough to compact. */
  #compactableRevision(): number {
    const { store } = this.#dependencies.state;
    if (this.#policy.mode === 'revision') return store.revision - this.#policy.retention;
    if (this.#policy.mode === 'off') return 0;
    const nowMs = this.#dependencies.world.clock.monotonicMs();
    const { retentionMs } = this.#policy;
    this.#samples.push({ atMs: nowMs, revision: store.revision });
    const lastExpiredIndex = this.#samples.findLastIndex(({ atMs }) => nowMs - atMs >= retentionMs);
    if (lastExpiredIndex < 0) return 0;
    this.#samples = this.#samples.slice(lastExpiredIndex);
    return this.#samples[0]?.revision ?? 0;
  }
}

/**
 * Parses `1h`, `30m`, `10s`, or a number, which means hours (periodic) or revisions. Throws for other values.
 */
export function parseAutoCompaction(mode: string, retention: string): AutoCompaction {
  if (mode !== 'periodic' && mode !== 'revision')
    throw new Error(`--auto-compaction-mode must be periodic or revision, not '${mode}'`);
  if (/^0*$/.test(retention)) return { mode: 'off' };
  if (mode === 'revision') {
    if (!/^\d+$/.test(retention))
      throw new Error(`--auto-compaction-retention must be a number of revisions, not '${retention}'`);
    return { mode, retention: Number(retention) };
  }
  const retentionMs = /^\d+$/.test(retention) ? Number(retention) * hourMs : parsePeriodMs(retention);
  if (retentionMs === undefined)
    throw new Error(`--auto-compaction-retention must be a duration such as 1h or 30m, not '${retention}'`);
  return retentionMs === 0 ? { mode: 'off' } : { mode, retentionMs };
}
