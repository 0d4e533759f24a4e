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

export interface EventInput {
  readonly type: 'Normal' | 'Warning';
  readonly reason: string;
  readonly message: string;
  /** For example `spec.containers{web}`. */
  readonly fieldPath?: string;
  readonly trace?: Traceparent | undefined;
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
  #queue: { readonly object: KubeObject; readonly input: EventInput }[] = [];
  #lastNanos = 0n;
  #isWriting = false;
  #droppedCount = 0;
  #isStopped = false;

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
    if (this.#isStopped) return;
    if (this.#queue.length >= queueMax) {
      this.#droppedCount += 1;
      return;
    }
    this.#queue.push({ object, input });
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
    this.#isStopped = true;
    this.#queue = [];
  }

  async #drainQueue(): Promise<void> {
    this.#isWriting = true;
    for (let next = this.#queue.shift(); next !== undefined; next = this.#queue.shift()) {
      try {
        await this.#writeEvent(next.object, next.input);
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

  async #writeEvent(object: KubeObject, input: EventInput): Promise<void> {
    const { namespace = 'default', uid, name } = object.metadata;
    const nowMs = this.#world.clock.nowMs();
    const identity = {
      subject: [object.apiVersion, object.kind, namespace, name, uid, input.type].join('\0'),
      reason: input.reason,
      fieldPath: input.fieldPath,
      message: input.message,
    };
    const { message, record, dropped } = this.#correlator.correlate(identity, nowMs, () =>
      this.#generateName(name),
    );
    if (dropped) return;
    const now = timestamp(nowMs);
    const options = { trace: input.trace };
    if (record.count > 1) {
      const patch = { count: record.count, lastTimestamp: now, message };
      try {
        await this.#eventClient.patch({ namespace, name: record.name }, 'merge', patch, options);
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
    await this.#eventClient.create({ ...event, ...combinedFields, ...repeatFields }, options);
  }

  /**
   * Names contain the time in nanoseconds, as in client-go, so that lists of events are in the order of their
   * creation. If the result is invalid, as for the object `system:node` or a very long name, the Event gets a
   * random name.
   */
  #generateName(objectName: string): string {
    const now = BigInt(Math.floor(this.#world.clock.nowMs())) * 1_000_000n;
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
