import {
  EVENT_ALIAS,
  EVENT_DOCUMENT,
  EVENT_POP,
  EVENT_SCALAR,
  EVENT_SEQUENCE,
  type Event,
  getScalarValue,
  SCALAR_STYLE_FOLDED_BLOCK,
  SCALAR_STYLE_LITERAL_BLOCK,
  SCALAR_STYLE_PLAIN,
  type ScalarEvent,
} from 'js-yaml';
import { firstDocument, parseValidatedEvents } from './yaml-parser.js';

/**
 * A node of a parsed YAML document, with its line number for error messages. Aliases and merge keys (`<<`)
 * are resolved.
 */
export type YamlNode = YamlScalar | YamlList | YamlMap;

interface YamlScalar {
  readonly is: 'scalar';
  readonly line: number;
  /** The parsed value, as Kubernetes reads it in a manifest (YAML 1.1). */
  readonly value: unknown;
  /** The spelling of a value that is a string in YAML 1.2 but not in 1.1, such as `on`, `y` or `1_000`. */
  readonly word: string | undefined;
  /** The comment at the end of the line, without its `#`. */
  readonly comment: string | undefined;
}

interface YamlList {
  readonly is: 'list';
  readonly line: number;
  readonly items: readonly YamlNode[];
}

export interface YamlMap {
  readonly is: 'map';
  readonly line: number;
  /** A key such as `on` keeps its spelling. `line` is the line number of the key. */
  readonly fields: ReadonlyMap<string, { readonly line: number; readonly node: YamlNode }>;
}

/** Returns the documents that are not empty. Throws UserFileError. */
export function parseYamlNodes(text: string, { firstOnly = false } = {}): YamlNode[] {
  return new NodeReader(firstOnly ? firstDocument(text) : text)
    .readDocuments()
    .filter((node) => node.is !== 'scalar' || node.value !== null);
}

/**
 * Returns the line of a field like `spec.containers[0].image`, or of its nearest ancestor if the field is
 * absent.
 */
export function lineOfField(root: YamlNode, path: string): number {
  let [node, line] = [root, root.line];
  for (const step of path.split(/[.[\]]+/)) {
    const item = node.is === 'list' ? node.items[Number.parseInt(step, 10)] : undefined;
    const child = node.is === 'map' ? node.fields.get(step) : item && { node: item, line: item.line };
    if (child === undefined) break;
    ({ node, line } = child);
  }
  return line;
}

class NodeReader {
  readonly #text: string;
  readonly #parseResult: ReturnType<typeof parseValidatedEvents>;
  readonly #anchors = new Map<string, YamlNode>();
  readonly #lineEnds: readonly number[];
  #eventIndex = 0;
  #scalarIndex = 0;
  #line = 1;

  constructor(text: string) {
    this.#parseResult = parseValidatedEvents(text);
    this.#text = this.#parseResult.source;
    this.#lineEnds = Array.from(this.#text.matchAll(/\r(?!\n)|\n/g), ({ index }) => index);
  }

  readDocuments(): YamlNode[] {
    const documents: YamlNode[] = [];
    while (this.#takeEvent() !== undefined) documents.push(...this.#readChildren());
    return documents;
  }

  #takeEvent(): Event | undefined {
    this.#eventIndex += 1;
    return this.#parseResult.events[this.#eventIndex - 1];
  }

  /** Reads nodes up to the end of the open document, list or map. */
  #readChildren(): YamlNode[] {
    const nodes: YamlNode[] = [];
    for (
      let event = this.#takeEvent();
      event !== undefined && event.type !== EVENT_POP;
      event = this.#takeEvent()
    ) {
      if (event.type === EVENT_DOCUMENT) throw new Error('a YAML document begins within another');
      const anchor = this.#text.slice(event.anchorStart, event.anchorEnd);
      const node = event.type === EVENT_ALIAS ? this.#anchors.get(anchor) : this.#readNode(event);
      if (node === undefined) throw new Error(`the YAML parser has accepted the unknown anchor ${anchor}`);
      if (anchor !== '') this.#anchors.set(anchor, node);
      nodes.push(node);
    }
    return nodes;
  }

  #readNode(event: Extract<Event, { tagStart: number }>): YamlNode {
    if (event.type === EVENT_SCALAR) return this.#readScalar(event);
    const line = this.#advanceTo(event.start);
    const items = this.#readChildren();
    return event.type === EVENT_SEQUENCE
      ? { is: 'list', line, items }
      : { is: 'map', line, fields: fieldsOf(items) };
  }

  #readScalar(event: ScalarEvent): YamlScalar {
    const { style, valueStart, valueEnd } = event;
    const isBlock = style === SCALAR_STYLE_LITERAL_BLOCK || style === SCALAR_STYLE_FOLDED_BLOCK;
    // A block scalar is reported at the line of its header, which precedes its content.
    const line = this.#advanceTo(isBlock ? valueStart - 1 : valueStart);
    const value = this.#parseResult.scalarValues[this.#scalarIndex];
    this.#scalarIndex += 1;
    const spelling = typeof value === 'string' ? '' : getScalarValue(this.#text, event);
    const isAmbiguous =
      /^(y|yes|n|no|on|off)$/i.test(spelling) || /_|^[-+]?0[bBOX]|^[-+]0[ox]/.test(spelling);
    const commentPattern = /[ \t]+#(.*)/y;
    commentPattern.lastIndex = style === SCALAR_STYLE_PLAIN ? valueEnd : valueEnd + 1;
    const comment = isBlock || valueEnd < 0 ? undefined : commentPattern.exec(this.#text)?.[1];
    return { is: 'scalar', line, value, word: isAmbiguous ? spelling : undefined, comment };
  }

  /**
   * Returns the line of a position. Callers must pass positions in ascending order. An empty value has the
   * position -1 and gets the line of its key.
   */
  #advanceTo(position: number): number {
    while (position > (this.#lineEnds[this.#line - 1] ?? Number.POSITIVE_INFINITY)) this.#line += 1;
    return this.#line;
  }
}

/**
 * `nodes` alternates between keys and values. Explicit keys override keys from a merge (`<<`), and an earlier
 * merge source overrides a later source.
 */
function fieldsOf(nodes: readonly YamlNode[]): YamlMap['fields'] {
  const fields = new Map<string, { readonly line: number; readonly node: YamlNode }>();
  for (let index = 0; index < nodes.length; index += 2) {
    const [key, node] = [nodes[index], nodes[index + 1]];
    if (key?.is !== 'scalar' || node === undefined)
      throw new Error('the YAML parser has accepted a complex key');
    const mergeSources = key.value === '<<' ? (node.is === 'list' ? node.items : [node]) : [];
    const mergedMaps = mergeSources.filter((source) => source.is === 'map');
    if (mergedMaps.length === 0) fields.set(key.word ?? String(key.value), { line: key.line, node });
    for (const [name, field] of mergedMaps.flatMap((source) => [...source.fields]))
      if (!fields.has(name)) fields.set(name, field);
  }
  return fields;
}
