import { deflateRawSync } from 'node:zlib';
import { debugMethods } from '@kubelab/component/methods';
import type { IncidentSummary } from '@kubelab/history/incidents';
import { incidentLeadMs, incidentMarginMs, isInPeriod, type LogCopy } from '@kubelab/history/messages';
import type { MessageLog } from '@kubelab/telemetry';
import { isHeartbeat } from '@kubelab/telemetry/contents';
import { noBytes, type QueryOptions, queryComponent } from '@kubelab/wire';
import type { World } from '@kubelab/world';
import { waitForAbort } from '@kubelab/world';
import type { TaggedBlockHeader } from '../changes/tagged-log.js';
import type { RecorderContext, Source } from '../recorder.js';
import type { SegmentLog } from '../storage/segment-log.js';

/** The delay before each round of copying, which also keeps the work out of a short failover. */
const roundDelayMs = 3_000;
/** On a busy machine, an incident is listed several seconds after its first step. */
const roundsPerWake = 4;
/** Of a long pause between two steps of an incident, only the end is copied. */
const lookBackMs = 60_000;
/** Copying stops for an incident at this compressed size, so that a crash loop leaves room for others. */
const incidentBytesMax = 2 ** 20;
/** In a larger cluster, the messages of the remaining nodes are known from the apiservers' logs. */
const sourcesMax = 40;
const hourMs = 3_600_000;

export const blockVersion = 2;

export interface VersionedHead {
  /** Absent in the blocks of earlier releases, whose messages have labels but no fields. */
  readonly version?: number;
}

export interface CopyHead extends TaggedBlockHeader, VersionedHead, LogCopy {
  /** Increases with each block. */
  readonly number: number;
}

export type ListIncidents = (sinceMs: number) => Promise<readonly IncidentSummary[]>;

/**
 * Copies the components' message logs to disk while an incident has new steps. A healthy cluster causes no
 * copying. A copy is kept for at least an hour: copying pauses if it would evict a younger one.
 */
export class LogCopier {
  readonly #context: RecorderContext;
  readonly #log: SegmentLog<CopyHead>;
  readonly #listIncidents: ListIncidents;
  readonly #copiedUntilMs = new WeakMap<Source, number>();
  /** The end of the copies that an earlier process made. */
  readonly #resumedAtMs: number;
  #progressById = new Map<number, { readonly bytes: number; readonly untilMs: number }>();
  #blockNumber = 0;
  #roundsLeft = 0;
  #task: Promise<void> | undefined;

  constructor(context: RecorderContext, log: SegmentLog<CopyHead>, listIncidents: ListIncidents) {
    this.#context = context;
    this.#log = log;
    this.#listIncidents = listIncidents;
    this.#resumedAtMs = Math.max(0, ...log.segments().map(({ toMs }) => toMs));
  }

