/** Detects common mistakes in YAML that was copied from a web page, a chat or a Helm chart. */
import { UserFileError } from '@kubelab/world/user-file';

interface Mistake {
  readonly pattern: RegExp;
  readonly reason: string;
}

const specialSpace = /[\u00a0\u2000-\u200b\u202f\u3000]/;
const spaceAdvice = 'a no-break space or another special space; replace it with plain spaces';

/**
 * This mistake must be detected before parsing, because the YAML is still valid: the special space becomes
 * part of the key, and the key moves to an outer level.
 */
const specialSpaceIndentation: Mistake = {
  pattern: new RegExp(String.raw`^[ -]*${specialSpace.source}[\s\u200b]*(-\s|[\w./-]+:(\s|$))`),
  reason: `the line is indented with ${spaceAdvice}`,
};

const mistakes: readonly Mistake[] = [
  specialSpaceIndentation,
  {
    pattern: new RegExp(String.raw`^[ -]*(\w[\w./-]*:)?${specialSpace.source}`),
    reason: `the line has ${spaceAdvice}`,
  },
  { pattern: /^ *(```|~~~)/, reason: 'the line is a Markdown fence; remove it and its counterpart' },
  {
    pattern: /^[ -]*(\w[\w./-]*: +)?\{[{%]/,
    reason: "the line has a template's placeholder; render the file first, as with 'helm template'",
  },
  { pattern: /^<{7} /, reason: 'the line is the marker of a merge conflict; resolve the conflict' },
];

/**
 * Runs a parser, and replaces its UserFileError if the text has one of these mistakes. The parser gets the
 * text without the byte order marks that remain when files are joined.
 */
export function parseWithPasteHints<T>(input: string, parse: (text: string) => T): T {
  const text = input.replace(/^\ufeff/gm, '');
  const indentationError = specialSpace.test(text)
    ? findFirstMistake(text, [specialSpaceIndentation])
    : undefined;
  if (indentationError !== undefined) throw indentationError;
  try {
    return parse(text);
  } catch (error) {
    throw (error instanceof UserFileError ? findFirstMistake(text, mistakes) : undefined) ?? error;
  }
}

/** Returns an error for the first line that has a mistake. Skips block scalars, which may hold any text. */
function findFirstMistake(text: string, candidates: readonly Mistake[]): UserFileError | undefined {
  let blockIndent = Number.POSITIVE_INFINITY;
  for (const [at, line] of text.split(/\r\n?|\n/).entries()) {
    const indent = line.search(/[^ ]/);
    if (indent < 0 || indent > blockIndent) continue;
    const mistake = candidates.find(({ pattern }) => pattern.test(line));
    if (mistake !== undefined) return new UserFileError({ line: at + 1 }, mistake.reason);
    blockIndent = / [|>][\d+-]{0,2} *(#|$)/.test(line) ? indent : Number.POSITIVE_INFINITY;
  }
  return undefined;
}
