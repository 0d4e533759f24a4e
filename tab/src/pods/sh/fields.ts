// Field splitting (POSIX, Shell Command Language, 2.6.5).
import { escapeWildcards } from '../system/wildcards.js';

export const defaultSeparators = ' \t\n';

/** A piece of a word after its expansions. */
export interface Piece {
  /**
   * Wildcards work in `literal` and `expanded` text, and only `expanded` text is split. A `boundary`
   * separates the arguments in `$@`.
   */
  readonly kind: 'quoted' | 'literal' | 'expanded' | 'boundary';
  readonly text: string;
}

export interface Field {
  readonly pieces: Piece[];
  /** The position of the field in the text of all pieces. */
  readonly start: number;
}

export const joinPieces = (pieces: readonly Piece[]): string => pieces.map(({ text }) => text).join('');

/** Returns a pattern in which quoted wildcards are escaped. */
export function piecesToPattern(pieces: readonly Piece[]): string {
  return pieces.map(({ kind, text }) => (kind === 'quoted' ? escapeWildcards(text) : text)).join('');
}

/**
 * Splits at the characters of IFS. White space next to a non-space separator is part of that separator: with
 * `IFS=', '`, the text `a , b,,c` has the fields `a`, `b`, an empty one, and `c`.
 */
export function splitFields(pieces: readonly Piece[], separators: string): Field[] {
  const fields: Field[] = [];
  let currentField: Field | undefined;
  let endedAtWhiteSpace = false;
  let position = 0;
  for (const piece of pieces) {
    const { kind } = piece;
    for (const text of kind === 'expanded' ? isolateSeparators(piece.text, separators) : [piece.text]) {
      if (kind === 'boundary') {
        currentField = undefined;
        endedAtWhiteSpace = false;
      } else if (kind !== 'expanded' || !separators.includes(text)) {
        if (currentField === undefined) {
          currentField = { pieces: [], start: position };
          fields.push(currentField);
        }
        currentField.pieces.push({ kind, text });
      } else if (defaultSeparators.includes(text)) {
        endedAtWhiteSpace ||= currentField !== undefined;
        currentField = undefined;
      } else {
        if (currentField === undefined && !endedAtWhiteSpace) fields.push({ pieces: [], start: position });
        currentField = undefined;
        endedAtWhiteSpace = false;
      }
      position += text.length;
    }
  }
  return fields;
}

/** Yields each separator by itself, and the texts between them. */
function* isolateSeparators(text: string, separators: string): Generator<string> {
  let segment = '';
  for (const character of text) {
    if (separators.includes(character)) {
      if (segment !== '') yield segment;
      yield character;
      segment = '';
    } else {
      segment += character;
    }
  }
  if (segment !== '') yield segment;
}
