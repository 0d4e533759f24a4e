import { withoutPublicSettings } from './config-files.js';
import { decodeLayers, unknownCharacter } from './escapes.js';

/**
 * Programs and kubelets truncate and wrap text, so every substring of a secret with this many bytes, called a
 * piece, is masked.
 */
export const pieceLength = 8;
/**
 * The shortest prefix or suffix of a secret that is masked. Anything shorter cannot be distinguished from
 * ordinary text.
 */
const fragmentLengthMin = 4;
/**
 * The shortest secret that is searched for in decoded data. Shorter secrets would appear by chance when
 * ordinary words are decoded as base64.
 */
export const decodedLengthMin = 3;
/**
 * A secret may be a whole configuration file or URL. These patterns extract the values inside it: plain,
 * quoted, up to a space, a URL's password, and the password in a connection string of Go's MySQL driver.
 */
const nestedValuePatterns = [
  /(?<=[=:] ?["']?)[^\s"'=:@/,;]{4,}/g,
  /(?<=[=:] ?(["']))(?:(?!\1).){4,100}(?=\1)/g,
  /(?<== ?|: )[^\s"']{4,}/g,
  /(?<=:\/\/[^\s:/@]{0,100}:)\S{1,100}(?=@)/g,
  /(?<=:)\S{4,100}(?=@(?:tcp|unix)\()/g,
];

const encoder = new TextEncoder();

/** Returns UTF-8, with one character for each byte. */
export function toByteString(text: string): string {
  if (!/\P{ASCII}/u.test(text)) return text;
  return Array.from(encoder.encode(text), (byte) => String.fromCharCode(byte)).join('');
}

/**
 * An index of substrings of secret values, which value-search.ts uses to find secrets in a program's output.
 * All strings are in the form of toByteString().
 */
export class SecretIndex {
  /** These three sets hold the whole values, prefixes and suffixes that are shorter than `pieceLength`. */
  readonly shortValues = new Set<string>();
  readonly prefixes = new Set<string>();
  readonly suffixes = new Set<string>();
  /** The characters of the values, other than ASCII letters and digits. */
  readonly symbols: readonly string[];
  /** Matches each unescaped character at which a piece may start. */
  readonly startPattern: RegExp;
  readonly #sortedPieces: readonly string[];

  constructor(values: readonly string[]) {
    const pieces = new Set<string>();
    for (const variant of new Set(values.map(withoutPublicSettings).flatMap(variantsOf))) {
      if (variant.length < pieceLength) this.shortValues.add(variant);
      for (let offset = 0; offset < variant.length; offset += 1)
        pieces.add(variant.slice(offset, offset + pieceLength));
      for (let length = fragmentLengthMin; length < pieceLength; length += 1) {
        this.prefixes.add(variant.slice(0, length));
        this.suffixes.add(variant.slice(-length));
      }
    }
    this.#sortedPieces = [...pieces].sort();
    this.symbols = [...new Set(values.join('').match(/[^a-zA-Z\d]/gu))].map(toByteString);
    const firstByteCodes = new Set(this.#sortedPieces.map((piece) => piece.charCodeAt(0)));
    const characterClassParts = Array.from(firstByteCodes, (code) =>
      code < 0x80 ? `\\x${code.toString(16).padStart(2, '0')}` : '?\\x80-\\uffff',
    );
    this.startPattern = new RegExp(`[${characterClassParts.join('')}+${unknownCharacter}]`);
  }

  /** Whether a value contains these bytes, which must not be longer than a piece. */
  contains(bytes: string): boolean {
    let low = 0;
    let high = this.#sortedPieces.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#sortedPieces[middle] ?? '') < bytes) low = middle + 1;
      else high = middle;
    }
    return this.#sortedPieces[low]?.startsWith(bytes) ?? false;
  }
}

/** A URL parser splits an unescaped password, and may report a segment as a host name, in lower case. */
function urlSegmentsOf(value: string): string[] {
  if (!/^\S{1,100}$/.test(value) || !value.includes('@') || value.includes('://')) return [];
  return value
    .split(/[@:/?#]/)
    .filter((segment) => segment.length >= fragmentLengthMin)
    .flatMap((segment) => [segment, segment.toLowerCase()]);
}

/**
 * Returns the forms in which a secret may appear in output. A program may parse a value, unescape it,
 * collapse its whitespace, or mistake its bytes for Latin-1.
 */
function variantsOf(value: string): string[] {
  const trimmed = value.trim();
  const bytes = toByteString(value);
  return (
    [
      trimmed,
      trimmed.replace(/\s+/g, ' '),
      toByteString(trimmed),
      ...urlSegmentsOf(trimmed),
      ...nestedValuePatterns.flatMap((pattern) => trimmed.match(pattern) ?? []),
    ]
      .flatMap(decodeLayers)
      // After unescaping, characters below 256 may already be bytes.
      .flatMap(({ text }) =>
        /[\u0100-\uffff]/.test(text) ? [toByteString(text)] : [toByteString(text), text],
      )
      .concat(toByteString(trimmed).length < decodedLengthMin ? btoa(bytes) : [])
      .filter((variant) => variant !== '')
  );
}
