/** The YAML parser, with Kubernetes' rules. All functions throw UserFileError, with the line if known. */

import { UserFileError } from '@kubelab/world/user-file';
import {
  boolYaml11Tag,
  constructFromEvents,
  defineMappingTag,
  defineScalarTag,
  defineSequenceTag,
  EVENT_ALIAS,
  EVENT_DOCUMENT,
  EVENT_POP,
  EVENT_SCALAR,
  type Event,
  floatCoreTag,
  mapTag,
  mergeTag,
  NOT_RESOLVED,
  nullCoreTag,
  parseEvents,
  Schema,
  seqTag,
  strTag,
  YAMLException,
} from 'js-yaml';
import { parseExactNumber } from '../json/exact-json.js';
import { deepClone, depthMax, isDeeperThan } from '../json/json.js';
import { parseWithPasteHints } from './pasted-text.js';

export const numberPattern = /^[-+]?(0b[01][01_]*|0o[0-7][0-7_]*|0x[\da-f][\da-f_]*|\d[\d_]*(\.[\d_]*)?)$/i;

/**
 * Kubernetes reads YAML 1.1 like go-yaml 2: `defaultMode: 0644` is 420, `1_000`
 * is a number and `yes` is true.
 */
const integerTag = defineScalarTag('tag:yaml.org,2002:int', {
  implicit: true,
  implicitFirstChars: [...'-+0123456789'],
  resolve: (text) => {
    if (!numberPattern.test(text)) return NOT_RESOLVED;
    const digits = text.replaceAll(/^[-+]|_/g, '');
    const value = /^0[0-7]+$/.test(digits) ? Number.parseInt(digits, 8) : parseExactNumber(digits);
    return text.startsWith('-') ? -value : value;
  },
  identify: () => false,
});

/** Kubernetes converts YAML to JSON, so binary data becomes text. */
const binaryTag = defineScalarTag('tag:yaml.org,2002:binary', {
  resolve: (text) => {
    const base64 = text.replaceAll(/[\r\n]/g, '');
    if (base64.length % 4 !== 0 || !/^[a-z\d+/]*={0,2}$/i.test(base64)) return NOT_RESOLVED;
    const bytes = Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
    return new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes);
  },
  identify: () => false,
});

/** Unknown tags are ignored, like in Kubernetes: `!Ref a` is the text `a`. */
const unknownTags = ['!', 'tag:'].flatMap((prefix) => [
  defineScalarTag(prefix, { matchByTagPrefix: true, resolve: (text) => text, identify: () => false }),
  defineSequenceTag(prefix, { ...seqTag, matchByTagPrefix: true }),
  defineMappingTag(prefix, { ...mapTag, matchByTagPrefix: true }),
]);

const scalarTags = [strTag, nullCoreTag, boolYaml11Tag, integerTag, floatCoreTag, mergeTag, binaryTag];

/**
 * Returns the values of all documents. If `duplicates` is given, repeated keys are allowed, and a message
 * about the first repeated key is added to that list.
 */
export function parseDocuments(text: string, duplicates?: string[]): unknown[] {
  return constructValues(parseEventsLeniently(text), scalarTags, duplicates);
}

/**
 * Validates the text, and returns the parser's events and the values of its scalars in their order. The keys
 * `y` and `on` do not count as repeated here, although both mean true.
 */
export function parseValidatedEvents(text: string) {
  const { source, events } = parseWithPasteHints(text, (cleanText) => {
    const parsed = parseEventsLeniently(cleanText);
    constructValues(
      parsed,
      scalarTags.filter((tag) => tag !== boolYaml11Tag),
    );
    return parsed;
  });
  return { source, events, scalarValues: scalarValuesOf({ source, events }) };
}

/**
 * Returns the value of each scalar, by wrapping each scalar in a separate document. All documents go to the
 * library in one call, because each call has a high fixed cost.
 */
function scalarValuesOf({ source, events }: ParsedEvents): unknown[] {
  const schema = new Schema([...scalarTags, seqTag, mapTag, ...unknownTags]);
  const popEvent: Event = { type: EVENT_POP };
  const documents: Event[] = [];
  let document: Event | undefined;
  for (const event of events) {
    if (event.type === EVENT_DOCUMENT) document = event;
    if (event.type === EVENT_SCALAR && document !== undefined) documents.push(document, event, popEvent);
  }
  try {
    return constructFromEvents(documents, { source, schema });
  } catch (error) {
    throw error instanceof YAMLException ? toUserFileError(error) : error;
  }
}

/**
 * Events refer to positions in `source`, which may have added indentation, but has the same line numbers as
 * the original text.
 */
interface ParsedEvents {
  readonly source: string;
  readonly events: Event[];
}

/**
 * Each line that `parseEventsLeniently` has to indent costs another parse. These limits bound the time for a
 * hostile text.
 */
const parseAttemptsMax = 500;
const reparsedCharactersMax = 4 * 2 ** 20;

/**
 * go-yaml ignores indentation within brackets and quotes, and many manifests close a list with a `]` below
 * its key. js-yaml rejects such a line, so this function indents the line and parses again. The meaning stays
 * the same.
 */
function parseEventsLeniently(text: string): ParsedEvents {
  let source = text;
  let indentation: string | undefined;
  for (let attempt = 1; ; attempt += 1) {
    try {
      // The parser also counts the document and the innermost scalar as levels.
      return { source, events: parseEvents(source, { maxDepth: depthMax + 2 }) };
    } catch (error) {
      if (!(error instanceof YAMLException)) throw error;
      indentation ??= deepestIndentation(text);
      const indentedSource = withIndentedLine(source, error, indentation);
      if (indentedSource === undefined) throw toUserFileError(error);
      if (attempt >= parseAttemptsMax || attempt * source.length >= reparsedCharactersMax)
        throw new UserFileError(
          { line: lineOf(error) },
          `a file of this size may have at most ${attempt - 1} unindented lines within brackets or quotes; ` +
            'indent such lines more than their key, or close an open bracket or quote',
        );
      source = indentedSource;
    }
  }
}

