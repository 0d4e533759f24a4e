import { type Counter, createOtlpClient, type OtlpPost, readExportSettings } from '@kubelab/telemetry';
import { DiskError, waitForAbort } from '@kubelab/world';
import type { RecorderContext } from '../../recorder.js';
import { type FollowResult, formatPosition, parsePosition, readLinesAfter } from '../follow.js';
import { Scanner } from '../scanner.js';
import { selectAll } from '../selection.js';
import type { LogOffset, LogStore } from '../store.js';
import { TimeSlicer } from '../time-slicer.js';
import { type Encoding, encodings } from './encodings.js';
import { resourceLogsOf } from './records.js';

const batchLimits = { linesMax: 4_096, bytesMax: 2 ** 20 };
/** How long new lines are collected before a batch is sent. */
const batchDelayMs = 1_000;
/** OpenTelemetry's default timeout. */
const deadlineMs = 10_000;
const backoffMinMs = 1_000;
const backoffMaxMs = 30_000;
/** The longest Retry-After that is obeyed. */
const retryAfterMaxMs = 300_000;
/**
 * How often the export position is saved. After a crash, the lines since the last save are exported again.
 */
const saveEveryMs = 5_000;
/** The minimum interval between warnings that the store deleted lines before they were exported. */
const overrunWarningEveryMs = 60_000;

type Context = Pick<RecorderContext, 'world' | 'telemetry' | 'folder' | 'otel' | 'stopping'>;

/**
 * Exports the stored lines over OTLP if the OpenTelemetry environment variables enable it. The exporter reads
 * from the store one batch at a time, so a slow or unavailable receiver does not affect log storage.
 */
export async function startExport(
  context: Context,
  store: LogStore,
  connect = createOtlpClient,
): Promise<{ readonly done: Promise<void> } | undefined> {
  const { world, telemetry, folder, otel } = context;
  const { log } = telemetry;
  const positionPath = `${folder.path}/logs-exported`;
  const settings = readExportSettings('logs', otel, log);
  const hasPosition = await world.disk.exists(positionPath);
  if (settings === undefined) {
    // Forget the position, so that enabling the export later does not send old lines.
    if (hasPosition) await folder.tryWrite(() => world.disk.remove(positionPath));
    return undefined;
  }
  const { url, headers, protocol } = settings;
  const encoding = encodings[protocol];
  const post = connect({ url, headers, contentType: encoding.contentType, deadlineMs, log });
  const savedPosition = hasPosition ? new TextDecoder().decode(await world.disk.readFile(positionPath)) : '';
  const offsets = parsePosition(store, savedPosition) ?? store.endOffsets();
  return { done: new Exporter({ ...context, store, post, encoding, positionPath }, offsets).run() };
}

interface ExporterDependencies extends Context {
  readonly store: LogStore;
  readonly post: OtlpPost;
  readonly encoding: Encoding;
  /** The file with the position after the last exported line. */
  readonly positionPath: string;
}

class Exporter {
  readonly #dependencies: ExporterDependencies;
  readonly #exportedCounter: Counter;
  #offsets: readonly LogOffset[];
  #savedAtMs = 0;
  #isFailing = false;
  #nextOverrunWarningAtMs = 0;

