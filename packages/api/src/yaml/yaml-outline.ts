/**
 * Finds where fields and list items start and end in YAML text, for YamlEditor. The parser's events are not
 * enough, because they do not say where a list or map ends.
 */
import { EVENT_MAPPING, EVENT_SCALAR } from 'js-yaml';
import { firstDocument, parseValidatedEvents } from './yaml-parser.js';

/** A range of the source, without the spaces and comments around it. */
export interface Span {
  readonly start: number;
  readonly end: number;
}

export interface Collection {
  readonly start: number;
  /** Whether the list or map is written in flow style, such as `[a, b]`. */
  readonly isFlow: boolean;
  /** The fields with their keys, or the items with their `-`. */
  readonly entries: readonly Span[];
}

export class YamlOutline {
  readonly source: string;
  /** Undefined if the first document is empty. */
  readonly root: Collection | undefined;
  /**
   * The first document with `x` for the characters of scalars and spaces for comments, so that all remaining
   * punctuation is syntax: `a: "b, c" # d` becomes `x: "xxxx"    `.
   */
  readonly maskedSource: string;

  /** The first document must be a map or empty. */
  constructor(text: string) {
    const documentText = firstDocument(text);
    const { source, events } = parseValidatedEvents(documentText);
    let maskedText = '';
    for (const event of events) {
      if (event.type !== EVENT_SCALAR || event.valueStart < 0) continue;
      const scalar = source.slice(event.valueStart, event.valueEnd);
      maskedText += source.slice(maskedText.length, event.valueStart);
      maskedText += scalar.replace(/\S(.*\S)?/s, (content) => 'x'.repeat(content.length));
    }
    maskedText += source.slice(maskedText.length);
    this.source = source + text.slice(documentText.length);
    this.maskedSource = maskedText.replace(/#[^\r\n]*/g, (comment) => ' '.repeat(comment.length));
    const [, root] = events;
    this.root =
      root?.type === EVENT_MAPPING ? this.collectionAt({ start: root.start, end: source.length }) : undefined;
  }

  /** Returns the span of a top-level field's value, without its anchor. A missing value is an empty span. */
  valueSpan(key: string): Span | undefined {
    for (const { start, end } of this.root?.entries ?? []) {
      const [keyAndAnchor = '', name = ''] =
        /^([^:]*):(\s*[&!]\S*)*/.exec(this.maskedSource.slice(start, end)) ?? [];
      const keyText = this.source.slice(start, start + name.length).trim();
      if ([key, `"${key}"`, `'${key}'`].includes(keyText))
        return this.#trimSpan(start + keyAndAnchor.length, end);
    }
    return undefined;
  }

  /** Returns the entries of the list or map that `span` covers. */
  collectionAt(span: Span): Collection {
    const isFlow = /[[{]/.test(this.maskedSource.charAt(span.start));
    const entries = isFlow ? this.#flowEntries(span) : this.#blockEntries(span);
    return { start: span.start, isFlow, entries: entries.filter(({ start, end }) => start < end) };
  }

  lineStart(position: number): number {
    return this.source.slice(0, position).lastIndexOf('\n') + 1;
  }

  lineEnd(position: number): number {
    return position + this.source.slice(position).search(/\r?\n|$/);
  }

  #flowEntries({ start, end }: Span): Span[] {
    const entries: Span[] = [];
    let depth = 0;
    let from = start + 1;
    for (const { 0: punctuation, index } of this.maskedSource.slice(start, end).matchAll(/[[\]{},]/g)) {
      if ('[{'.includes(punctuation)) depth += 1;
      else if (depth === 1) {
        entries.push(this.#trimSpan(from, start + index));
        from = start + index + 1;
      }
      if (']}'.includes(punctuation)) depth -= 1;
    }
    return entries;
  }

  /**
   * All entries of a block list or map begin in the same column. In a map, a `-` in that column is not a new
   * entry: it starts a list item under the previous key.
   */
  #blockEntries({ start, end }: Span): Span[] {
    const firstCharacter = this.maskedSource[start] === '-' ? '-' : '[^\\s-]';
    const entryStartPattern = new RegExp(`\\n {${start - this.lineStart(start)}}${firstCharacter}`, 'g');
    const entryBoundaries = [...this.maskedSource.slice(start, end).matchAll(entryStartPattern)].map(
      ({ index }) => start + index,
    );
    return [start, ...entryBoundaries].map((from, index) =>
      this.#trimSpan(from, entryBoundaries[index] ?? end),
    );
  }

  #trimSpan(from: number, to: number): Span {
    const part = this.maskedSource.slice(from, to).trimEnd();
    const end = from + part.length;
    return { start: end - part.trimStart().length, end };
  }
}
