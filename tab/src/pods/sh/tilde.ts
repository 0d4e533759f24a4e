import { UnsupportedError } from '../system/errors.js';
import { isAssignment, plainText, quotedText, unquotedText, type Word, type WordPart } from './syntax.js';

/** Expands `~` at the start of a word. With `inValue`, also after `=` and `:` in an assignment. */
export function expandTilde(word: Word, home: string, { inValue = false } = {}): Word {
  const isAssignmentValue = inValue && isAssignment(word);
  return word.flatMap((part, index): WordPart | WordPart[] => {
    const text = plainText(part);
    if (text === undefined || !text.includes('~') || (index > 0 && !isAssignmentValue)) return part;
    const assignmentTildePattern = index === 0 ? /(?<=^\w+=|:)(~[^/:]*)/ : /(?<=:)(~[^/:]*)/;
    const segments = text.split(isAssignmentValue ? assignmentTildePattern : /^(~[^/:]*)/);
    return segments.flatMap((segment, position) => {
      // split() puts the captured tilde prefixes at odd positions.
      if (position % 2 === 0) return segment === '' ? [] : unquotedText(segment);
      const continuesInNextPart =
        index < word.length - 1 && position === segments.length - 2 && segments.at(-1) === '';
      if (segment !== '~') throw new UnsupportedError(`the tilde prefix ${segment}`);
      if (!isAssignmentValue && segments[2]?.startsWith(':'))
        throw new UnsupportedError('the tilde prefix ~:');
      return continuesInNextPart ? unquotedText(segment) : quotedText(home);
    });
  });
}
