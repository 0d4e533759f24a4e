import type { StepRecord } from '@kubelab/telemetry';
import type { Timer } from '@kubelab/world';
import { createSerialQueue } from '@kubelab/world/helpers';
import type { RecorderContext } from '../recorder.js';
import { decodeBlocks, encodeBlock } from '../storage/block.js';
import { addBatch, type DockerRecord, dockerStepsIn } from './docker-events.js';
import { type Span, subtractSpans } from './model/spans.js';
import { longestTimeoutMs, timingErrorMs } from './model/tolerances.js';

const fileName = 'docker-record';

export const emptyDockerRecord: DockerRecord = { containers: [], events: [], coverage: [] };

/** Gets the faults that are new, and the period whose events have arrived or are now known to be lost. */
type OnNews = (faults: readonly StepRecord[], decided: Span | undefined) => Promise<void>;

/** Collects the batches of Docker's record (docker-events.ts), and keeps them across restarts. */
export class DockerRecorder {
  readonly #context: RecorderContext;
  readonly #onNews: OnNews;
  readonly #serialize = createSerialQueue();
  #record: DockerRecord;
  /** The faults that are stored as steps, as JSON. */
  #knownFaults: ReadonlySet<string>;
  #timer: Timer | undefined;

  private constructor(context: RecorderContext, record: DockerRecord, onNews: OnNews) {
    this.#context = context;
    this.#onNews = onNews;
    this.#record = record;
    // The previous process may have exited before it had synced the steps of the latest faults.
    const syncedMs = (record.coverage.at(-1)?.toMs ?? 0) - longestTimeoutMs;
    const storedFaults = this.#faults().filter(({ timeMs, untilMs = timeMs }) => untilMs < syncedMs);
    this.#knownFaults = new Set(storedFaults.map((fault) => JSON.stringify(fault)));
  }

  /** A damaged file counts as a gap in the record. */
  static async open(context: RecorderContext, onNews: OnNews): Promise<DockerRecorder> {
    const { disk } = context.world;
    const path = `${context.folder.path}/${fileName}`;
    const [block] = (await disk.exists(path)) ? decodeBlocks(await disk.readFile(path)) : [];
    return new DockerRecorder(context, block ? JSON.parse(block.body.toString()) : emptyDockerRecord, onNews);
  }

  get coverage(): readonly Span[] {
    return this.#record.coverage;
  }

  /** Rejects with WireError if `output` is invalid. */
  add(output: unknown): Promise<void> {
    return this.#serialize(async () => {
      const previous = this.#record;
      this.#record = addBatch(previous, output);
      const [first, ...others] = subtractSpans(this.coverage, previous.coverage);
      const previousEndMs = previous.coverage.at(-1)?.toMs ?? 0;
      await this.#report(
        first && { fromMs: Math.min(first.fromMs, previousEndMs), toMs: (others.at(-1) ?? first).toMs },
      );
      const body = JSON.stringify(this.#record);
      if (body === JSON.stringify(previous)) return;
      const { world, folder } = this.#context;
      const data = Buffer.concat(encodeBlock({ fromMs: 0, toMs: world.clock.nowMs() }, Buffer.from(body)));
      await folder.tryWrite(() => world.disk.writeFileAtomic(`${folder.path}/${fileName}`, data));
      // A disconnect counts only when no exit has followed it.
      this.stop();
      this.#timer = world.timers.setTimeout(
        () => void this.#serialize(() => this.#report(undefined)),
        timingErrorMs,
      );
    });
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #faults(): StepRecord[] {
    if (this.#record.events.length === 0) return [];
    const { compose, sources, world } = this.#context;
    const components = sources.list().map(({ name }) => name);
    return dockerStepsIn(this.#record, {
      container: compose?.container,
      components,
      nowMs: world.clock.nowMs(),
    });
  }

  #report(decided: Span | undefined): Promise<void> {
    const faults = this.#faults();
    const newFaults = faults.filter((fault) => !this.#knownFaults.has(JSON.stringify(fault)));
    this.#knownFaults = new Set(faults.map((fault) => JSON.stringify(fault)));
    return this.#onNews(newFaults, decided);
  }
}
