import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../cluster.js';

/**
 * What callers can rely on, by command or route: `exit code 0`, `.ready: boolean`, `.kind = "kill"`.
 * A version is compatible with a release if it has all facts of that release, so additions pass.
 */
export type Facts = Record<string, readonly string[]>;

export const fixtures: string = join(root, 'e2e/fixtures/compatibility');

/** Numbers in this range are times, which must not turn into durations or seconds. */
const epochMsRange = { min: 1.5e12, max: 5e12 };

export function releaseFolders(): string[] {
  const releases = join(fixtures, 'releases');
  return readdirSync(releases).map((release) => join(releases, release));
}

/** Returns the facts of all recorded releases. */
export function recordedFacts(file: 'declared.json' | 'observed.json'): Facts {
  const all: Facts = {};
  for (const folder of releaseFolders()) {
    const release: Facts = JSON.parse(readFileSync(join(folder, file), 'utf8'));
    for (const [subject, facts] of Object.entries(release))
      all[subject] = [...(all[subject] ?? []), ...facts];
  }
  return all;
}

export function lostFacts(recorded: readonly string[] = [], current: readonly string[] = []): string[] {
  return recorded.filter((fact) => !current.includes(fact));
}

export interface JsonSelection {
  /** Paths whose values are the same on every machine. Other fields are compared by type. */
  readonly values?: RegExp;
  /** Paths that exist only on some machines, or with some timing. */
  readonly skip?: RegExp;
}

/** Items of a list share one path, so their number and order do not matter. */
export function jsonFacts(value: unknown, selection: JsonSelection, path = ''): string[] {
  if (value === null || selection.skip?.test(path)) return [];
  if (Array.isArray(value)) {
    return [`${path}: list`, ...value.flatMap((item) => jsonFacts(item, selection, `${path}[]`))];
  }
  if (typeof value === 'object') {
    return Object.entries(value).flatMap(([name, part]) => jsonFacts(part, selection, `${path}.${name}`));
  }
  const isTime =
    path.endsWith('Ms') && typeof value === 'number' && value > epochMsRange.min && value < epochMsRange.max;
  const type = `${path}: ${isTime ? 'epoch milliseconds' : typeof value}`;
  return selection.values?.test(path) ? [type, `${path} = ${JSON.stringify(value)}`] : [type];
}
