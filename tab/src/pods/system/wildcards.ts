import { translateBracket } from './brackets.js';
import type { Task } from './contract.js';
import { ProgramError, UnsupportedError } from './errors.js';
import { compileRe2, escapeRegex } from './regex.js';
import { Scanner } from './scanner.js';
import { resolvePath } from './task.js';

const pathsMax = 2_000;

/** Escapes every character that has a meaning in a pattern, in a bracket expression or after `${NAME/`. */
export const escapeWildcards = (text: string): string => text.replace(/[\\*?[\]!^#%:=.-]/g, '\\$&');

const withoutEscapes = (pattern: string): string => pattern.replace(/\\(.)/gs, '$1');
const hasWildcards = (pattern: string): boolean => /[*?]|^[^[]*\[.*\]/s.test(pattern.replace(/\\./gs, '_'));
const takeEscape = (scanner: Scanner): string | undefined => scanner.take(/\\./suy)?.slice(1);

/** Translates `*`, `?` and `[a-z]` to RE2. A backslash makes a character literal. */
export function wildcardToRegex(pattern: string, starRegex = '.*'): string {
  const scanner = new Scanner(pattern);
  let source = '';
  while (!scanner.isAtEnd) {
    if (scanner.accept(/\*+/y)) source += starRegex;
    else if (scanner.accept(/\?/y)) source += '.';
    else if (scanner.accept(/\[/y)) source += bracketToRegex(scanner);
    else if (scanner.lookingAt(/\\$/y)) throw new UnsupportedError('a pattern that ends with a backslash');
    else source += escapeRegex(takeEscape(scanner) ?? scanner.next() ?? '');
  }
  return source;
}

function bracketToRegex(scanner: Scanner): string {
  const source = translateBracket(scanner, { negation: /[!^]/y, takeEscape });
  if (source === undefined) throw new UnsupportedError('an unmatched [ in a pattern');
  return source;
}

export function matchesWildcards(pattern: string, text: string): boolean {
  return compileRe2(`(?s)^${wildcardToRegex(pattern)}$`).test(text);
}

/** Returns the paths that match, in sorted order. A pattern without wildcards matches nothing. */
export function matchingPaths(task: Task, pattern: string): string[] {
  if (!hasWildcards(pattern)) return [];
  const { files } = task.system;
  let folders = [''];
  for (const segment of pattern.split('/')) {
    folders = folders.flatMap((folder) =>
      matchingNames(task, folder, segment).map((name) => `${folder}${name}/`),
    );
    if (folders.length > pathsMax) throw new ProgramError(`a pattern may match at most ${pathsMax} paths`, 2);
  }
  const exists = (path: string) =>
    path.endsWith('/')
      ? files.list(resolvePath(task, path)) !== undefined
      : files.exists(resolvePath(task, path));
  return folders
    .map((folder) => folder.slice(0, -1))
    .filter(exists)
    .sort();
}

function matchingNames(task: Task, folder: string, segment: string): string[] {
  if (!hasWildcards(segment)) return [withoutEscapes(segment)];
  // Filter by the literal prefix first. Flags and JSONPath arguments often look like patterns, and this
  // avoids compiling a regex for them.
  const prefix = withoutEscapes(/^(?:\\.|[^*?[\\])*/s.exec(segment)?.[0] ?? '');
  return (task.system.files.list(resolvePath(task, folder)) ?? [])
    .filter((name) => name.startsWith(prefix) && (prefix !== '' || !name.startsWith('.')))
    .filter((name) => matchesWildcards(segment, name));
}
