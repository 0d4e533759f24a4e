/**
 * Decodes escape sequences (URL, JSON, HTML) and encoded blocks (base64, hex), so that redaction can find a
 * secret in whatever form a program prints it.
 */

/** In each pattern, the name of the group that matches says how to decode it. */
const escapePatterns = [
  // URLs
  /%u(?<high>d[89ab][\da-f]{2})%u(?<low>d[c-f][\da-f]{2})|%u?(?<hex>(?<=u)[\da-f]{4}|[\da-f]{2})/gi,
  // JSON and string literals
  new RegExp(
    [
      String.raw`\\u(?<high>[dD][89abAB]\p{AHex}{2})\\u(?<low>[dD][c-fC-F]\p{AHex}{2})`,
      String.raw`\\[xuU](?<hex>\{\p{AHex}{1,6}\}|(?<=x)\p{AHex}{2}|(?<=u)\p{AHex}{4}|(?<=U)\p{AHex}{8})`,
      String.raw`\\(?:(?<octal>[0-7]{1,3})|(?<name>[abefnrtv])|(?<literal>\W))`,
    ].join('|'),
    'gu',
  ),
  // HTML and XML
  /&(?:#x(?<hex>[\da-f]{1,6})|#(?<decimal>\d{1,7})|(?<name>[a-z][a-z\d]{1,15}));/gi,
];
const namedCharacters = new Map([
  ...Object.entries({ a: '\x07', b: '\b', e: '\x1b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v' }),
  ...Object.entries({ amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" }),
]);
const nestingDepthMax = 2;

/** Stands for a character that a program could not print, or whose name is not known here. */
export const unknownCharacter = '\ufffd';

export interface Escape {
  /** A character below 256 may also stand for one byte of UTF-8. */
  readonly character: string;
  readonly end: number;
}

/** Returns every escape by its position. They may overlap, and each of them may be literal text instead. */
export function findEscapes(text: string): Map<number, Escape> {
  const escapes = new Map<number, Escape>();
  for (const escapePattern of escapePatterns) {
    for (let match = escapePattern.exec(text); match !== null; match = escapePattern.exec(text)) {
      escapes.set(match.index, { character: decodeEscape(match), end: escapePattern.lastIndex });
      escapePattern.lastIndex = match.index + 1;
    }
  }
  return escapes;
}

function decodeEscape({ groups = {} }: RegExpMatchArray): string {
  const { high, low = '', hex, octal, decimal, name, literal } = groups;
  if (literal !== undefined) return literal;
  if (name !== undefined) return namedCharacters.get(name) ?? unknownCharacter;
  if (high !== undefined) return String.fromCharCode(Number(`0x${high}`), Number(`0x${low}`));
  const code = Number(decimal ?? (hex === undefined ? `0o${octal}` : `0x${hex.replace(/[{}]/g, '')}`));
  return code <= 0x10ffff ? String.fromCodePoint(code) : unknownCharacter;
}

/** A text after zero or more rounds of unescaping. */
export interface Layer {
  readonly text: string;
  /** Converts a position in `text` to a position in the original. */
  readonly toOriginalPosition: (position: number) => number;
}

/** Returns the text, and the texts inside it if escaping is nested, as for a URL in a JSON string. */
export function decodeLayers(text: string): Layer[] {
  const layers = new Map<string, Layer>([[text, { text, toOriginalPosition: (position) => position }]]);
  for (let depth = 0; depth < nestingDepthMax; depth += 1) {
    for (const outerLayer of [...layers.values()]) {
      for (const escapePattern of escapePatterns.filter((pattern) => outerLayer.text.search(pattern) >= 0)) {
        const innerLayer = decodeLayer(outerLayer, escapePattern);
        if (!layers.has(innerLayer.text)) layers.set(innerLayer.text, innerLayer);
      }
    }
  }
  return [...layers.values()];
}

function decodeLayer(outerLayer: Layer, escapePattern: RegExp): Layer {
  const positions: number[] = [];
  let text = '';
  let readPosition = 0;
  const copyUntil = (end: number): void => {
    text += outerLayer.text.slice(readPosition, end);
    for (; readPosition < end; readPosition += 1) positions.push(readPosition);
  };
  for (const match of outerLayer.text.matchAll(escapePattern)) {
    copyUntil(match.index);
    text += decodeEscape(match);
    while (positions.length < text.length) positions.push(readPosition);
    readPosition += match[0].length;
  }
  copyUntil(outerLayer.text.length);
  return {
    text,
    toOriginalPosition: (position) =>
      outerLayer.toOriginalPosition(positions[position] ?? outerLayer.text.length),
  };
}

/** A range of the text that may be encoded binary data, with its decoded bytes. */
export interface Block {
  readonly start: number;
  readonly end: number;
  /** One character for each byte. */
  readonly bytes: string;
}

/**
 * Finds and decodes lists of decimal bytes, base64 and hex. Base64 and hex are decoded at every alignment,
 * because their first characters may have been cut off.
 */
export function* findEncodedBlocks(text: string): Generator<Block> {
  for (const { 0: encodedText, index: start } of text.matchAll(/-?\d{1,3}(?:[,\s]{1,8}-?\d{1,3}){2,}/g)) {
    const bytes = encodedText.split(/[,\s]+/).map((byte) => String.fromCharCode(Number(byte) & 0xff));
    yield { start, end: start + encodedText.length, bytes: bytes.join('') };
  }
  for (const { 0: encodedText, index: start } of text.matchAll(/[\w+/-]+(?:\r?\n[\w+/-]+)*={0,2}/g)) {
    const digits = encodedText.replace(/[\s=]/g, '').replaceAll('-', '+').replaceAll('_', '/');
    for (let offset = 0; offset < 4 && offset + 4 <= digits.length; offset += 1) {
      const alignedDigits = digits.slice(offset);
      yield {
        start,
        end: start + encodedText.length,
        bytes: atob(alignedDigits.length % 4 === 1 ? alignedDigits.slice(0, -1) : alignedDigits),
      };
    }
  }
  for (const { 0: encodedText, index: start } of text.matchAll(/[\da-f](?:[ :-]?[\da-f]){5,}/gi)) {
    for (const offset of [0, 1]) {
      const pairs = encodedText.replace(/\W/g, '').slice(offset).match(/../g) ?? [];
      const bytes = pairs.map((pair) => String.fromCharCode(Number(`0x${pair}`))).join('');
      yield { start, end: start + encodedText.length, bytes };
    }
  }
}
