import { createRequire } from 'node:module';
import { textFiles } from '../generated/text-files.js';

/**
 * The texts of `kubectl explain`, in files of this folder by area of the API. The files are CommonJS (.cts)
 * so that they can be loaded synchronously when first needed: most processes never need them. Each file
 * exports one text with these lines:
 *
 *     @ apps.v1                                        prefix of the types below
 *     Deployment: Keeps equal pods running.            a type with its text, which may be empty
 *     RollingUpdateDeployment, Other: Bounds of ...    several types with the same text and fields
 *       maxSurge: How many pods more ...               a field of the types above (two spaces)
 *           goes on here                               continuation of the line above (four or more spaces)
 *
 * kubectl prints the text of a field, and below it that of its type. So a type has a text only if it adds
 * information, while kinds always have one.
 *
 * The type `*` stands for all types and `*List` for all lists, for fields with the same meaning everywhere.
 * `npm run generate` finds new files and groups.
 */
const require: (file: string) => unknown = createRequire(import.meta.url);

/** `apps.v1.Deployment` or `apps.v1.DeploymentSpec/replicas`, with its text. */
export type DescriptionEntry = readonly [key: string, text: string];

const loaded = new Map<string, ReadonlyMap<string, string>>();

/**
 * Returns the text for a key. It loads only files of the key's group, and keeps them in memory. Loading all
 * files at once would block the event loop for about 15 ms.
 */
export function textOf(key: string): string | undefined {
  for (const file of textFiles.get(groupOfKey(key)) ?? []) {
    const texts = loaded.get(file) ?? new Map(textsOfFile(file));
    loaded.set(file, texts);
    if (texts.has(key)) return texts.get(key);
  }
  return undefined;
}

/** Returns `apps` for `apps.v1.Deployment`, and `*List` for `*List/items`. */
export function groupOfKey(key: string): string {
  return /^[^./]*/.exec(key)?.[0] ?? '';
}

/** Returns all texts, file by file. Repeated keys are kept. */
export function readTexts(): readonly DescriptionEntry[] {
  return [...new Set([...textFiles.values()].flat())].flatMap(textsOfFile);
}

/** `name` has no extension. */
export function textsOfFile(name: string): readonly DescriptionEntry[] {
  const text = require(`./${name}.cjs`);
  if (typeof text !== 'string') throw new Error(`descriptions/${name}.cts does not export a text`);
  return parseTexts(text);
}

export function parseTexts(area: string): readonly DescriptionEntry[] {
  const found: DescriptionEntry[] = [];
  let prefix = '';
  let types: readonly string[] = [];
  for (const line of logicalLines(area)) {
    if (line.startsWith('@ ')) {
      prefix = `${line.slice(2)}.`;
      continue;
    }
    const colon = line.indexOf(':');
    if (colon < 0) throw new Error(`a description has no colon: ${line}`);
    const name = line.slice(0, colon);
    const text = line.slice(colon + 1).trim();
    if (line.startsWith('  ')) {
      found.push(...types.map((type): DescriptionEntry => [`${type}/${name.trim()}`, text]));
    } else {
      types = name.split(', ').map((type) => (type.startsWith('*') ? type : prefix + type));
      if (text !== '') found.push(...types.map((type): DescriptionEntry => [type, text]));
    }
  }
  return found;
}

/** Joins continued lines and removes empty ones. */
function logicalLines(area: string): readonly string[] {
  return area
    .replaceAll(/\n {4,}/g, ' ')
    .split('\n')
    .filter((line) => line !== '');
}
