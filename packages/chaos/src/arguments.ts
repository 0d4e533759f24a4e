/** The options as the user typed them, by their names in camel case. */
export type FaultOptions = Readonly<Record<string, unknown>>;

/** The arguments of `kubelab chaos inject` for one fault type. */
export interface FaultArguments {
  /** The fault's name on the command line. Default: the kind, with hyphens. */
  readonly word?: string;
  /**
   * The type's options, without those that an earlier type declares. A value is a text, a list with commas or
   * a whole number.
   */
  readonly options?: readonly (readonly [flags: string, help: string, value?: 'list' | 'whole'])[];
  readonly examples?: readonly string[];
  /** Converts the words after the kind, and the options, to fields for the parser. Throws ArgumentError. */
  fields(words: readonly string[], options: FaultOptions): object;
}

export class ArgumentError extends Error {}

/** The command line also accepts `lose-answer` for `loseAnswer`. Returns an unknown word as it is. */
export function canonicalName(names: readonly string[], word: string): string {
  return names.find((name) => hyphenated(name) === word) ?? word;
}

export function hyphenated(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
}

/** Splits at spaces. `active scheduler` is one name. */
export function splitTargets(text: string): string[] {
  return text.replace(/\s+/g, ' ').split(/(?<!\bactive) /);
}

export function commaList(text: string): string[] {
  return text.split(',').flatMap((part) => part.trim() || []);
}
