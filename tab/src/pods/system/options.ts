import { ProgramError, UnsupportedError } from './errors.js';

/** The parsed arguments of a simulated program, following the conventions of getopt. */
export class Options {
  /** The positional arguments. */
  readonly positionals: string[] = [];
  readonly #values = new Map<string, string[]>();

  /**
   * `spec` is like `q|quiet O=`: `|` separates the spellings of an option, and `=` marks one with a value.
   * Options are read by their first spelling. With `endAtWord`, option parsing stops at the first positional
   * argument.
   */
  constructor(args: readonly string[], spec: string, { endAtWord = false } = {}) {
    const definitions = spec
      .split(' ')
      .filter((text) => text !== '')
      .map((text) => ({ names: text.replace('=', '').split('|'), hasValue: text.endsWith('=') }));
    const remainingArgs = [...args];
    for (let word = remainingArgs.shift(); word !== undefined; word = remainingArgs.shift()) {
      if (word === '--') this.positionals.push(...remainingArgs.splice(0));
      else if (word === '-' || !word.startsWith('-'))
        this.positionals.push(word, ...remainingArgs.splice(endAtWord ? 0 : remainingArgs.length));
      else {
        const [, name = '', attachedValue] =
          /^--([^=]*)(?:=(.*))?$/s.exec(word) ?? /^-(.)(.+)?$/s.exec(word) ?? [];
        const option = definitions.find(({ names }) => names.includes(name));
        if (option === undefined) {
          const supportedOptions = definitions.map(({ names: [first = ''] }) => withDashes(first)).join(' ');
          throw new UnsupportedError(
            `the option ${withDashes(name)} (supported: ${supportedOptions || 'none'})`,
          );
        }
        // Splits combined flags: after `-a` in `-ab`, parsing continues with `-b`.
        if (!option.hasValue && attachedValue !== undefined) remainingArgs.unshift(`-${attachedValue}`);
        const value = option.hasValue ? (attachedValue ?? remainingArgs.shift()) : '';
        if (value === undefined) throw new ProgramError(`${withDashes(name)} requires an argument`, 2);
        const [key = ''] = option.names;
        this.#values.set(key, [...this.all(key), value]);
      }
    }
  }

  all(name: string): string[] {
    return this.#values.get(name) ?? [];
  }

  has(name: string): boolean {
    return this.#values.has(name);
  }

  text(name: string): string | undefined {
    return this.all(name).at(-1);
  }

  number(name: string, fallback: number): number {
    const text = this.text(name);
    return text === undefined ? fallback : parseNumber(text);
  }
}

const withDashes = (name: string) => (name.length === 1 ? `-${name}` : `--${name}`);

export function parseNumber(text = ''): number {
  if (!/^[+-]?(\d{1,15}|\d{0,15}\.\d+)$/.test(text)) throw new ProgramError(`invalid number '${text}'`, 2);
  return Number(text);
}
