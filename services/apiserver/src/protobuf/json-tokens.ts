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

/**
 * A value or a key in the JSON text that was read last, or 0 for none. It is a position in `table`, because
 * an object for each token would double the time of a large list.
 */
export type Token = number;

const [startField, endField, lastChildField, previousField, escapesField, fieldCount] = [0, 1, 2, 3, 4, 5];
const initialTableLength = 1_024 * fieldCount;
let table = new Int32Array(initialTableLength);
let nextToken = fieldCount;

/** The position of its first byte, which may be a quote or a bracket. */
export const startOf = (token: Token): number => table[token + startField] ?? 0;
/** The position after its last byte. */
export const endOf = (token: Token): number => table[token + endField] ?? 0;
/** The last item of an array, or the last value of an object. */
export const lastChildOf = (token: Token): Token => table[token + lastChildField] ?? 0;
/** The preceding token in the same array or object. The token before an object's value is its key. */
export const previousOf = (token: Token): Token => table[token + previousField] ?? 0;
export const hasEscapes = (token: Token): boolean => table[token + escapesField] === 1;

/**
 * Finds all values without decoding any, and calls `use` with the outermost one. `json` must be the output of
 * JSON.stringify without indentation: its syntax is not checked.
 */
export function withTokens(json: Uint8Array, use: (root: Token) => void): void {
  nextToken = fieldCount;
  use(readToken(json, 0, 0));
  if (table.length > initialTableLength) table = new Int32Array(initialTableLength);
}

function readToken(json: Uint8Array, start: number, previous: Token): Token {
  const firstByte = json[start];
  const { length } = json;
  let offset = start + 1;
  let lastChild = 0;
  let escapes = 0;
  if (firstByte === quote) {
    for (; offset < length; offset += 1) {
      const code = json[offset];
      if (code === quote) break;
      if (code !== backslash) continue;
      escapes = 1;
      offset += 1;
    }
    offset += 1;
  } else if (firstByte === openBrace || firstByte === openBracket) {
    while (offset < length) {
      const code = json[offset];
      if (code === closeBrace || code === closeBracket) break;
      lastChild = readToken(json, code === comma || code === colon ? offset + 1 : offset, lastChild);
      offset = endOf(lastChild);
    }
    offset += 1;
  } else {
    for (; offset < length; offset += 1) {
      const code = json[offset];
      if (code === comma || code === closeBrace || code === closeBracket) break;
    }
  }
  const token = nextToken;
  nextToken += fieldCount;
  if (nextToken > table.length) growTable();
  table[token + startField] = start;
  table[token + endField] = offset;
  table[token + lastChildField] = lastChild;
  table[token + previousField] = previous;
  table[token + escapesField] = escapes;
  return token;
}

function growTable(): void {
  const largerTable = new Int32Array(2 * table.length);
  largerTable.set(table);
  table = largerTable;
}

/** Whether this part of `json` equals `bytes`. */
export function hasBytes(json: Uint8Array, start: number, end: number, bytes: Uint8Array): boolean {
  const { length } = bytes;
  if (end - start !== length) return false;
  for (let offset = 0; offset < length; offset += 1) if (json[start + offset] !== bytes[offset]) return false;
  return true;
}

/** Longer integers may be inexact. */
const digitsMax = 15;

/** Decodes a token. Most numbers are small integers, which need no call of JSON.parse. */
export function parseToken(json: Buffer, token: Token): unknown {
  const start = startOf(token);
  const end = endOf(token);
  let integer = 0;
  for (let offset = start; offset < end; offset += 1) {
    const digit = (json[offset] ?? 0) - 0x30;
    if (digit < 0 || digit > 9 || end - start > digitsMax)
      return JSON.parse(json.toString('utf8', start, end));
    integer = integer * 10 + digit;
  }
  return integer;
}
