import { enforceLengthLimit } from './errors.js';

/**
 * A pipe that carries text between simulated programs. write() throws ProgramError if the buffer exceeds its
 * limit.
 */
export class Pipe implements AsyncIterable<string> {
  #buffer = '';
  #isClosed = false;
  readonly #waitingReaders: (() => void)[] = [];

  static of(text: string): Pipe {
    const pipe = new Pipe();
    pipe.write(text);
    pipe.end();
    return pipe;
  }

  readonly write = (text: string): void => {
    if (this.#isClosed) return;
    this.#buffer = enforceLengthLimit(this.#buffer + text);
    for (const wake of this.#waitingReaders.splice(0)) wake();
  };

  end(): void {
    // The empty write wakes the waiting readers.
    this.write('');
    this.#isClosed = true;
  }

  /**
   * Yields at most one line at a time, so that the remaining lines stay available if a reader stops early.
   */
  async *[Symbol.asyncIterator](): AsyncGenerator<string> {
    while (this.#buffer !== '' || !this.#isClosed) {
      const piece = this.#buffer.slice(0, this.#buffer.indexOf('\n') + 1 || undefined);
      this.#buffer = this.#buffer.slice(piece.length);
      if (piece === '') await new Promise<void>((wake) => this.#waitingReaders.push(wake));
      else yield piece;
    }
  }
}

export async function readAllText(input: AsyncIterable<string>): Promise<string> {
  let text = '';
  for await (const piece of input) text = enforceLengthLimit(text + piece);
  return text;
}

/** Yields lines without their line breaks. */
export async function* linesOf(input: AsyncIterable<string>): AsyncGenerator<string> {
  let partialLine = '';
  for await (const piece of input) {
    const lines = enforceLengthLimit(partialLine + piece).split('\n');
    partialLine = lines.pop() ?? '';
    yield* lines;
  }
  if (partialLine !== '') yield partialLine;
}
