import { type Random, Simulation } from '@kubelab/world';

/** Makes seeded random choices for the script generators (*-grammar.ts). */
export class Chooser {
  readonly #random: Random;

  constructor(seed: number) {
    this.#random = new Simulation({ seed }).world('grammar').random;
  }

  /** Both bounds are included. */
  integer(min: number, max: number): number {
    return min + this.#random.int(max - min + 1);
  }

  /** Picks a random choice. If the choice is a function, returns its result. */
  oneOf(...choices: readonly (string | (() => string))[]): string {
    const choice = choices[this.#random.int(choices.length)];
    if (choice === undefined) throw new Error('there is nothing to choose from');
    return typeof choice === 'string' ? choice : choice();
  }

  /** Returns one of the space-separated words. */
  oneWordOf(words: string): string {
    return this.oneOf(...words.split(' '));
  }

  /** Returns the text with a probability of one third, and otherwise ''. */
  maybe(text: string): string {
    return this.oneOf(text, '', '');
  }

  repeat(min: number, max: number, generate: () => string, separator = ''): string {
    return Array.from({ length: this.integer(min, max) }, generate).join(separator);
  }

  /** Inserts, replaces or deletes a token at one or two random positions. */
  mutate(text: string, tokens: string): string {
    let mutant = text;
    for (let remainingEdits = this.integer(1, 2); remainingEdits > 0; remainingEdits--) {
      const position = this.integer(0, mutant.length);
      const insertedToken = this.oneOf('', ' ', ...tokens.split(' '));
      mutant = mutant.slice(0, position) + insertedToken + mutant.slice(position + this.integer(0, 1));
    }
    return mutant;
  }
}
