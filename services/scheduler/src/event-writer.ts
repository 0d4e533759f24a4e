import { ApiError, type KubeObject, microTimestamp, type Pod } from '@kubelab/api';
import { type Client, isNotFound } from '@kubelab/client';
import type { Logger, Traceparent } from '@kubelab/telemetry';
import type { Timer, World } from '@kubelab/world';
import { seriesEventKind } from './informers.js';

/** The maximum number of queued Events. Additional Events are dropped, and their number is logged. */
const pendingMax = 10_000;
/** The same concurrency limit as for bindings, so that Events keep up with bindings. */
const concurrentWritesMax = 64;
/**
 * The maximum number of Events tracked for deduplication. Each repetition of an untracked Event is written as
 * a separate Event.
 */
const openSeriesMax = 10_000;
/** A series ends after this long without a repetition. */
const seriesIdleMs = 360_000;
/** An ongoing series is written this often, so that its Event does not expire. */
const refreshIntervalMs = 1_800_000;
/** An Event's name has at most 253 characters, of which the timestamp suffix takes 17. */
const prefixLengthMax = 236;

const fieldsByReason = {
  Scheduled: { type: 'Normal', action: 'Binding' },
  FailedScheduling: { type: 'Warning', action: 'Scheduling' },
  Preempted: { type: 'Normal', action: 'Preempting' },
} as const;

interface EventInput {
  readonly reason: keyof typeof fieldsByReason;
  readonly note: string;
  /** The preemptor, for a Preempted Event. */
  readonly related?: Pod;
  readonly trace?: Traceparent | undefined;
}

interface EventSeries {
  readonly event: KubeObject;
  readonly trace: Traceparent | undefined;
  count: number;
  lastObservedAtMs: number;
  writtenAtMs: number;
}

interface WriterDependencies {
  readonly world: World;
  readonly log: Logger;
  readonly client: Client;
  /** The name of this scheduler. kube-scheduler uses its host name here. */
  readonly instance: string;
}

/**
 * Writes Events of events.k8s.io in the background, like kube-scheduler (KEP-383). A repeated
 * FailedScheduling Event for an unchanged pod starts an event series. Later repetitions are counted in memory
 * until the series ends.
 */
export class EventWriter {
  readonly #dependencies: WriterDependencies;
  /** Recent FailedScheduling Events, keyed by the pod's UID and resourceVersion. */
  readonly #openSeries = new Map<string, EventSeries>();
  readonly #pendingWrites = new Set<EventSeries>();
  #flushTimer: Timer | undefined;
  #lastNameNanos = 0n;
  #isWriting = false;
  #droppedCount = 0;

  constructor(dependencies: WriterDependencies) {
    this.#dependencies = dependencies;
  }

  start(): void {
    this.#flushTimer = this.#dependencies.world.timers.setInterval(() => this.#flushSeries(), seriesIdleMs);
  }

  stop(): void {
    this.#flushTimer?.cancel();
    this.#flushTimer = undefined;
    this.#pendingWrites.clear();
  }

  record(pod: Pod, input: EventInput): void {
    const nowMs = this.#dependencies.world.clock.nowMs();
    const mayRepeat = input.reason === 'FailedScheduling';
    const key = `${pod.metadata.uid}/${pod.metadata.resourceVersion}`;
    const series = mayRepeat ? this.#openSeries.get(key) : undefined;
    if (series !== undefined) {
      series.count += 1;
      series.lastObservedAtMs = nowMs;
      // Only the first repetition is written immediately. `#flushSeries` writes later counts.
      if (series.count === 2) this.#enqueue(series);
      return;
    }
    const event = this.#buildEvent(pod, input, nowMs);
    const newSeries = { event, trace: input.trace, count: 1, lastObservedAtMs: nowMs, writtenAtMs: nowMs };
    if (mayRepeat && this.#openSeries.size < openSeriesMax) this.#openSeries.set(key, newSeries);
    this.#enqueue(newSeries);
  }

  #buildEvent(pod: Pod, { reason, note, related }: EventInput, nowMs: number): KubeObject {
    const schedulerName = (related ?? pod).spec?.schedulerName;
    // Names contain the time in nanoseconds, so that a pod's Events are listed in chronological order.
    const nanos = BigInt(Math.floor(nowMs)) * 1_000_000n;
    this.#lastNameNanos = nanos > this.#lastNameNanos ? nanos : this.#lastNameNanos + 1n;
    const { name, namespace = 'default', uid } = pod.metadata;
    const prefix = name.length > prefixLengthMax ? uid : name;
    return {
      apiVersion: 'events.k8s.io/v1',
      kind: 'Event',
      metadata: { namespace, name: `${prefix}.${this.#lastNameNanos.toString(16)}` },
      eventTime: microTimestamp(nowMs),
      reportingController: schedulerName,
      reportingInstance: `${schedulerName}-${this.#dependencies.instance}`,
      regarding: referenceTo(pod),
      related: related && referenceTo(related),
      reason,
      note,
      ...fieldsByReason[reason],
    };
  }

  #flushSeries(): void {
    const nowMs = this.#dependencies.world.clock.nowMs();
    for (const [key, series] of this.#openSeries) {
      const isFinished = nowMs - series.lastObservedAtMs > seriesIdleMs;
      if (isFinished) this.#openSeries.delete(key);
      if (series.count > 2 && (isFinished || nowMs - series.writtenAtMs >= refreshIntervalMs))
        this.#enqueue(series);
    }
  }

  #enqueue(series: EventSeries): void {
    // Without a timer, the writer is not running.
    if (this.#flushTimer === undefined) return;
    if (this.#pendingWrites.size < pendingMax) this.#pendingWrites.add(series);
    else this.#droppedCount += 1;
    if (!this.#isWriting) void this.#writePending();
  }

  async #writePending(): Promise<void> {
    const { log, world } = this.#dependencies;
    const tryWrite = async (series: EventSeries) => {
      this.#pendingWrites.delete(series);
      try {
        await this.#write(series);
        series.writtenAtMs = world.clock.nowMs();
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        log.debug({ reason: series.event.reason, error: error.message }, 'an Event could not be written');
      }
    };
    this.#isWriting = true;
    while (this.#pendingWrites.size > 0)
      await Promise.all([...this.#pendingWrites].slice(0, concurrentWritesMax).map(tryWrite));
    this.#isWriting = false;
    if (this.#droppedCount > 0)
      log.warn({ dropped: this.#droppedCount }, 'the queue of Events is full; some Events were dropped');
    this.#droppedCount = 0;
  }

  async #write({ event, trace, count, lastObservedAtMs }: EventSeries): Promise<void> {
    const events = this.#dependencies.client.for(seriesEventKind);
    if (count === 1) {
      await events.create(event, { trace });
      return;
    }
    const series = { count, lastObservedTime: microTimestamp(lastObservedAtMs) };
    try {
      await events.patch(event.metadata, 'strategic', { series });
    } catch (error) {
      if (!isNotFound(error)) throw error;
      await events.create({ series, ...event });
    }
  }
}

function referenceTo({ metadata: { namespace, name, uid, resourceVersion } }: Pod) {
  return { kind: 'Pod', namespace, name, uid, apiVersion: 'v1', resourceVersion };
}
