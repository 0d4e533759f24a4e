// Types and helpers for the pages of guides (course chapters and labs): their illustrations, and the shell
// commands that they contain.

/** The picture beside one page of a chapter or a lab. Only the dashboard uses it. */
export interface Illustration {
  /** The parts of the cluster diagram to show. Default: all. */
  readonly show?: readonly string[];
  readonly highlight?: readonly string[];
  /** The path of a view, such as `/raft`. The default is the cluster diagram. */
  readonly view?: string;
}

/** The exit code and output of a shell command. `code` is undefined while the command is running. */
export interface CommandResult {
  readonly code?: number | undefined;
  readonly output: string;
}

/**
 * Splits the trailing `# comment` from a single-line shell command. An interactive zsh would treat the
 * comment as arguments.
 */
export function splitComment(text: string): { readonly line: string; readonly comment: string } {
  // Quoted strings and escapes are matched too, so that a `#` inside them does not start a comment.
  const commentStart = [...text.matchAll(/'[^']*'|"(?:\\.|[^"\\])*"|\\.| #/g)].find(
    ([part]) => part === ' #',
  );
  if (commentStart === undefined || text.includes('\n')) return { line: text, comment: '' };
  return {
    line: text.slice(0, commentStart.index).trimEnd(),
    comment: text.slice(commentStart.index + 2).trim(),
  };
}

/**
 * Checks the result of a command in a guide against the command's shell comment. The command must fail if the
 * comment begins with `fails`, and otherwise succeed. It must print each text that the comment has in double
 * quotes.
 */
export function hasExpectedResult(comment: string, { code, output }: CommandResult): boolean {
  const expectedTexts = [...comment.matchAll(/"(.*?)"/g)].map(([, expectedText = '']) => expectedText);
  const hasExpectedExit = code !== undefined && (code !== 0) === comment.startsWith('fails');
  return hasExpectedExit && expectedTexts.every((expectedText) => output.includes(expectedText));
}
