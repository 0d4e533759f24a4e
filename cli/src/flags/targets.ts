/** Each word is a target, except that `active` joins the next word, as in `active scheduler`. */
export function parseTargets(words: readonly string[]): string[] {
  return [...new Set(words.join(' ').match(/(active )?\S+/g) ?? words)];
}
