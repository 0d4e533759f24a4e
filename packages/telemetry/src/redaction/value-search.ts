/**
 * Finds known secret values in a program's output, so that they can be masked. Encoders disagree about which
 * characters to escape, so the search does not predict their output. It tries all possible decodings of the
 * text in parallel: `%41` is either "A" or three characters, and `+` is a plus or a space. A decoding is
 * dropped as soon as no value contains it.
 */
import type { Range } from './credentials.js';
import { decodeLayers, type Escape, findEncodedBlocks, findEscapes, unknownCharacter } from './escapes.js';
import { decodedLengthMin, pieceLength, type SecretIndex, toByteString } from './value-index.js';

/** Keeps the work linear in the length of the text, however ambiguous the text is. */
const stepsPerCharacterMax = 512;
/**
 * Text that a program may insert into a secret, and that the search may skip: quotes, line breaks, ANSI
 * colour codes, and the second character of a doubled symbol such as `$$`.
 */
const fillerPattern = /[\\'"`^]|\p{Cc}\[[\d;]{0,20}m|[\r\n][ \t]{0,80}|(?<=(\W))\1/uy;
const alphanumeric = /[a-z\d]/i;

interface Decoding {
  readonly bytes: string;
  readonly end: number;
}

/** Returns the ranges to mask, or undefined if the text is too ambiguous to search. */
export function findSecretRanges(text: string, index: SecretIndex): Range[] | undefined {
  const search = new SecretSearch(index, text.length * stepsPerCharacterMax);
  const ranges = decodeLayers(text).flatMap((layer) => {
    const secretBlocks = [...findEncodedBlocks(layer.text)].filter(
      ({ bytes }) => search.scan(bytes, decodedLengthMin).length > 0,
    );
    return [...search.scan(layer.text, 1), ...secretBlocks].map(({ start, end }) => ({
      start: layer.toOriginalPosition(start),
      end: layer.toOriginalPosition(end),
    }));
  });
  return search.stepsLeft < 0 ? undefined : ranges;
}

class SecretSearch {
  stepsLeft: number;
  readonly #index: SecretIndex;

  constructor(index: SecretIndex, stepsMax: number) {
    this.#index = index;
    this.stepsLeft = stepsMax;
  }

  scan(text: string, lengthMin: number): Range[] {
    const escapes = findEscapes(text);
    const startsByEnd = new Map<number, number>();
    // For each later position: the partial matches that reach it, and where each of them started.
    const pendingMatches = new Map<number, Map<string, number>>();
    for (let position = 0; position < text.length && this.stepsLeft >= 0; position += 1) {
      if (
        !pendingMatches.has(position) &&
        !escapes.has(position) &&
        !this.#index.startPattern.test(text.charAt(position))
      )
        continue;
      const incomingMatches = [...(pendingMatches.get(position) ?? [])];
      pendingMatches.delete(position);
      for (const { bytes, end } of this.#decodingsAt(text, position, escapes.get(position))) {
        let partialMatches = incomingMatches;
        for (const byte of bytes) {
          partialMatches = this.#extendMatches([...partialMatches, ['', position]], byte);
          for (const [matchedBytes, start] of partialMatches) {
            if (matchedBytes.length >= lengthMin && this.#isMatch(matchedBytes, text, { start, end }))
              keepEarliest(startsByEnd, end, start);
          }
        }
        for (const [matchedBytes, start] of partialMatches) {
          if (matchedBytes.length < pieceLength)
            pendingMatches.set(end, keepEarliest(pendingMatches.get(end) ?? new Map(), matchedBytes, start));
        }
      }
    }
    return Array.from(startsByEnd, ([end, start]) => ({ start, end }));
  }

  #extendMatches(partialMatches: readonly [string, number][], byte: string): [string, number][] {
    this.stepsLeft -= partialMatches.length;
    if (this.stepsLeft < 0) return [];
    return partialMatches
      .map(([matchedBytes, start]): [string, number] => [matchedBytes + byte, start])
      .filter(([matchedBytes]) => this.#index.contains(matchedBytes));
  }

  /**
   * Any `pieceLength` consecutive bytes of a secret match. A shorter prefix of a secret matches only if a
   * word boundary follows it, and a short suffix only if a word boundary precedes it.
   */
  #isMatch(matchedBytes: string, text: string, { start, end }: Range): boolean {
    const { shortValues, prefixes, suffixes } = this.#index;
    return (
      matchedBytes.length === pieceLength ||
      shortValues.has(matchedBytes) ||
      (prefixes.has(matchedBytes) && !alphanumeric.test(text.charAt(end))) ||
      (suffixes.has(matchedBytes) && !alphanumeric.test(text.charAt(start - 1)))
    );
  }

  #decodingsAt(text: string, position: number, escapeSequence: Escape | undefined): Decoding[] {
    const literal = String.fromCodePoint(text.codePointAt(position) ?? 0);
    if (alphanumeric.test(literal)) return [{ bytes: literal, end: position + 1 }];
    const decodings = [
      { character: literal, end: position + literal.length },
      ...(escapeSequence ? [escapeSequence] : []),
    ].flatMap(({ character, end }) => this.#possibleBytesOf(character).map((bytes) => ({ bytes, end })));
    fillerPattern.lastIndex = position;
    return fillerPattern.test(text) ? [...decodings, { bytes: '', end: fillerPattern.lastIndex }] : decodings;
  }

  #possibleBytesOf(character: string): readonly string[] {
    const { symbols } = this.#index;
    if (character === unknownCharacter) return symbols;
    // A program with an ASCII locale prints question marks for other characters.
    if (character === '?') return ['?', ...symbols.filter((bytes) => bytes.length > 1)];
    if (character === '+') return ['+', ' '];
    if (character < '\x80') return [character];
    return character <= '\xff' ? [character, toByteString(character)] : [toByteString(character)];
  }
}

function keepEarliest<Key>(starts: Map<Key, number>, key: Key, start: number): Map<Key, number> {
  return starts.set(key, Math.min(start, starts.get(key) ?? start));
}
