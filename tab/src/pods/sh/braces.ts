// Brace expansion: `a{1..3}` and `a{1,2,3}` each stand for three words. A `Word` is a list of parts, such as
// text and variables.
import { ProgramError, UnsupportedError } from '../system/errors.js';
import { joinTexts, plainText, unquotedText, type Word, type WordPart } from './syntax.js';

const argumentsMax = 10_000;
const wordPartsMax = 1_000;

export function checkArgumentCount(count: number): void {
  if (count > argumentsMax) throw new ProgramError(`a command may have at most ${argumentsMax} arguments`, 2);
}

export function expandBraces(word: Word): Word[] {
  // Quoted text and expansions are masked with `_`, because braces inside them are not expanded.
  const maskedText = word.map((part) => plainText(part) ?? '_').join('');
  if (!/^[^{]*\{/.test(maskedText) || !/,|\.\./.test(maskedText) || !maskedText.includes('}')) return [word];
  // Each brace and comma becomes a part of its own.
  const parts = word.flatMap(
    (part) =>
      plainText(part)
        ?.match(/[{},]|[^{},]+/g)
        ?.map(unquotedText) ?? part,
  );
  if (parts.length > wordPartsMax) throw new UnsupportedError('brace expansion in such a long word');
  const pendingWords: Word[] = [parts];
  const expandedWords: Word[] = [];
  for (let nextWord = pendingWords.pop(); nextWord !== undefined; nextWord = pendingWords.pop()) {
    const variants = expandFirstGroup(nextWord);
    if (variants === undefined) expandedWords.push(joinExpandedWord(nextWord));
    else pendingWords.push(...variants.reverse());
    checkArgumentCount(expandedWords.length + pendingWords.length);
  }
  return expandedWords;
}

/** Returns undefined if no pair of braces holds a list or a sequence. */
function expandFirstGroup(parts: Word): Word[] | undefined {
  let depth = 0;
  for (const [start, part] of parts.entries()) {
    if (plainText(part) === '}') depth -= 1;
    if (depth < 0) throw unbalancedError();
    if (plainText(part) !== '{') continue;
    depth += 1;
    const { items, end } = readGroup(parts, start);
    const choices = items.length > 1 ? items : expandSequence(items.flat());
    if (choices !== undefined) {
      return choices.map((choice) => [...parts.slice(0, start), ...choice, ...parts.slice(end + 1)]);
    }
  }
  return undefined;
}

/** Returns the comma-separated items after an opening brace, and the index of its closing brace. */
function readGroup(parts: Word, start: number): { readonly items: Word[]; readonly end: number } {
  const items: Word[] = [];
  let itemStart = start + 1;
  let depth = 0;
  for (let index = itemStart; index < parts.length; index++) {
    const text = plainText(parts[index]);
    if (depth === 0 && (text === ',' || text === '}')) {
      items.push(parts.slice(itemStart, index));
      itemStart = index + 1;
      if (text === '}') return { items, end: index };
    } else if (text === '{' || text === '}') {
      depth += text === '{' ? 1 : -1;
    }
  }
  throw unbalancedError();
}

const unbalancedError = () => new UnsupportedError('brace expansion with unbalanced braces');

function expandSequence(parts: Word): Word[] | undefined {
  const text = parts.map((part) => plainText(part) ?? '$').join('');
  const [, first, last] = /^(-?\d{1,9})\.\.(-?\d{1,9})$/.exec(text) ?? [];
  if (first === undefined || last === undefined) {
    const isUnsupportedSequence = /^([-+]?\d+|[A-Za-z])\.\.([-+]?\d+|[A-Za-z])(\.\.[-+]?\d+)?$/.test(text);
    if (isUnsupportedSequence) throw new UnsupportedError(`the sequence {${text}}`);
    if (text.includes('..') && text.includes('{')) throw new UnsupportedError('braces inside a sequence');
    return undefined;
  }
  const distance = Number(last) - Number(first);
  checkArgumentCount(Math.abs(distance));
  const isPadded = [first, last].some((bound) => /^-?0\d/.test(bound));
  const width = isPadded ? Math.max(first.length, last.length) : 0;
  return Array.from({ length: Math.abs(distance) + 1 }, (_, index): WordPart[] => {
    const value = Number(first) + index * Math.sign(distance);
    const sign = value < 0 ? '-' : '';
    return [unquotedText(sign + String(Math.abs(value)).padStart(width - sign.length, '0'))];
  });
}

/**
 * Joins the parts of an expanded word. Rejects words such as `$a{1,2}`: bash reads that as `$a1 $a2`, but
 * this shell has already parsed the variable name.
 */
function joinExpandedWord(parts: Word): Word {
  const word = joinTexts(parts);
  for (const [index, part] of word.entries()) {
    const isBareVariable = part.kind === 'variable' && !part.hasBraces && !part.isQuoted;
    const extendsName = isBareVariable && /^\w/.test(plainText(word[index + 1]) ?? '');
    if (extendsName || plainText(part)?.includes('$')) {
      throw new UnsupportedError('brace expansion directly after $ or $NAME');
    }
  }
  return word;
}
