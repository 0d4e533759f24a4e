import { durationText } from './format.js';
import type { ActivityEntry } from './happening.js';

/** A longer pause is an outage, and keeps its own lines. */
const delayMsMax = 20_000;
/** An episode ends when no component has been late for this long. */
const quietMs = 30_000;
/** One paused node delays several components, so the components of nodes count as one source. */
const sourcesMin = 3;
const delaysMax = 500;

/** A component stopped responding, and then continued without a restart. */
interface Delay {
  readonly start: ActivityEntry;
  readonly end: ActivityEntry;
}

/** Merges the short delays of unrelated components into one notice. */
export class OverloadDetector {
  #delays: readonly Delay[] = [];
  #notice: ActivityEntry | undefined;

  /** Records a delay whose lines are in `lines`, and returns the lines to show. */
  merge(delay: Delay, lines: readonly ActivityEntry[]): readonly ActivityEntry[] {
    if (lengthOf(delay) > delayMsMax) return lines;
    if (delay.start.atMs - (this.#delays.at(-1)?.end.atMs ?? 0) > quietMs) {
      this.#delays = [];
      this.#notice = undefined;
    }
    this.#delays = [...this.#delays, delay].slice(-delaysMax);
    const names = [...new Set(this.#delays.map(({ start }) => start.name))];
    if (new Set(names.map(sourceOf)).size < sourcesMin) return lines;
    const replaced = new Set([this.#notice, ...this.#delays.flatMap(({ start, end }) => [start, end])]);
    const longest = durationText(Math.max(...this.#delays.map(lengthOf)));
    this.#notice = {
      atMs: this.#notice?.atMs ?? delay.end.atMs,
      name: 'The machine may be overloaded:',
      text: `${names.length} components responded up to ${longest} late`,
      tone: 'warn',
      target: '#/usage?of=components',
    };
    return [this.#notice, ...lines.filter((line) => !replaced.has(line))];
  }
}

function lengthOf({ start, end }: Delay): number {
  return end.atMs - start.atMs;
}

/** Users also pause all instances of a kind together, such as the etcd members. */
function sourceOf(name: string): string {
  const kind = name.replace(/-\d+$/, '');
  return ['kube-proxy', 'cloud-controller-manager'].includes(kind) ? 'node' : kind;
}
