/**
 * Separates a command of one line from its comment. An interactive zsh would treat the comment as arguments.
 */
export function splitComment(text: string): { readonly line: string; readonly comment: string } {
  const sign = [...text.matchAll(/'[^']*'|"(?:\\.|[^"\\])*"|\\.| #/g)].find(([part]) => part === ' #');
  if (sign === undefined || text.includes('\n')) return { line: text, comment: '' };
  return { line: text.slice(0, sign.index).trimEnd(), comment: text.slice(sign.index + 2).trim() };
}
