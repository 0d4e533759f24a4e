/**
 * Parses the arguments that name components in commands such as `kubelab kill`. Each word is one target,
 * except that `active` forms a target together with the next word, as in `active scheduler`.
 */
export function parseTargets(words: readonly string[]): string[] {
  return [...new Set(words.join(' ').match(/(active )?\S+/g) ?? words)];
}
