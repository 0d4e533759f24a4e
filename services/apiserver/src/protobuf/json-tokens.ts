// A minimal JSON tokenizer, with which transcode.ts converts JSON to protobuf without parsing it into
// objects.

export const quote = 0x22;
export const openBrace = 0x7b;
export const openBracket = 0x5b;
const closeBrace = 0x7d;
const closeBracket = 0x5d;
const backslash = 0x5c;
const comma = 0x2c;
const colon = 0x3a;

/** A value or a key in a JSON text. */
export interface Token {
  /** The position of its first byte, which may be a quote or a bracket. */
  readonly start: number;
  /** The position after its last byte. */
  end: number;
  hasEscapes: boolean;
  /** The last item of an array, or the last value of an object. */
  lastChild: Token | undefined;
  /** The preceding token in the same array or object. The token before an object's value is its key. */
  readonly previous: Token | undefined;
}

/**
 * Finds the value that begins at `start`, and all values in it, without decoding any. `json` must be the
 * output of JSON.stringify without indentation: its syntax is not checked.
 */
export function readToken(json: Uint8Array, start: number, previous: Token | undefined): Token {
  const token: Token = { start, end: start, hasEscapes: false, lastChild: undefined, previous };
  const firstByte = json[start];
  const { length } = json;
  let offset = start + 1;
  if (firstByte === quote) {
    for (; offset < length; offset += 1) {
      const code = json[offset];
      if (code === quote) break;
      if (code !== backslash) continue;
      token.hasEscapes = true;
      offset += 1;
    }
    token.end = offset + 1;
  } else if (firstByte === openBrace || firstByte === openBracket) {
    while (offset < length && json[offset] !== closeBrace && json[offset] !== closeBracket) {
      token.lastChild = readToken(
        json,
        json[offset] === comma || json[offset] === colon ? offset + 1 : offset,
        token.lastChild,
      );
      offset = token.lastChild.end;
    }
    token.end = offset + 1;
  } else {
    while (
      offset < length &&
      json[offset] !== comma &&
      json[offset] !== closeBrace &&
      json[offset] !== closeBracket
    )
      offset += 1;
    token.end = offset;
  }
  return token;
}

/** Whether a string token consists of these bytes. */
export function hasText(json: Uint8Array, { start, end }: Token, text: Uint8Array): boolean {
  if (end - start - 2 !== text.length) return false;
  for (let offset = 0; offset < text.length; offset += 1)
    if (json[start + 1 + offset] !== text[offset]) return false;
  return true;
}

/** Longer integers may be inexact. */
const digitsMax = 15;

/** Decodes a token. Most numbers are small integers, which need no call of JSON.parse. */
export function parseToken(json: Buffer, { start, end }: Token): unknown {
  let integer = 0;
  for (let offset = start; offset < end; offset += 1) {
    const digit = (json[offset] ?? 0) - 0x30;
    if (digit < 0 || digit > 9 || end - start > digitsMax)
      return JSON.parse(json.toString('utf8', start, end));
    integer = integer * 10 + digit;
  }
  return integer;
}
