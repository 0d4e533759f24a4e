const windowSeconds = 3;

/** The traffic on the link between the components named `a` and `b`. `perSecond` counts messages. */
export interface LinkRate {
  readonly key: string;
  readonly a: string;
  readonly b: string;
  readonly perSecond: number;
  readonly bytesPerSecond: number;
}

/** The traffic of one link in one second. */
interface Slot {
  messages: number;
  bytes: number;
}

export function linkKey(end: string, otherEnd: string): string {
  return end < otherEnd ? `${end}|${otherEnd}` : `${otherEnd}|${end}`;
}

/**
 * Measures the messages per second between each pair of components, both directions combined, over a sliding
 * window of `windowSeconds`.
 */
export class LinkRateTracker {
  readonly #slotsByLink = new Map<string, Slot[]>();
  #currentSecond = 0;

  add(from: string, to: string, messages: number, bytes: number, nowMs: number): void {
    this.#advance(nowMs);
    const key = linkKey(from, to);
    const slots = this.#slotsByLink.get(key) ?? emptyBuckets();
    const slot = slots[this.#currentSecond % slots.length];
    if (slot === undefined) return;
    slot.messages += messages;
    slot.bytes += bytes;
    this.#slotsByLink.set(key, slots);
  }

  /** Returns the links, busiest first. Links that were used earlier stay in the list. */
  list(nowMs: number): LinkRate[] {
    this.#advance(nowMs);
    return [...this.#slotsByLink]
      .map(([key, slots]) => {
        const [a = '', b = ''] = key.split('|');
        // Leave out the current second, because it is not complete.
        const completeBuckets = slots.filter((_slot, index) => index !== this.#currentSecond % slots.length);
        const averageOf = (pick: (slot: Slot) => number) =>
          completeBuckets.reduce((total, slot) => total + pick(slot), 0) / windowSeconds;
        return {
          key,
          a,
          b,
          perSecond: averageOf(({ messages }) => messages),
          bytesPerSecond: averageOf(({ bytes }) => bytes),
        };
      })
      .sort((link, other) => other.perSecond - link.perSecond || link.key.localeCompare(other.key));
  }

  #advance(nowMs: number): void {
    const second = Math.floor(nowMs / 1_000);
    const slotsToClear = Math.min(second - this.#currentSecond, windowSeconds + 1);
    for (let step = 1; step <= slotsToClear; step += 1)
      for (const slots of this.#slotsByLink.values())
        slots[(second - slotsToClear + step) % slots.length] = { messages: 0, bytes: 0 };
    this.#currentSecond = second;
  }
}

function emptyBuckets(): Slot[] {
  return Array.from({ length: windowSeconds + 1 }, () => ({ messages: 0, bytes: 0 }));
}
