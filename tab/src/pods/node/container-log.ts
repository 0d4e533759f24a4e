import type { SimulatedLog, SimulatedLogLine } from '@kubelab/kubelet/machine';
import type { Clock } from '@kubelab/world';

/** Beyond these limits, the oldest lines are dropped and long lines are cut off. */
const linesMax = 1_000;
const lineLengthMax = 2_048;

type Stream = SimulatedLogLine['stream'];

/** The in-memory log of a simulated container, which `kubectl logs` reads. */
export class ContainerLog implements SimulatedLog {
  /** The number of old lines that were discarded. */
  dropped = 0;
  readonly lines: SimulatedLogLine[] = [];
  readonly #clock: Clock;
  readonly #partialLines: Record<Stream, string> = { stdout: '', stderr: '' };

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  write(stream: Stream, chunk: string): void {
    // The regular expression removes half of a surrogate pair that truncation may leave behind.
    const lineTexts = (this.#partialLines[stream] + chunk)
      .split('\n')
      .map((text) =>
        text.length <= lineLengthMax ? text : `${text.slice(0, lineLengthMax).replace(/\p{Cs}$/u, '')} [cut]`,
      );
    this.#partialLines[stream] = lineTexts.pop() ?? '';
    for (const text of lineTexts) this.lines.push({ timeMs: this.#clock.nowMs(), stream, text });
    this.dropped += this.lines.splice(0, this.lines.length - linesMax).length;
  }

  /** The output after the last line break, such as a prompt. */
  get partialLine(): string {
    return this.#partialLines.stdout;
  }

  /** Flushes the last lines, which have no line break yet. */
  close(): void {
    for (const stream of ['stdout', 'stderr'] as const)
      if (this.#partialLines[stream] !== '') this.write(stream, '\n');
  }
}
