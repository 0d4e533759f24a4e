import type { IncomingMessage } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ApiObject } from './api-object.js';
import { findMismatch, formatValue } from './match.js';

export interface WatchEvent {
  readonly type: string;
  readonly object: ApiObject;
}

const eventTimeoutMs = 20_000;
const pollMs = 10;

/** Collects the events of a watch. */
export class Watch {
  readonly events: WatchEvent[] = [];
  readonly #response: IncomingMessage;
  #nextIndex = 0;

  constructor(response: IncomingMessage) {
    this.#response = response;
    let partialLine = '';
    response.setEncoding('utf8');
    response.on('data', (chunk: string) => {
      const lines = (partialLine + chunk).split('\n');
      partialLine = lines.pop() ?? '';
      for (const line of lines) if (line !== '') this.events.push(JSON.parse(line));
    });
    // An error is expected when the check's teardown closes the connection.
    response.on('error', () => this.close());
  }

  /** Returns the next event that matches `pattern`, skipping others. */
  async until(pattern: unknown, timeoutMs = eventTimeoutMs): Promise<WatchEvent> {
    const deadlineMs = Date.now() + timeoutMs;
    for (;;) {
      const event = this.events[this.#nextIndex];
      if (event !== undefined) {
        this.#nextIndex += 1;
        if (findMismatch(event, pattern) === undefined) return event;
      } else if (Date.now() > deadlineMs) {
        const recentEvents = this.events
          .slice(-5)
          .map(({ type, object }) => `${type} ${object.metadata?.name}`);
        throw new Error(
          `the watch has no event like ${formatValue(pattern)}; last: ${recentEvents.join(', ') || 'none'}`,
        );
      } else await sleep(pollMs);
    }
  }

  /** Returns the type and object name of each received event, such as `ADDED web`. */
  get summary(): string[] {
    return this.events
      .filter(({ type }) => type !== 'BOOKMARK')
      .map(({ type, object }) => `${type} ${object.metadata.name}`);
  }

  close(): void {
    this.#response.destroy();
  }
}
