import {
  ApiError,
  type Event,
  eventKind,
  type KubeObject,
  nameFormatMessages,
  timestamp,
} from '@kubelab/api';
import type { Logger, Traceparent } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import { type Client, isNotFound, type KindClient } from './client.js';
import { EventCorrelator } from './event-correlator.js';

/** The maximum number of queued events. Further events are dropped, and their number is logged. */
const queueMax = 1_000;
/** While the API is unavailable, an Event is retried until it is this old. client-go also tries for 2 min. */
const retryAgeMaxMs = 120_000;
const retryDelayMs = 2_000;

export interface EventInput {
  readonly type: 'Normal' | 'Warning';
  readonly reason: string;
  readonly message: string;
  /** For example `spec.containers{web}`. */
  readonly fieldPath?: string;
  readonly trace?: Traceparent | undefined;
}

interface RecordedEvent {
  readonly object: KubeObject;
  readonly input: EventInput;
  /** The time of the `record` call, which may be long before the write. */
  readonly recordedAtMs: number;
}

interface RecorderOptions {
  readonly world: World;
  readonly log: Logger;
  readonly client: Client;
  readonly component: string;
  readonly host?: string;
}

/**
 * Writes Events in the background, in order and best-effort, correlated like in client-go
 * (event-correlator.ts).
 */
export class EventRecorder {
  readonly #world: World;
  readonly #log: Logger;
  readonly #eventClient: KindClient<Event>;
  readonly #source: { readonly component: string; readonly host?: string };
  readonly #options: RecorderOptions;
  readonly #children = new Map<string, EventRecorder>();
  readonly #correlator = new EventCorrelator();
  #queue: RecordedEvent[] = [];
  #lastNanos = 0n;
  #isWriting = false;
  #droppedCount = 0;
  readonly #stopController = new AbortController();

  constructor(options: RecorderOptions) {
    this.#options = options;
    this.#world = options.world;
    this.#log = options.log;
    this.#eventClient = options.client.for<Event>(eventKind);
    this.#source =
      options.host === undefined
        ? { component: options.component }
        : { component: options.component, host: options.host };
  }

  record(object: KubeObject, input: EventInput): void {
    if (this.#stopController.signal.aborted) return;
    if (this.#queue.length >= queueMax) {
      this.#droppedCount += 1;
      return;
    }
    this.#queue.push({ object, input, recordedAtMs: this.#world.clock.nowMs() });
    if (!this.#isWriting) void this.#drainQueue();
  }

  /**
   * Returns a child recorder that reports `component` as the source, so that each controller can use its
   * name. Stopping this recorder also stops the child.
   */
  forComponent(component: string): EventRecorder {
    const existingChild = this.#children.get(component);
    if (existingChild !== undefined) return existingChild;
    const child = new EventRecorder({ ...this.#options, component });
    this.#children.set(component, child);
    return child;
  }

  stop(): void {
    for (const child of this.#children.values()) child.stop();
    this.#stopController.abort();
    this.#queue = [];
  }

  async #drainQueue(): Promise<void> {
    this.#isWriting = true;
    for (let next = this.#queue.shift(); next !== undefined; next = this.#queue.shift()) {
      try {
        await this.#writeEvent(next);
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        this.#log.debug({ reason: next.input.reason, error: error.message }, 'an Event could not be written');
      }
    }
    this.#isWriting = false;
    if (this.#droppedCount > 0)
      this.#log.warn(
        { dropped: this.#droppedCount },
        'the queue of Events is full; some Events were dropped',
      );
    this.#droppedCount = 0;
  }

  async #writeEvent({ object, input, recordedAtMs }: RecordedEvent): Promise<void> {
    const { namespace = 'default', uid, name } = object.metadata;
    const identity = {
      subject: [object.apiVersion, object.kind, namespace, name, uid, input.type].join('\0'),
      reason: input.reason,
      fieldPath: input.fieldPath,
      message: input.message,
    };
    const { message, record, dropped } = this.#correlator.correlate(identity, recordedAtMs, () =>
      this.#generateName(name, recordedAtMs),
    );
    if (dropped) return;
    const now = timestamp(recordedAtMs);
    const options = { trace: input.trace };
    if (record.count > 1) {
      const patch = { count: record.count, lastTimestamp: now, message };
      try {
        await this.#retrying(recordedAtMs, () =>
          this.#eventClient.patch({ namespace, name: record.name }, 'merge', patch, options),
        );
        return;
      } catch (error) {
        if (!isNotFound(error)) throw error; // The Event has expired or was deleted, so create it again.
      }
    }
    const event = this.#buildEvent(object, input, { namespace, name: record.name }, now);
    // As in client-go, a combined Event sets `source` but leaves the reporting fields empty.
    const combinedFields =
      message === input.message ? {} : { message, reportingComponent: '', reportingInstance: '' };
    const repeatFields =
      record.count > 1 ? { count: record.count, firstTimestamp: timestamp(record.firstSeenAtMs) } : {};
    await this.#retrying(recordedAtMs, () =>
      this.#eventClient.create({ ...event, ...combinedFields, ...repeatFields }, options),
    );
  }

  /** A repeated write is harmless, because it has the same name and count. */
  async #retrying(recordedAtMs: number, write: () => Promise<unknown>): Promise<void> {
    const { signal } = this.#stopController;
    while (!signal.aborted) {
      try {
        await write();
        return;
      } catch (error) {
        const isOutage = error instanceof ApiError && (error.code === 503 || error.code === 504);
        if (!isOutage || this.#world.clock.nowMs() - recordedAtMs >= retryAgeMaxMs) throw error;
      }
      // The sleep rejects only when the recorder stops, which ends the loop.
      await this.#world.timers.sleep(retryDelayMs, signal).catch(() => {});
    }
  }

  /**
   * Names contain the time in nanoseconds, as in client-go, so that lists of events are in the order of their
   * creation. If the result is invalid, as for the object `system:node` or a very long name, the Event gets a
   * random name.
   */
  #generateName(objectName: string, recordedAtMs: number): string {
    const now = BigInt(Math.floor(recordedAtMs)) * 1_000_000n;
    // A random part distinguishes recorders that write about the same object within a millisecond.
    const baseNanos = this.#lastNanos < now ? now : this.#lastNanos + 1n;
    this.#lastNanos = baseNanos + BigInt(this.#world.random.int(1_000));
    const name = `${objectName}.${this.#lastNanos.toString(16)}`;
    // The name is valid if there are no error messages.
    return nameFormatMessages('subdomain', name).length === 0 ? name : this.#world.random.uuid();
  }

  #buildEvent(
    object: KubeObject,
    input: EventInput,
    metadata: { namespace: string; name: string },
    now: string,
  ): Event {
    const { name, namespace, uid, resourceVersion } = object.metadata;
    return {
      apiVersion: 'v1',
      kind: 'Event',
      metadata,
      involvedObject: {
        apiVersion: object.apiVersion,
        kind: object.kind,
        name,
        ...(namespace === undefined ? {} : { namespace }),
        ...(uid === undefined ? {} : { uid }),
        ...(resourceVersion === undefined ? {} : { resourceVersion }),
        ...(input.fieldPath === undefined ? {} : { fieldPath: input.fieldPath }),
      },
      type: input.type,
      reason: input.reason,
      message: input.message,
      source: { ...this.#source },
      reportingComponent: this.#source.component,
      reportingInstance: this.#source.host ?? '',
      firstTimestamp: now,
      lastTimestamp: now,
      count: 1,
    };
  }
}