  /** Call this when an incident may have begun or continued. */
  wake(): void {
    this.#roundsLeft = roundsPerWake;
    this.#task ??= this.#run()
      .catch((error: unknown) =>
        this.#context.telemetry.log.error(
          { error },
          "could not copy the components' messages, so an incident's traffic may be incomplete",
        ),
      )
      .finally(() => {
        this.#task = undefined;
      });
  }

  async close(): Promise<void> {
    await this.#task;
  }

  async #run(): Promise<void> {
    const { world, stopping } = this.#context;
    while (this.#roundsLeft > 0) {
      this.#roundsLeft -= 1;
      await world.timers.sleep(roundDelayMs, stopping).catch(() => waitForAbort(stopping));
      if (stopping.aborted) return;
      await this.#copyRound();
    }
  }

  async #copyRound(): Promise<void> {
    // The current millisecond may still get messages.
    const untilMs = this.#context.telemetry.messages.nowMs() - 1;
    const incidents = await this.#listIncidents(Math.max(0, untilMs - hourMs));
    const progressOf = (id: number) => this.#progressById.get(id) ?? { bytes: 0, untilMs: this.#resumedAtMs };
    this.#progressById = new Map(incidents.map(({ id }) => [id, progressOf(id)]));
    const active = incidents.filter(
      ({ id, lastMs }) =>
        progressOf(id).untilMs < lastMs + incidentMarginMs && progressOf(id).bytes < incidentBytesMax,
    );
    if (active.length === 0) return;
    const sinceMs = Math.min(
      ...active.map(({ startMs, lastMs }) => Math.max(startMs - incidentLeadMs, lastMs - lookBackMs)),
    );
    let bytes = 0;
    for (const source of this.#sources()) {
      if (this.#context.stopping.aborted || !this.#hasRoom(untilMs)) break;
      bytes += await this.#copy(source, { sinceMs, untilMs });
    }
    for (const { id } of active) this.#progressById.set(id, { bytes: progressOf(id).bytes + bytes, untilMs });
    if (active.some(({ lastMs }) => untilMs < lastMs + incidentMarginMs)) this.#roundsLeft ||= 1;
  }

  /** The components with the most traffic come first, because their logs cover the shortest time. */
  #sources(): Source[] {
    const { sources, telemetry } = this.#context;
    const rankOf = ({ name }: Source) =>
      Number(/^(node|kube-proxy|hollow)/.test(name)) - Number(/^(apiserver|etcd)/.test(name));
    return sources
      .list()
      .filter(({ name, client }) => client.connected && name !== telemetry.instance && name !== 'supervisor')
      .sort((a, b) => rankOf(a) - rankOf(b))
      .slice(0, sourcesMax);
  }

  #hasRoom(nowMs: number): boolean {
    const recentBytes = this.#log
      .segments({ sinceMs: nowMs - hourMs })
      .reduce((sum, { bytes }) => sum + bytes, 0);
    return recentBytes < 0.9 * this.#log.status().bytesMax;
  }

  /** Returns the stored size. A component that does not respond is asked for the same period next time. */
  async #copy(
    source: Source,
    wanted: { readonly sinceMs: number; readonly untilMs: number },
  ): Promise<number> {
    const { untilMs } = wanted;
    const sinceMs = Math.max(wanted.sinceMs, (this.#copiedUntilMs.get(source) ?? this.#resumedAtMs) + 1);
    const log = await readLog(this.#context.world, source, { since: sinceMs });
    if (log === undefined || log.sinceMs > untilMs) return 0;
    const lines = log.records
      .filter((record) => isInPeriod(record, { sinceMs, untilMs }) && !isHeartbeat(record))
      .map((record) => JSON.stringify(record));
    const body = deflateRawSync(lines.join('\n'));
    this.#blockNumber = Math.max(this.#blockNumber + 1, untilMs);
    const period = { fromMs: Math.max(sinceMs, log.sinceMs), toMs: untilMs, hasDropped: log.hasDropped };
    const head = {
      tags: [],
      version: blockVersion,
      component: source.name,
      number: this.#blockNumber,
      ...period,
    };
    if (await this.#context.folder.tryWrite(() => this.#log.append(head, body)))
      this.#copiedUntilMs.set(source, untilMs);
    return body.length;
  }
}

/** Returns undefined if the component does not respond. */
export async function readLog(
  world: World,
  source: Source,
  selection: { readonly since: number } | { readonly latest: number },
  options?: QueryOptions,
): Promise<MessageLog | undefined> {
  const request = { head: { follow: false, asLog: true, ...selection }, payload: noBytes };
  const result = await queryComponent(
    world,
    source,
    async (client, callOptions) => {
      for await (const { payload } of client.openStream(debugMethods.messages, request, callOptions)) {
        if (payload.length > 0) return new TextDecoder().decode(payload);
      }
      return undefined;
    },
    options,
  );
  return 'value' in result && result.value !== undefined ? JSON.parse(result.value) : undefined;
}
