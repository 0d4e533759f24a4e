import { enforceLengthLimit } from './errors.js';

export const controlKeys = { interrupt: '\x03', endOfInput: '\x04' };

export interface Screen {
  /** Reports whether a program waits for a line. */
  setReading(isReading: boolean): void;
  clear(): void;
}

/**
 * The line-buffered input of a simulated terminal. It does not echo. Ctrl+D ends the input only for the
 * current reader. A new reader replaces the earlier one, so that a killed program takes no more lines.
 */
export class Tty implements AsyncIterable<string> {
  readonly screen: Screen | undefined;
  readonly #interruptHandlers: (() => void)[] = [];
  #buffer = '';
  #isClosed = false;
  #wakeReader: (() => void) | undefined;

  constructor(screen?: Screen) {
    this.screen = screen;
  }

  get hasBufferedInput(): boolean {
    return this.#buffer !== '';
  }

  /** Throws ProgramError if the input buffer exceeds its limit. */
  write(text: string): void {
    if (this.#isClosed) return;
    if (text === controlKeys.interrupt) {
      this.#buffer = '';
      this.#interruptHandlers.at(-1)?.();
    } else {
      this.#buffer = enforceLengthLimit(this.#buffer + text);
      this.#wakeReader?.();
      this.dropReader();
    }
  }

  end(): void {
    // The empty write wakes the waiting reader.
    this.write('');
    this.#isClosed = true;
  }

  dropReader(): void {
    if (this.#wakeReader !== undefined) this.screen?.setReading(false);
    this.#wakeReader = undefined;
  }

  /** Only the latest handler gets Ctrl+C. Returns a function that removes the handler. */
  onInterrupt(handler: () => void): () => void {
    this.#interruptHandlers.push(handler);
    return () => {
      if (this.#interruptHandlers.includes(handler))
        this.#interruptHandlers.splice(this.#interruptHandlers.indexOf(handler), 1);
    };
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<string> {
    while (this.hasBufferedInput || !this.#isClosed) {
      if (this.hasBufferedInput) {
        const line = this.#buffer.slice(0, this.#buffer.indexOf('\n') + 1 || undefined);
        const [piece = ''] = line.split(controlKeys.endOfInput, 1);
        this.#buffer = this.#buffer.slice(piece.length || 1);
        if (piece === '') return;
        yield piece;
      } else
        await new Promise<void>((wake) => {
          this.#wakeReader = wake;
          this.screen?.setReading(true);
        });
    }
  }
}
