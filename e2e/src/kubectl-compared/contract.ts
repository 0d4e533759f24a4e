/** One command. `line` has the arguments of kubectl, with single quotes around those that have spaces. */
export interface Step {
  readonly line: string;
  readonly input?: string;
  /**
   * Runs this step with another client in place of the built-in kubectl. `released` is the server-side apply
   * of its earlier releases.
   */
  readonly by?: 'kubectl' | 'released' | undefined;
}

/**
 * Both kubectls run the steps, starting from the same objects. Output, exit codes and objects must then be
 * the same.
 */
export interface Case {
  readonly name: string;
  readonly steps: readonly Step[];
}

/** ` && ` separates steps. */
export const caseOf = (name: string): Case => ({ name, steps: name.split(' && ').map((line) => ({ line })) });

/** Within quotes, `''` is a quote. */
export function wordsOf(line: string): string[] {
  return (line.match(/'(?:[^']|'')*'|\S+/g) ?? []).map((word) =>
    word.replace(/^'(.*)'$/s, '$1').replaceAll("''", "'"),
  );
}
