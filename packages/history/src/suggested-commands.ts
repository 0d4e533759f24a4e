/** The commands with which a user starts the two programs. */
export interface Invocations {
  readonly kubelab: string;
  readonly kubectl: string;
}

/** A command begins after a quote, after `run: `, or after the semicolon that ends another command. */
const commandPattern = /(?<=['`]|\brun: (?:.*; )?)(?:(?:\.\/)?kubelab (kubectl )?|(kubectl ))(?=[a-z])/g;

/** Rewrites the commands that a sentence suggests: `run: kubelab status` becomes `run: ./kubelab status`. */
export function rewriteCommands(advice: string, { kubelab, kubectl }: Invocations): string {
  return advice.replaceAll(commandPattern, (_match, subcommand = '', program?: string) =>
    program === undefined ? `${kubelab} ${subcommand}` : `${kubectl} `,
  );
}
