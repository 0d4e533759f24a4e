const linesMax = 100;
const lineCharactersMax = 4_000;

/** Collects lines for the user. Those beyond the limit are only counted. */
export class BoundedLines {
  readonly #lines: string[] = [];
  #omittedCount = 0;

  add(line: string): void {
    if (this.#lines.length < linesMax) this.#lines.push(line.slice(0, lineCharactersMax));
    else this.#omittedCount += 1;
  }

  all(): string[] {
    return [...this.#lines, ...(this.#omittedCount > 0 ? [`and ${this.#omittedCount} more`] : [])];
  }
}
