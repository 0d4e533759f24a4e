/** Writes YAML with kubectl's order of keys, quotes and line breaks. */
import { isObject, jsonPathText } from '@kubelab/api';

/** A long string is wrapped at the first space after this column. */
const columnMax = 80;
const unprintablePattern = /[^\n -~\u00a0-\u2027\u202a-\ud7ff\ue000-\ufefe\uff00-\ufffd]/u;
/** Strings that need quotes, because YAML would parse them as a boolean, null, number or date. */
const nonStringPatterns = [
  /^(|~|<<|[yYnN]|[Yy]es|YES|[Nn]o|NO|[Tt]rue|TRUE|[Ff]alse|FALSE|[Oo]n|ON|[Oo]ff|OFF|[Nn]ull|NULL)$/,
  /^[-+]?(0b[01_]+|0o[0-7_]+|0x[\da-f_]+|(\.\d+|\d[\d_]*(\.[\d_]*)?)(e[-+]?\d+)?|\.inf|\.nan)$/i,
  /^[-+]?\d[\d_]*(:[0-5]?\d)+(\.[\d_]*)?$/,
  /^\d{4}-\d\d?-\d\d?([Tt][\d:.]{5,}(Z|[-+]\d\d:\d\d)| [\d:.]{5,})?$/,
];
const yamlSyntaxPattern = /^(---|\.\.\.|[ #,[\]{}&*!|>'"%@`]|[?-]( |$))|:( |$)| #| $/;
const defaultEscapePattern = new RegExp(`${unprintablePattern.source}|[\\n"\\\\]`, 'gu');
const escapes = new Map(
  [...'\0\x07\b\t\n\v\f\r\x1b"\\\x85\xa0\u2028\u2029'].map((from, index) => [
    from,
    '0abtnvfre"\\N_LP'[index],
  ]),
);

/** Formats a value as YAML, without a trailing line break. */
export function yamlOutput(value: unknown): string {
  return renderValue(value, '', 0);
}

const keysOf = (value: unknown) =>
  isObject(value) ? Object.keys(value).filter((key) => value[key] !== undefined) : [];

/** `column` is where the value's first line starts. `indent` is the prefix of its following lines. */
function renderValue(value: unknown, indent: string, column: number): string {
  const innerIndent = `${indent}  `;
  if (typeof value === 'string') return renderString(value, indent, column);
  if (Array.isArray(value))
    return (
      value.map((item) => `- ${renderValue(item, innerIndent, innerIndent.length)}`).join(`\n${indent}`) ||
      '[]'
    );
  if (!isObject(value)) return jsonPathText(value);
  const renderEntry = (key: string) => {
    const keyText = `${key.includes('\n') ? doubleQuoted(key) : renderString(key, '', Number.NEGATIVE_INFINITY)}:`;
    const item = value[key];
    if (Array.isArray(item) && item.length > 0) return `${keyText}\n${indent}${renderValue(item, indent, 0)}`;
    return `${keyText}${keysOf(item).length > 0 ? `\n${innerIndent}` : ' '}${renderValue(item, innerIndent, indent.length + keyText.length + 1)}`;
  };
  return keysOf(value).sort(compareNaturally).map(renderEntry).join(`\n${indent}`) || '{}';
}

/**
 * Orders keys as kubectl does: digit sequences are compared numerically, and letters sort after all other
 * characters.
 */
function compareNaturally(a: string, b: string): number {
  let index = 0;
  while (index < a.length && a[index] === b[index]) index += 1;
  if (index === a.length || index === b.length) return a.length - b.length;
  const isLetter = (key: string) => Number(/\p{L}/u.test(key.charAt(index)));
  const codeUnitOrder = a < b ? -1 : 1;
  if (isLetter(a) || isLetter(b)) return isLetter(a) - isLetter(b) || codeUnitOrder;
  const [left = '', right = ''] = [a, b].map(
    (key) => `${/\d*$/.exec(key.slice(0, index))}${/^\d*/.exec(key.slice(index))}`,
  );
  return Number(left) - Number(right) || left.length - right.length || codeUnitOrder;
}

function renderString(text: string, indent: string, column: number): string {
  const isMultiline = text.includes('\n');
  if (unprintablePattern.test(text) || (isMultiline && / (\n|$)/.test(text)) || looksLikeNonString(text))
    return foldLines(doubleQuoted(text).split(/(?<! |^") (?!"$)/), indent, column);
  if (isMultiline) {
    const chompingIndicator = /(^|\n)\n$/.test(text) ? '+' : text.endsWith('\n') ? '' : '-';
    return `|${/^[ \n]/.test(text) ? '2' : ''}${chompingIndicator}\n${text.replace(/\n$/, '').replace(/^(?=.)/gm, indent)}`;
  }
  if (!yamlSyntaxPattern.test(text)) return foldLines(text.split(/(?<! ) (?! )/), indent, column);
  return foldLines(`'${text.replaceAll("'", "''")}'`.split(/(?<! |^') (?! |'$)/), indent, column);
}

export function looksLikeNonString(text: string): boolean {
  return nonStringPatterns.some((pattern) => pattern.test(text));
}

/** `escapePattern` matches the characters to escape. */
export function doubleQuoted(text: string, escapePattern: RegExp = defaultEscapePattern): string {
  const hexEscape = (character: string) => {
    const hex = (character.codePointAt(0) ?? 0).toString(16).toUpperCase();
    return hex.length <= 2
      ? `x${hex.padStart(2, '0')}`
      : hex.length <= 4
        ? `u${hex.padStart(4, '0')}`
        : `U${hex.padStart(8, '0')}`;
  };
  return `"${text.replace(escapePattern, (character) => `\\${escapes.get(character) ?? hexEscape(character)}`)}"`;
}

function foldLines(
  [firstWord = '', ...words]: readonly string[],
  indent: string,
  startColumn: number,
): string {
  let [text, column] = [firstWord, startColumn + firstWord.length];
  for (const word of words) {
    const startsNewLine = column > columnMax;
    // Only in double quotes can a word begin with a space.
    const segment = startsNewLine ? indent + word.replace(/^ /, '\\ ') : ` ${word}`;
    text += startsNewLine ? `\n${segment}` : segment;
    column = (startsNewLine ? 0 : column) + segment.length;
  }
  return text;
}
