import type { Problem } from './syntax.js';
import { Uint, type Value } from './values.js';

export interface Token {
  readonly type: 'ident' | 'quoted' | 'literal' | 'symbol' | 'end';
  /** The source text of the token. */
  readonly text: string;
  /** The token's offset in the source. */
  readonly at: number;
  readonly value?: Value;
}

/** Thrown for the first problem in an expression's syntax. */
export class SyntaxProblem extends Error implements Problem {
  override readonly name = 'SyntaxProblem';
  readonly at: number;
  constructor(at: number, message: string) {
    super(message);
    this.at = at;
  }
}

const whitespacePattern = /(?:[\s\f]+|\/\/[^\n]*)+/y;
const identifierPattern = /[A-Za-z_]\w*/y;
const quotedNamePattern = /`([\w.\-/ ]+)`/y;
const numberPattern =
  /0[xX][0-9a-fA-F]+[uU]?|(?:\d+\.\d+(?:[eE][+-]?\d+)?|\.\d+(?:[eE][+-]?\d+)?|\d+[eE][+-]?\d+)|\d+[uU]?/y;
const stringPattern = new RegExp(
  [
    /([rRbB]{0,2})"""([\s\S]*?(?<!\\)(?:\\\\)*)"""/,
    /([rRbB]{0,2})'''([\s\S]*?(?<!\\)(?:\\\\)*)'''/,
    /([rR][bB]?|[bB][rR])"([^"\n\r]*)"/,
    /([rR][bB]?|[bB][rR])'([^'\n\r]*)'/,
    /([bB]?)"((?:[^"\\\n\r]|\\.)*)"/,
    /([bB]?)'((?:[^'\\\n\r]|\\.)*)'/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'y',
);
const symbolPattern = /==|!=|<=|>=|&&|\|\||[[\]{}().,?:+\-*/%<>!]/y;
const intMax = 2n ** 63n;

/** Splits a CEL expression into tokens. The last token has the type `end`. */
export function tokenize(source: string): Token[] {
  const tokens: Token[] = [];
  let at = 0;
  const consume = (pattern: RegExp) => {
    pattern.lastIndex = at;
    const tokenMatch = pattern.exec(source);
    if (tokenMatch !== null) at = pattern.lastIndex;
    return tokenMatch;
  };
  for (;;) {
    consume(whitespacePattern);
    const start = at;
    if (at >= source.length) return [...tokens, { type: 'end', text: '<EOF>', at }];
    const stringMatch = consume(stringPattern);
    const numberMatch = stringMatch === null ? consume(numberPattern) : null;
    if (stringMatch !== null) {
      const parts = stringMatch.slice(1).filter((part) => part !== undefined);
      const value = decodeStringLiteral(parts[0] ?? '', parts[1] ?? '', start);
      tokens.push({ type: 'literal', text: stringMatch[0], at: start, value });
    } else if (numberMatch !== null)
      tokens.push({
        type: 'literal',
        text: numberMatch[0],
        at: start,
        value: decodeNumberLiteral(numberMatch[0], start),
      });
    else tokens.push(readWordOrSymbol(consume, start, source));
  }
}

const keywordLiterals: Readonly<Record<string, Value>> = { true: true, false: false, null: null };

function readWordOrSymbol(
  consume: (pattern: RegExp) => RegExpExecArray | null,
  at: number,
  source: string,
): Token {
  const word = consume(identifierPattern);
  if (word !== null) {
    const [name] = word;
    const value = Object.hasOwn(keywordLiterals, name) ? keywordLiterals[name] : undefined;
    if (value !== undefined) return { type: 'literal', text: name, at, value };
    return { type: name === 'in' ? 'symbol' : 'ident', text: name, at };
  }
  const quotedName = consume(quotedNamePattern);
  if (quotedName !== null) return { type: 'quoted', text: quotedName[1] ?? '', at };
  const tokenMatch = consume(symbolPattern);
  if (tokenMatch !== null) return { type: 'symbol', text: tokenMatch[0], at };
  const character = String.fromCodePoint(source.codePointAt(at) ?? 0);
  throw new SyntaxProblem(at, `Syntax error: token recognition error at: '${character}'`);
}

function decodeNumberLiteral(literalText: string, at: number): Value {
  if (/^0[xX]/.test(literalText) || !/[.eE]/.test(literalText)) {
    const isUint = /[uU]$/.test(literalText);
    const value = BigInt(isUint ? literalText.slice(0, -1) : literalText);
    if (isUint) {
      if (value >= 2n * intMax) throw new SyntaxProblem(at, 'Syntax error: invalid uint literal');
      return new Uint(value);
    }
    // 2^63 passes here because -2^63 is a valid int. The parser rejects it if no minus sign precedes it.
    if (value > intMax) throw new SyntaxProblem(at, 'Syntax error: invalid int literal');
    return value;
  }
  return Number(literalText);
}

const simpleEscapes: Readonly<Record<string, string>> = {
  a: '\u0007',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  '\\': '\\',
  "'": "'",
  '"': '"',
  '`': '`',
  '?': '?',
};

/**
 * Decodes escape sequences. In a bytes literal, `\xff` and `\377` are bytes. In strings they are code points.
 */
function decodeStringLiteral(prefix: string, body: string, at: number): Value {
  const isBytes = /b/i.test(prefix);
  if (/r/i.test(prefix)) return isBytes ? new Uint8Array(Buffer.from(body)) : body;
  const pieces: (string | number)[] = [];
  const piecePattern =
    /\\(?:x([0-9a-fA-F]{2})|X([0-9a-fA-F]{2})|u([0-9a-fA-F]{4})|U([0-9a-fA-F]{8})|([0-3][0-7]{2})|(.))|[^\\]+/gs;
  for (const [matchedText, x, upperX, u, upperU, octal, escapeLetter] of body.matchAll(piecePattern)) {
    const hexDigits = x ?? upperX ?? u ?? upperU;
    const codePoint =
      hexDigits === undefined
        ? octal === undefined
          ? undefined
          : Number.parseInt(octal, 8)
        : Number.parseInt(hexDigits, 16);
    if (codePoint !== undefined) {
      const isByte = (u ?? upperU) === undefined;
      if (!isByte && (isBytes || codePoint > 0x10ffff || (codePoint >= 0xd800 && codePoint <= 0xdfff)))
        throw new SyntaxProblem(at, 'Syntax error: invalid unicode code point');
      pieces.push(isBytes ? codePoint : String.fromCodePoint(codePoint));
    } else if (escapeLetter !== undefined) {
      const character = simpleEscapes[escapeLetter];
      if (character === undefined) throw new SyntaxProblem(at, 'Syntax error: unable to unescape string');
      pieces.push(character);
    } else pieces.push(matchedText);
  }
  if (!isBytes) return pieces.join('');
  return new Uint8Array(
    Buffer.concat(
      pieces.map((piece) => (typeof piece === 'number' ? Buffer.from([piece]) : Buffer.from(piece))),
    ),
  );
}
