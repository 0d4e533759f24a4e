import type { ActivityEntry } from './activity-entry.js';
import { durationText } from './format.js';

/** A component that is unresponsive for longer than this has an outage, whose entries are never merged. */
const delayMsMax = 20_000;
/** An overload episode ends when no component has been late for this long. */
const episodeGapMs = 30_000;
/**
 * The number of independent component groups (see `componentGroupOf`) that must be delayed to suggest
 * overload.
 */
const delayedGroupsMin = 3;
const delaysMax = 500;

/** A component stopped responding, and then continued without a restart. */
interface Delay {
  readonly start: ActivityEntry;
  readonly end: ActivityEntry;
}

/**
 * When several unrelated components briefly stop responding, replaces their activity feed entries with one
 * notice that the machine may be overloaded.
 */
export class OverloadDetector {
  #delays: readonly Delay[] = [];
  #notice: ActivityEntry | undefined;

  /**
   * Records a delay and returns the updated feed. `entries` already contains the delay's start and end
   * entries.
   */
  recordDelay(delay: Delay, entries: readonly ActivityEntry[]): readonly ActivityEntry[] {
    if (durationOf(delay) > delayMsMax) return entries;
    if (delay.start.atMs - (this.#delays.at(-1)?.end.atMs ?? 0) > episodeGapMs) {
      this.#delays = [];
      this.#notice = undefined;
    }
    this.#delays = [...this.#delays, delay].slice(-delaysMax);
    const delayedComponents = [...new Set(this.#delays.map(({ start }) => start.name))];
    if (new Set(delayedComponents.map(componentGroupOf)).size < delayedGroupsMin) return entries;
    const replacedEntries = new Set([
      this.#notice,
      ...this.#delays.flatMap(({ start, end }) => [start, end]),
    ]);
    const longestDelay = durationText(Math.max(...this.#delays.map(durationOf)));
    this.#notice = {
      atMs: this.#notice?.atMs ?? delay.end.atMs,
      name: 'The machine may be overloaded:',
      text: `${delayedComponents.length} components responded up to ${longestDelay} late`,
      tone: 'warn',
      target: '#/usage?of=components',
    };
    return [this.#notice, ...entries.filter((entry) => !replacedEntries.has(entry))];
  }
}

function durationOf({ start, end }: Delay): number {
  return end.atMs - start.atMs;
}

/**
 * Groups components that users often pause together, so that they count once: all instances of a kind, and
 * all components that run on nodes.
 */
function componentGroupOf(name: string): string {
  const kind = name.replace(/-\d+$/, '');
  return ['kube-proxy', 'cloud-controller-manager'].includes(kind) ? 'node' : kind;
}