/** Indents the line of the error. Undefined if that cannot fix the error. */
function withIndentedLine(
  source: string,
  { reason, mark }: YAMLException,
  indentation: string,
): string | undefined {
  if (reason !== 'deficient indentation' || mark === undefined) return undefined;
  const start = mark.position - mark.column;
  const [before, rest] = [source.slice(0, start), source.slice(start)];
  if (/^(---|\.\.\.)(\s|$)/.test(rest)) return undefined;
  return `${before}${indentation}${rest}`;
}

/** Returns an indentation that is deeper than that of any key or list item in the text. */
function deepestIndentation(text: string): string {
  let width = 0;
  for (const [prefix] of text.matchAll(/^[ ?:-]+/gm)) width = Math.max(width, prefix.length);
  return ' '.repeat(width + 1);
}

function constructValues(
  { source, events }: ParsedEvents,
  tags: typeof scalarTags,
  duplicates?: string[],
): unknown[] {
  // The library's duplicate key error does not name the key, so this variable records the last key that was
  // looked up.
  let lastKey = '';
  const trackingMapTag = defineMappingTag(mapTag.tagName, {
    ...mapTag,
    has: (map, lookedUpKey) => {
      lastKey = String(lookedUpKey);
      return (duplicates ?? []).length === 0 && mapTag.has(map, lookedUpKey);
    },
  });
  const schema = new Schema([...tags, seqTag, trackingMapTag, ...unknownTags]);
  try {
    const values = constructFromEvents(events, { source, schema });
    if (events.some(({ type }) => type === EVENT_ALIAS)) return values.map(expandAliases);
    if (values.some((value) => isDeeperThan(value, depthMax))) throw tooDeepError();
    return values;
  } catch (error) {
    if (!(error instanceof YAMLException)) throw error;
    if (duplicates?.length === 0 && error.reason === 'duplicated mapping key') {
      duplicates.push(`line ${lineOf(error)}: key ${JSON.stringify(lastKey)} already set in map`);
      return constructValues({ source, events }, tags, duplicates);
    }
    throw toUserFileError(error, lastKey);
  }
}

function lineOf({ mark }: YAMLException): number {
  return (mark?.line ?? 0) + 1;
}

/** Rewords a js-yaml error as go-yaml reports it, because clients may match on the message. */
function toUserFileError(error: YAMLException, key = ''): UserFileError {
  const { reason } = error;
  if (reason.startsWith('nesting exceeded')) return tooDeepError(lineOf(error));
  const goYamlMessages: Readonly<Record<string, string>> = {
    'duplicated mapping key': `key ${JSON.stringify(key)} already set in map`,
    'object-based map does not support complex keys': 'a key has to be a string',
  };
  const alias = /^unidentified alias "(.*)"$/.exec(reason)?.[1];
  const text =
    alias === undefined ? (goYamlMessages[reason] ?? reason) : `unknown anchor '${alias}' referenced`;
  return new UserFileError({ line: lineOf(error) }, text);
}

export const tooDeepReason = `nested deeper than ${depthMax} levels`;

function tooDeepError(line?: number): UserFileError {
  return new UserFileError({ line }, tooDeepReason);
}

/** Maximum number of values after aliases are expanded, like go-yaml's limit for small documents. */
const aliasedValuesMax = 400_000;

/**
 * Copies the value for each alias. The size is calculated before copying, because a few lines
 * can expand to billions of values.
 */
function expandAliases(document: unknown): unknown {
  const measurements = new Map<object, { readonly size: number; readonly height: number }>();
  const measure = (value: unknown, level: number): { readonly size: number; readonly height: number } => {
    if (typeof value !== 'object' || value === null) return { size: 1, height: 0 };
    const cachedMeasurement = measurements.get(value);
    if (level + (cachedMeasurement?.height ?? 1) > depthMax) throw tooDeepError();
    if (cachedMeasurement !== undefined) return cachedMeasurement;
    let [size, height] = [1, 1];
    for (const item of Object.values(value)) {
      const itemMeasurement = measure(item, level + 1);
      size += itemMeasurement.size;
      height = Math.max(height, itemMeasurement.height + 1);
    }
    measurements.set(value, { size, height });
    return { size, height };
  };
  if (measure(document, 0).size > aliasedValuesMax)
    throw new UserFileError({}, 'document contains excessive aliasing');
  return deepClone(document);
}

/**
 * Returns the text before the second document. `---` and `...` at the start of a line end a document, even
 * within a block scalar (YAML 1.2, 9.1.2). The first `---` may follow comments and directives.
 */
export function firstDocument(text: string): string {
  const markerPattern = /^(---|\.\.\.)(?=\s|$)/gm;
  // The pattern excludes line breaks, because `\s*` would take quadratic time on a run of empty lines.
  const contentPattern = /^[^\S\r\n\u2028\u2029]*[^\s#%]/m;
  let markerEnd = 0;
  for (let match = markerPattern.exec(text); match !== null; match = markerPattern.exec(text)) {
    const hasDocumentStarted = markerEnd > 0 || contentPattern.test(text.slice(0, match.index));
    if (hasDocumentStarted) return text.slice(0, match.index);
    markerEnd = markerPattern.lastIndex;
  }
  return text;
}
