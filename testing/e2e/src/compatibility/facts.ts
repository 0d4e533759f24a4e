import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { root } from '../cluster.js';

/**
 * For backward-compatibility tests: short statements about behaviour that users rely on, keyed by command or
 * route. Examples: `exit code 0`, `.ready: boolean`, `.kind = "kill"`. A version is compatible with a release
 * if it has all facts of that release, so additions pass.
 */
export type Facts = Record<string, readonly string[]>;

export const fixturesFolder: string = join(root, 'testing/e2e/fixtures/compatibility');

/**
 * Numbers in this range are recorded as epoch milliseconds, so that a change to seconds or to a duration is
 * detected.
 */
const epochMsRange = { min: 1.5e12, max: 5e12 };

/** Imports a module of a built checkout. Its types are unknown, because it may be another release. */
export function importFrom(checkout: string, path: string) {
  return import(pathToFileURL(join(checkout, path)).href);
}

export function findLostFacts(
  releasedFacts: readonly string[] = [],
  currentFacts: readonly string[] = [],
): string[] {
  return releasedFacts.filter((fact) => !currentFacts.includes(fact));
}

export interface JsonSelection {
  /** Paths whose values are the same on every machine. Other fields are compared by type. */
  readonly exactValuePaths?: RegExp;
  /** Paths that exist only on some machines, or with some timing. */
  readonly ignoredPaths?: RegExp;
  /**
   * The lower bound of each measured quantity, by path. The largest value must be less than 1,000 times the
   * bound, which detects a change of unit, such as from milliseconds to seconds.
   */
  readonly lowerBounds?: Readonly<Record<string, number>>;
}

/** These fields quote Kubernetes objects or API requests, so they can have any type. */
const untypedPaths = /\.(old|new|before|after|value|targetPort)\b/;

/**
 * Describes JSON documents as facts about each field path. All documents, and all items of a list, are merged
 * by path, so their number and order do not matter.
 */
export function jsonFacts(documents: readonly unknown[], selection: JsonSelection): string[] {
  const valuesByPath = new Map<string, Set<unknown>>();
  const visit = (value: unknown, path: string): void => {
    if (value === null || value === undefined || selection.ignoredPaths?.test(path)) return;
    valuesByPath.set(path, (valuesByPath.get(path) ?? new Set()).add(value));
    if (typeof value !== 'object') return;
    for (const [name, child] of Object.entries(value))
      visit(child, Array.isArray(value) ? `${path}[]` : `${path}.${name}`);
  };
  for (const document of documents) visit(document, '');
  return [
    ...new Set([...valuesByPath].flatMap(([path, values]) => pathFacts(path, [...values], selection))),
  ].sort();
}

function pathFacts(path: string, values: readonly unknown[], selection: JsonSelection): string[] {
  const typeOf = (value: unknown): string => (Array.isArray(value) ? 'list' : typeof value);
  const isEpochTime = (value: unknown): boolean =>
    path.endsWith('Ms') && typeof value === 'number' && value > epochMsRange.min && value < epochMsRange.max;
  const facts = values
    .filter((value) => typeOf(value) !== 'object')
    .map((value) => `${path}: ${isEpochTime(value) ? 'epoch milliseconds' : typeOf(value)}`);
  if (new Set(values.map(typeOf)).size === 1 && !untypedPaths.test(path)) facts.push(`${path} has one type`);
  if (selection.exactValuePaths?.test(path)) {
    const scalars = values.filter((value) => typeof value !== 'object');
    facts.push(...scalars.map((value) => `${path} = ${JSON.stringify(value)}`));
  }
  const lowerBound = selection.lowerBounds?.[path];
  if (lowerBound !== undefined) {
    const largest = Math.max(...values.map(Number));
    if (largest >= lowerBound && largest < lowerBound * 1_000)
      facts.push(`${path} is between ${lowerBound} and ${lowerBound * 1_000}`);
  }
  return facts;
}
