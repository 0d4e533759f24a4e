const linesMax = 100;
const lineCharactersMax = 4_000;

/**
 * Collects the warnings or notes of a backup. After `linesMax` lines, further lines are summarized as "and N
 * more".
 */
export class BoundedLines {
  readonly #lines: string[] = [];
  #omittedCount = 0;

  add(line: string): void {
    if (this.#lines.length < linesMax) this.#lines.push(line.slice(0, lineCharactersMax));
    else this.#omittedCount += 1;
  }

  toArray(): string[] {
    return [...this.#lines, ...(this.#omittedCount > 0 ? [`and ${this.#omittedCount} more`] : [])];
  }
}
