/**
 * One kubectl command of a comparison test. `line` contains the arguments, and an argument with spaces is
 * enclosed in single quotes. `input` is sent to stdin.
 */
export interface Step {
  readonly line: string;
  readonly input?: string;
  /**
   * Runs this step with another client in place of the built-in kubectl. `kubectl` is the stock kubectl, and
   * `released` imitates the server-side apply of earlier kubelab releases.
   */
  readonly client?: 'kubectl' | 'released' | undefined;
}

/**
 * The stock kubectl and kubelab's built-in kubectl both run the steps, starting from the same objects.
 * Output, exit codes and objects must then be the same.
 */
export interface Case {
  readonly name: string;
  readonly steps: readonly Step[];
}

/** Creates a case from a command line, in which ` && ` separates the steps. */
export const parseCase = (name: string): Case => ({
  name,
  steps: name.split(' && ').map((line) => ({ line })),
});

/** Splits a line at spaces outside single quotes. Within quotes, `''` stands for one literal quote. */
export function splitArguments(line: string): string[] {
  return (line.match(/'(?:[^']|'')*'|\S+/g) ?? []).map((word) =>
    word.replace(/^'(.*)'$/s, '$1').replaceAll("''", "'"),
  );
}
