import type { ShellEvent } from './contract.js';

/** When there are more events than this, the output events in the older half are dropped. */
const eventsMax = 20_000;

/**
 * Records the commands and output of the in-browser shell. A new subscriber receives all recorded events, and
 * then live events.
 */
export class Transcript {
  readonly #listeners = new Set<(event: ShellEvent) => void>();
  #events: ShellEvent[] = [];

  add(event: ShellEvent): void {
    this.#events.push(event);
    if (this.#events.length > eventsMax)
      this.#events = this.#events.filter(
        ({ type }, index) => (type !== 'output' && type !== 'clear') || index > eventsMax / 2,
      );
    for (const listener of this.#listeners) listener(event);
  }

  subscribe(listener: (event: ShellEvent) => void): () => void {
    for (const event of this.#events) listener(event);
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }
}