  constructor(dependencies: ExporterDependencies, offsets: readonly LogOffset[]) {
    this.#dependencies = dependencies;
    this.#offsets = offsets;
    // The name that OpenTelemetry's SDKs use for their own metric.
    const help = 'Number of exported log lines. Those with an error_type were not accepted by the receiver.';
    this.#exportedCounter = dependencies.telemetry.metrics.counter(
      'otel_sdk_exporter_log_exported_total',
      help,
      ['error_type'],
    );
    this.#exportedCounter.add({ error_type: '' }, 0);
  }

  async run(): Promise<void> {
    const { store, stopping } = this.#dependencies;
    let wake = () => {};
    store.onAppend(() => wake());
    stopping.addEventListener('abort', () => wake());
    await this.#savePosition();
    while (!stopping.aborted) {
      const nextAppend = new Promise<void>((resolve) => {
        wake = resolve;
      });
      if (await this.#exportBatch()) continue;
      await nextAppend;
      await this.#sleep(batchDelayMs);
    }
    await this.#savePosition();
  }

  /** Returns true if more lines remain to be exported. */
  async #exportBatch(): Promise<boolean> {
    const { world, store, telemetry } = this.#dependencies;
    const endPosition = formatPosition(store.endOffsets());
    const hasLostUnexportedSegment = ({ log }: LogStore['parts'][number], index: number) =>
      (log.segments()[0]?.number ?? 0) > (this.#offsets[index]?.segment ?? 0) + 1;
    if (store.parts.some(hasLostUnexportedSegment)) this.#reportOverrun();
    try {
      const scanner = new Scanner(selectAll, new TimeSlicer(world, new AbortController().signal));
      const { lines, offsets } = await readLinesAfter(store, scanner, this.#offsets, batchLimits);
      if (lines.length > 0 && !(await this.#deliver(lines))) return false;
      this.#offsets = offsets;
      if (world.clock.monotonicMs() - this.#savedAtMs >= saveEveryMs) await this.#savePosition();
      return lines.length > 0 && formatPosition(offsets) !== endPosition;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      telemetry.log.warn({ error }, 'the logs could not be read for export; retrying');
      await this.#sleep(backoffMaxMs);
      return true;
    }
  }

  /** Repeats the request until the receiver accepts or rejects it. Returns false if history-0 stops first. */
  async #deliver(lines: FollowResult['lines']): Promise<boolean> {
    const { world, post, encoding, stopping } = this.#dependencies;
    const request = encoding.encodeRequest(resourceLogsOf(lines));
    for (let backoffMs = backoffMinMs; !stopping.aborted; backoffMs = Math.min(2 * backoffMs, backoffMaxMs)) {
      const response = await post(request, stopping);
      if ('body' in response || !response.isRetryable) {
        const rejectedCount =
          'body' in response
            ? Math.min(lines.length, encoding.readRejectedCount(response.body))
            : lines.length;
        this.#exportedCounter.add({ error_type: '' }, lines.length - rejectedCount);
        if (rejectedCount === 0) this.#isFailing = false;
        else {
          this.#exportedCounter.add({ error_type: 'rejected' }, rejectedCount);
          this.#warnOnce(response.problem, 'the OTLP receiver rejects log lines; they are not sent again');
        }
        return true;
      }
      if (!stopping.aborted)
        this.#warnOnce(response.problem, 'the OTLP receiver is not accepting logs; retrying');
      const jitteredMs = backoffMs * (0.5 + world.random.next() / 2);
      await this.#sleep(Math.min(retryAfterMaxMs, response.retryAfterMs ?? jitteredMs));
    }
    return false;
  }

  #reportOverrun(): void {
    const nowMs = this.#dependencies.world.clock.monotonicMs();
    if (nowMs < this.#nextOverrunWarningAtMs) return;
    this.#nextOverrunWarningAtMs = nowMs + overrunWarningEveryMs;
    this.#dependencies.telemetry.log.warn(
      {},
      'log lines were removed from the history before they could be exported',
    );
  }

  /** Only the first of several failures is logged, because the warning is itself a line to export. */
  #warnOnce(error: unknown, message: string): void {
    if (!this.#isFailing) this.#dependencies.telemetry.log.warn({ error }, message);
    this.#isFailing = true;
  }

  async #savePosition(): Promise<void> {
    const { world, folder, positionPath } = this.#dependencies;
    this.#savedAtMs = world.clock.monotonicMs();
    await folder.tryWrite(() => world.disk.writeFileAtomic(positionPath, formatPosition(this.#offsets)));
  }

  #sleep(delayMs: number): Promise<void> {
    const { world, stopping } = this.#dependencies;
    return world.timers.sleep(delayMs, stopping).catch(() => waitForAbort(stopping));
  }
}
