import { checkLength } from './errors.js';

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
  #unread = '';
  #isClosed = false;
  #wake: (() => void) | undefined;

  constructor(screen?: Screen) {
    this.screen = screen;
  }

  get hasBufferedInput(): boolean {
    return this.#unread !== '';
  }

  /** Throws ProgramError if the input buffer exceeds its limit. */
  write(text: string): void {
    if (this.#isClosed) return;
    if (text === controlKeys.interrupt) {
      this.#unread = '';
      this.#interruptHandlers.at(-1)?.();
    } else {
      this.#unread = checkLength(this.#unread + text);
      this.#wake?.();
      this.dropReader();
    }
  }

  end(): void {
    this.write('');
    this.#isClosed = true;
  }

  dropReader(): void {
    if (this.#wake !== undefined) this.screen?.setReading(false);
    this.#wake = undefined;
  }

  /** Only the latest handler gets Ctrl+C. Returns a function that removes the handler. */
  onInterrupt(handler: () => void): () => void {
    this.#interruptHandlers.push(handler);
    return () => {
      if (this.#interruptHandlers.includes(handler)) this.#interruptHandlers.splice(this.#interruptHandlers.indexOf(handler), 1);
    };
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<string> {
    while (this.hasBufferedInput || !this.#isClosed) {
      if (this.hasBufferedInput) {
        const line = this.#unread.slice(0, this.#unread.indexOf('\n') + 1 || undefined);
        const [piece = ''] = line.split(controlKeys.endOfInput, 1);
        this.#unread = this.#unread.slice(piece.length || 1);
        if (piece === '') return;
        yield piece;
      } else
        await new Promise<void>((wake) => {
          this.#wake = wake;
          this.screen?.setReading(true);
        });
    }
  }
}
