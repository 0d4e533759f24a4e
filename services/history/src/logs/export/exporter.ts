import { type Connect, Delivery, readExportSettings } from '@kubelab/otlp';
import { DiskError, waitForAbort } from '@kubelab/world';
import type { RecorderContext } from '../../recorder.js';
import { formatPosition, parsePosition } from '../cursors.js';
import { readLinesAfter } from '../follow.js';
import { Scanner } from '../scanner.js';
import { selectAll } from '../selection.js';
import type { LogOffset, LogStore } from '../store.js';
import { TimeSlicer } from '../time-slicer.js';
import { logRecordsOf } from './records.js';

const batchLimits = { linesMax: 4_096, bytesMax: 2 ** 20 };
/** How long new lines are collected before a batch is sent. */
const batchDelayMs = 1_000;
const readRetryMs = 30_000;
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
  connect?: Connect,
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
  const delivery = new Delivery(context, settings, connect);
  const savedPosition = hasPosition ? new TextDecoder().decode(await world.disk.readFile(positionPath)) : '';
  const offsets = parsePosition(store, savedPosition) ?? store.endOffsets();
  return { done: new Exporter({ ...context, store, delivery, positionPath }, offsets).run() };
}

interface ExporterDependencies extends Context {
  readonly store: LogStore;
  readonly delivery: Delivery<'logs'>;
  /** The file with the position after the last exported line. */
  readonly positionPath: string;
}

class Exporter {
  readonly #dependencies: ExporterDependencies;
  #offsets: readonly LogOffset[];
  #savedAtMs = 0;
  #nextOverrunWarningAtMs = 0;

  constructor(dependencies: ExporterDependencies, offsets: readonly LogOffset[]) {
    this.#dependencies = dependencies;
    this.#offsets = offsets;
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
    const { world, store, telemetry, delivery } = this.#dependencies;
    const endPosition = formatPosition(store.endOffsets());
    const hasLostUnexportedSegment = ({ log }: LogStore['parts'][number], index: number) =>
      (log.segments()[0]?.number ?? 0) > (this.#offsets[index]?.segment ?? 0) + 1;
    if (store.parts.some(hasLostUnexportedSegment)) this.#reportOverrun();
    try {
      const scanner = new Scanner(selectAll, new TimeSlicer(world, new AbortController().signal));
      const { lines, offsets } = await readLinesAfter(store, scanner, this.#offsets, batchLimits);
      if (lines.length > 0 && !(await delivery.deliver(logRecordsOf(lines)))) return false;
      this.#offsets = offsets;
      if (world.clock.monotonicMs() - this.#savedAtMs >= saveEveryMs) await this.#savePosition();
      return lines.length > 0 && formatPosition(offsets) !== endPosition;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      telemetry.log.warn({ error }, 'the logs could not be read for export; retrying');
      await this.#sleep(readRetryMs);
      return true;
    }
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
