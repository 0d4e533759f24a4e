/** The token that the scanner expects next. In the two `first` states, a closing bracket is valid too. */
type ExpectedToken = 'value' | 'first value' | 'key' | 'first key' | 'colon' | 'comma';

/** The end of a token, or the position and the description of its syntax error. */
type ScanResult = readonly [at: number, context?: string];

/**
 * Returns the error message that Go's encoding/json gives for invalid JSON. The message quotes at most one
 * character of the input.
 */
export function jsonSyntaxErrorMessage(text: string): string {
  const [at, errorContext] = findFirstError(text);
  if (at >= text.length) return 'unexpected end of JSON input';
  const character = text.charAt(at);
  const escapedCharacter =
    character === '"' ? character : JSON.stringify(character).slice(1, -1).replace("'", "\\'");
  return `invalid character '${escapedCharacter}' ${errorContext}`;
}

function findFirstError(text: string): ScanResult {
  const closingBrackets: string[] = [];
  let expectedToken: ExpectedToken = 'value';
  for (let at = 0; at < text.length; at += 1) {
    const [character, closingBracket] = [text.charAt(at), closingBrackets.at(-1)];
    if (' \t\r\n'.includes(character)) continue;
    if (character === closingBracket && (expectedToken === 'comma' || expectedToken.startsWith('first'))) {
      closingBrackets.pop();
      expectedToken = 'comma';
      continue;
    }
    const errorContext = unexpectedTokenContext(character, expectedToken, closingBracket);
    if (errorContext !== undefined) return [at, errorContext];
    const [end, tokenError] = scanToken(text, at);
    if (tokenError !== undefined) return [end, tokenError];
    if ('[{'.includes(character)) closingBrackets.push(character === '[' ? ']' : '}');
    expectedToken = nextExpected(character, expectedToken, closingBracket);
    at = end - 1;
  }
  return [text.length];
}

function unexpectedTokenContext(
  character: string,
  expectedToken: ExpectedToken,
  closingBracket: string | undefined,
): string | undefined {
  if (expectedToken.endsWith('value'))
    return /[-\d"[{tfn]/.test(character) ? undefined : 'looking for beginning of value';
  if (expectedToken.endsWith('key'))
    return character === '"' ? undefined : 'looking for beginning of object key string';
  if (expectedToken === 'colon') return character === ':' ? undefined : 'after object key';
  if (closingBracket === undefined) return 'after top-level value';
  if (character === ',') return undefined;
  return closingBracket === ']' ? 'after array element' : 'after object key:value pair';
}

function nextExpected(
  character: string,
  expectedToken: ExpectedToken,
  closingBracket: string | undefined,
): ExpectedToken {
  if (character === '[') return 'first value';
  if (character === '{') return 'first key';
  if (character === ',') return closingBracket === '}' ? 'key' : 'value';
  if (character === ':') return 'value';
  return expectedToken.endsWith('key') ? 'colon' : 'comma';
}

function scanToken(text: string, at: number): ScanResult {
  const character = text.charAt(at);
  if (character === '"') return scanString(text, at + 1);
  const literal = ['true', 'false', 'null'].find((word) => word.startsWith(character));
  if (literal !== undefined) {
    const mismatchAt = [...literal].findIndex((letter, offset) => text[at + offset] !== letter);
    return mismatchAt < 0
      ? [at + literal.length]
      : [at + mismatchAt, `in literal ${literal} (expecting '${literal[mismatchAt]}')`];
  }
  if ('[{,:'.includes(character)) return [at + 1];
  const [number = '-'] = /^-?(0|[1-9]\d*)(\.(?!\d)|(\.\d+)?([eE][+-]?\d*)?)/.exec(text.slice(at)) ?? [];
  const end = at + number.length;
  if (/\d$/.test(number)) return [end];
  if (number === '-') return [end, 'in numeric literal'];
  return [
    end,
    number.endsWith('.') ? 'after decimal point in numeric literal' : 'in exponent of numeric literal',
  ];
}

function scanString(text: string, from: number): ScanResult {
  for (let at = from; ; at += 1) {
    const character = text.charAt(at);
    if (character === '"') return [at + 1];
    if (character < ' ') return [at, 'in string literal'];
    if (character !== '\\') continue;
    at += 1;
    if (!/["\\/bfnrtu]/.test(text.charAt(at))) return [at, 'in string escape code'];
    const mismatchAt = text[at] === 'u' ? text.slice(at + 1, at + 5).search(/[^\da-f]/i) : -1;
    if (mismatchAt >= 0) return [at + 1 + mismatchAt, 'in \\u hexadecimal character escape'];
  }
}
