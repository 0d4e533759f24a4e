import { UnsupportedError } from '../system/errors.js';
import { isAssignment, type Part, plainText, quotedText, unquotedText, type Word } from './syntax.js';

/** Expands `~` at the start of a word. With `inValue`, also after `=` and `:` in an assignment. */
export function expandTilde(word: Word, home: string, { inValue = false } = {}): Word {
  const isValue = inValue && isAssignment(word);
  return word.flatMap((part, index): Part | Part[] => {
    const text = plainText(part);
    if (text === undefined || !text.includes('~') || (index > 0 && !isValue)) return part;
    const valueTilde = index === 0 ? /(?<=^\w+=|:)(~[^/:]*)/ : /(?<=:)(~[^/:]*)/;
    const segments = text.split(isValue ? valueTilde : /^(~[^/:]*)/);
    return segments.flatMap((segment, position) => {
      // split() puts the captured tilde prefixes at odd positions.
      if (position % 2 === 0) return segment === '' ? [] : unquotedText(segment);
      const continuesInNextPart =
        index < word.length - 1 && position === segments.length - 2 && segments.at(-1) === '';
      if (segment !== '~') throw new UnsupportedError(`the tilde prefix ${segment}`);
      if (!isValue && segments[2]?.startsWith(':')) throw new UnsupportedError('the tilde prefix ~:');
      return continuesInNextPart ? unquotedText(segment) : quotedText(home);
    });
  });
}
