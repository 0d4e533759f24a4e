/** A pause this long between two lines suggests that they belong to different reads. */
const pauseBetweenReadsMs = 500;

/**
 * The values that a failover test's client read back from the application, used to detect lost and duplicate
 * writes. One read may span several `kubelab read` log lines.
 */
export class ReadBack {
  /** When the read began. */
  readonly startedAtMs: number;
  readonly values = new Set<string>();
  duplicateCount = 0;
  readonly #acknowledgedValues: ReadonlySet<string>;
  #acknowledgedReadCount = 0;
  #lineCount = 0;
  #lastLineAtMs: number;

  constructor(timeMs: number, acknowledgedValues: ReadonlySet<string>) {
    this.startedAtMs = timeMs;
    this.#lastLineAtMs = timeMs;
    this.#acknowledgedValues = acknowledgedValues;
  }

  add(timeMs: number, values: readonly string[]): void {
    this.#lineCount += 1;
    this.#lastLineAtMs = timeMs;
    for (const value of values) {
      if (this.values.has(value)) this.duplicateCount += 1;
      else if (this.#acknowledgedValues.has(value)) this.#acknowledgedReadCount += 1;
      this.values.add(value);
    }
  }

  /**
   * Whether a line starts another read. Clients do not mark the end of a read, and a paged read may have
   * empty pages and duplicates. A line that is empty or repeats a value therefore starts a read only if at
   * least two of these hold: this read already has all acknowledged values; it had a single line or is
   * followed by a pause; the new line begins with the same value.
   */
  isSupersededBy(timeMs: number, [value]: readonly string[]): boolean {
    if (value !== undefined && !this.values.has(value)) return false;
    const [firstValue] = this.values;
    const isComplete = this.#acknowledgedReadCount === this.#acknowledgedValues.size;
    const isSeparate = this.#lineCount === 1 || timeMs - this.#lastLineAtMs >= pauseBetweenReadsMs;
    return [isComplete, isSeparate, value === firstValue].filter(Boolean).length >= 2;
  }
}
