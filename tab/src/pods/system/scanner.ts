/**
 * A cursor over source text, used by the shell, awk, sed and regex parsers. All patterns must have the sticky
 * flag `y`.
 */
export class Scanner {
  readonly text: string;
  position = 0;

  constructor(text: string) {
    this.text = text;
  }

  get isAtEnd(): boolean {
    return this.position >= this.text.length;
  }

  /** Returns the match at the current position without consuming it. */
  peek(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.position;
    return pattern.exec(this.text)?.[0];
  }

  take(pattern: RegExp): string | undefined {
    const match = this.peek(pattern);
    this.position += match?.length ?? 0;
    return match;
  }

  lookingAt(pattern: RegExp): boolean {
    return this.peek(pattern) !== undefined;
  }

  /** Consumes the match, and returns whether there was one. */
  accept(pattern: RegExp): boolean {
    return this.take(pattern) !== undefined;
  }

  /** Consumes one character. Returns undefined at the end of the text. */
  next(): string | undefined {
    return this.take(/./suy);
  }
}
