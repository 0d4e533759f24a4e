import { UserFileError } from '@kubelab/world/user-file';
import { jsonText } from '../json/exact-json.js';
import { isObject } from '../json/json.js';
import { readableYaml } from './readable-yaml.js';
import { type Collection, type Span, YamlOutline } from './yaml-outline.js';
import { firstDocument, parseDocuments } from './yaml-parser.js';
import { yamlText } from './yaml-text.js';

/**
 * Edits top-level fields of a user's YAML or JSON file as text, which preserves comments and formatting.
 * After each edit the text is parsed again. If any other field has changed, for example because an alias
 * refers to the edited field, the method throws UserFileError and discards the edit.
 */
export class YamlEditor {
  #outline: YamlOutline;
  #fields: Readonly<Record<string, unknown>>;

  /** Returns undefined unless the first document is a map or empty. Throws UserFileError for invalid YAML. */
  static open(text: string): YamlEditor | undefined {
    const fields = parseContent(text);
    return isObject(fields) ? new YamlEditor(text, fields) : undefined;
  }

  private constructor(text: string, fields: Readonly<Record<string, unknown>>) {
    this.#outline = new YamlOutline(text);
    this.#fields = fields;
  }

  get text(): string {
    return this.#outline.source;
  }

  get(key: string): unknown {
    return Object.hasOwn(this.#fields, key) ? this.#fields[key] : undefined;
  }

  /** Returns the items of a list field, or an empty array if the field is not a list. */
  items(key: string): readonly unknown[] {
    const value = this.get(key);
    return Array.isArray(value) ? value : [];
  }

  set(key: string, value: string | readonly unknown[]): void {
    this.#commit(key, value, withField(this.#outline, key, value));
  }

  append(key: string, item: unknown): void {
    const items = [...this.items(key), item];
    const list = this.#literalList(key);
    if (list === undefined) this.set(key, items);
    else this.#commit(key, items, withEntry(this.#outline, list, [item]));
  }

  remove(key: string, index: number): void {
    const items = this.items(key).toSpliced(index, 1);
    const list = this.#literalList(key);
    const entry = list?.entries[index];
    if (list === undefined || entry === undefined) this.set(key, items);
    else if (list.isFlow) this.#commit(key, items, withoutFlowItem(this.#outline, entry));
    else {
      const text = withoutLines(this.#outline, entry);
      this.#commit(key, items, items.length > 0 ? text : withField(new YamlOutline(text), key, []));
    }
  }

  /**
   * Locates a field's list in the text. Returns undefined if the list is `[]`, or if the items come from an
   * alias or a merge key.
   */
  #literalList(key: string): Collection | undefined {
    const span = this.#outline.valueSpan(key);
    const isList =
      span !== undefined && /^(-|\[[^\]])/.test(this.#outline.maskedSource.slice(span.start, span.end));
    return isList ? this.#outline.collectionAt(span) : undefined;
  }

  #commit(key: string, value: unknown, text: string): void {
    const fields = { ...this.#fields, [key]: value };
    if (!parsesTo(text, fields))
      throw new UserFileError(
        {},
        `${key} cannot be changed without changing other fields; write it without anchors`,
      );
    this.#outline = new YamlOutline(text);
    this.#fields = fields;
  }
}

function parseContent(text: string): unknown {
  return parseDocuments(firstDocument(text))[0] ?? {};
}

function parsesTo(text: string, expectedContent: unknown): boolean {
  try {
    return yamlText(parseContent(text)) === yamlText(expectedContent);
  } catch (error) {
    if (error instanceof UserFileError) return false;
    throw error;
  }
}

function withField(outline: YamlOutline, key: string, value: string | readonly unknown[]): string {
  // `maskedSource` is the first document with its scalars and comments blanked out, so its punctuation is all
  // syntax.
  const { source, maskedSource, root } = outline;
  if (root === undefined)
    return insertAt(
      source,
      source.slice(0, maskedSource.length).trimEnd().length,
      formatBlock(outline, 0, { [key]: value }),
    );
  const span = outline.valueSpan(key);
  if (span === undefined) return withEntry(outline, root, { [key]: value });
  const textBefore = source.slice(0, span.start);
  if (root.isFlow || typeof value === 'string' || value.length === 0) {
    const text = root.isFlow ? jsonText(value) : readableYaml(value).trimEnd();
    return `${textBefore}${span.start === span.end ? ' ' : ''}${text}${source.slice(span.end)}`;
  }
  const textWithList = insertAt(source, outline.lineEnd(span.end), formatBlock(outline, root.start, value));
  return textBefore.replace(/ $/, '') + textWithList.slice(span.end);
}

/** Appends an entry to a list or map. `addition` is an array with one item, or an object with one field. */
function withEntry(outline: YamlOutline, { start, isFlow, entries }: Collection, addition: object): string {
  const end = entries.at(-1)?.end ?? start + 1;
  if (!isFlow) return insertAt(outline.source, outline.lineEnd(end), formatBlock(outline, start, addition));
  return insertAt(outline.source, end, `${entries.length > 0 ? ',' : ''}${jsonText(addition).slice(1, -1)}`);
}

function withoutLines(outline: YamlOutline, { start, end }: Span): string {
  const { source } = outline;
  return source.slice(0, outline.lineStart(start)).replace(/\r?\n$/, '') + source.slice(outline.lineEnd(end));
}

/** Also removes the comma before the item, or the comma after it if it is the first item. */
function withoutFlowItem({ source, maskedSource }: YamlOutline, { start, end }: Span): string {
  const text = source.slice(0, start) + source.slice(end);
  const previousPosition = maskedSource.slice(0, start).trimEnd().length - 1;
  const nextPosition = start + maskedSource.slice(end).search(/\S/);
  const commaPosition = [previousPosition, nextPosition].find((position) => text[position] === ',');
  return commaPosition === undefined ? text : text.slice(0, commaPosition) + text.slice(commaPosition + 1);
}

/**
 * Formats a value as YAML lines, indented to the column of `position`. Each line begins with the line break
 * that the file uses.
 */
function formatBlock(outline: YamlOutline, position: number, value: object): string {
  const lineBreak = outline.source.includes('\r\n') ? '\r\n' : '\n';
  const prefix = lineBreak + ' '.repeat(position - outline.lineStart(position));
  return prefix + readableYaml(value, { indentsLists: false }).trimEnd().replaceAll('\n', prefix);
}

function insertAt(text: string, position: number, addition: string): string {
  return text.slice(0, position) + addition + text.slice(position);
}
