import {
  findRanges,
  hiddenValue,
  mergeRanges,
  type Range,
  redactFreeText,
  redactSentence,
} from './credentials.js';
import { createCredentialFinder, findSystemPhrases } from './program-output.js';
import { pieceLength } from './value-index.js';

/** A word, a field name such as `readinessProbe`, or a short number. */
const ordinaryWordPattern = /^(?:[a-z]{0,15}(?:[A-Z][a-z]{2,14})*|[A-Z]{1,15}|\d{1,5})$/;
/** A quotation may have lost its closing mark when the sentence was truncated. */
const quotationPattern = /".*"|".*/gs;
const edgePattern = /^[ "./:]|[ "./:]$/g;
const valueLengthMin = 4;

/** Masks a set of secret values, and all recognizable credentials. */
export class SecretMask {
  readonly #find: (text: string) => Range[] | undefined;
  /** The values that no sentence contains by chance. */
  readonly #distinctiveValues: readonly string[];
  readonly #isPublic: (text: string) => boolean;

  /** `isPublic` says whether a text is part of a name that reports show anyway. */
  constructor(values: readonly string[], isPublic: (text: string) => boolean) {
    this.#find = createCredentialFinder(values);
    this.#distinctiveValues = values
      .map((value) => value.trim())
      .filter((value) => value.length >= valueLengthMin && !ordinaryWordPattern.test(value));
    this.#isPublic = isPublic;
  }

  /** For what a program printed. Only phrases such as `connection refused` are exempt. */
  maskOutput(text: string): string {
    const matches = this.#findMatches(text);
    if (matches === undefined) return hiddenValue;
    const phrases = matches.length === 0 ? [] : findSystemPhrases(text);
    const isSecret = (match: Range): boolean => !isWithin(match, phrases);
    return redactFreeText(text, matches.filter(isSecret));
  }

  /**
   * For kubelab's own text, which may quote anything. If a Secret contains `test` or `postgres`, masking
   * these words everywhere would garble the text, and the gaps would reveal them. Names therefore stay, and
   * ordinary words are masked only between quotation marks.
   */
  maskSentence(text: string): string {
    const matches = this.#findMatches(text);
    if (matches === undefined) return hiddenValue;
    const quotations = findRanges(text, quotationPattern);
    const isSecret = (match: Range): boolean => {
      const found = text.slice(match.start, match.end);
      if (hiddenValue.includes(found) || this.#isPublic(found.replace(edgePattern, ''))) return false;
      return isWithin(match, quotations) || this.#isDistinctive(found);
    };
    return redactSentence(text, matches.filter(isSecret));
  }

  /** Returns undefined if the text is too ambiguous to search. */
  #findMatches(text: string): Range[] | undefined {
    const ranges = this.#find(text);
    return ranges && mergeRanges(ranges.filter((range) => !isPartOfWord(text, range)));
  }

  #isDistinctive(found: string): boolean {
    return (
      this.#distinctiveValues.some((value) => found.includes(value)) ||
      (found.length >= pieceLength && found.split(/[\W_]+/).some((word) => !ordinaryWordPattern.test(word)))
    );
  }
}

/** A value such as `0` or `db` occurs inside many numbers and words. */
function isPartOfWord(text: string, { start, end }: Range): boolean {
  return end - start < valueLengthMin && /[a-z\d]/i.test(text.charAt(start - 1) + text.charAt(end));
}

function isWithin({ start, end }: Range, ranges: readonly Range[]): boolean {
  return ranges.some((range) => range.start <= start && end <= range.end);
}
