/** The lines of one read follow each other more closely than this. */
const pauseMs = 500;

/** One read of the stored values, which may span several `kubelab read` lines. */
export class ReadBack {
  /** When the read began. */
  readonly timeMs: number;
  readonly values = new Set<string>();
  duplicates = 0;
  readonly #acknowledged: ReadonlySet<string>;
  #acknowledgedCount = 0;
  #lineCount = 0;
  #lastLineMs: number;

  constructor(timeMs: number, acknowledged: ReadonlySet<string>) {
    this.timeMs = timeMs;
    this.#lastLineMs = timeMs;
    this.#acknowledged = acknowledged;
  }

  add(timeMs: number, values: readonly string[]): void {
    this.#lineCount += 1;
    this.#lastLineMs = timeMs;
    for (const value of values) {
      if (this.values.has(value)) this.duplicates += 1;
      else if (this.#acknowledged.has(value)) this.#acknowledgedCount += 1;
      this.values.add(value);
    }
  }

  /**
   * Whether a line starts another read. Clients do not mark the end of a read, and a paged read may have
   * empty pages and duplicates. A line that is empty or repeats a value therefore starts a read only if two
   * other signs agree.
   */
  isSupersededBy(timeMs: number, [value]: readonly string[]): boolean {
    if (value !== undefined && !this.values.has(value)) return false;
    const [firstValue] = this.values;
    const isComplete = this.#acknowledgedCount === this.#acknowledged.size;
    const isSeparate = this.#lineCount === 1 || timeMs - this.#lastLineMs >= pauseMs;
    return [isComplete, isSeparate, value === firstValue].filter(Boolean).length >= 2;
  }
}
