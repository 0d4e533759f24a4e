// Compares the cluster's objects after a run with a fault against the same objects in fault-free runs.
// Objects are identified by ids that are stable across runs.

import type { Difference } from './contract.js';
import { findRandomPrefixes } from './names.js';
import type { State } from './state.js';

/** The states of one run at the end of a stage, and at the end of the stage before it. */
export interface Checkpoint {
  readonly now: State;
  readonly before: State;
}

const countNames = ['existence', 'creations', 'deletions'] as const;
const shownLengthMax = 100;
/**
 * Matches JSON strings of at least six characters. Shorter strings, and numbers such as Unix times, often
 * match by chance.
 */
const distinctiveString = /^"(?![\d.]+")[^"]{6}/;

function allEqual(values: readonly unknown[]): boolean {
  return values.every((value) => value === values[0]);
}

function changedObjectIdsOf(states: readonly State[]): string[] {
  return [...new Set(states.flatMap(({ changedObjectIds }) => [...changedObjectIds]))].sort();
}

function pathsOf(states: readonly State[], objectId: string): string[] {
  return [...new Set(states.flatMap((state) => [...state.fields(objectId).keys()]))].sort();
}

/**
 * Returns how `actual` differs from the fault-free `references`, wherever the references agree with each
 * other.
 */
export function compareCheckpoints(references: readonly Checkpoint[], actual: Checkpoint): Difference[] {
  const referenceStates = references.map(({ now }) => now);
  const objectIds = changedObjectIdsOf([...referenceStates, actual.now]);
  const comparableIds = objectIds.filter((objectId) =>
    allEqual([...referenceStates, actual.now].map((state) => state.counts(objectId).existence)),
  );
  return [
    ...objectIds.flatMap((objectId) => compareCounts(referenceStates, actual.now, objectId)),
    ...comparableIds.flatMap((objectId) => compareFields(referenceStates, actual.now, objectId)),
    ...compareRandomValues(references, actual, comparableIds),
  ];
}

/** Reports only the first count that differs, because the others follow from it. */
function compareCounts(referenceStates: readonly State[], actual: State, object: string): Difference[] {
  for (const name of countNames) {
    const counts = referenceStates.map((state) => state.counts(object)[name]);
    const [expectedCount, actualCount] = [counts[0] ?? 0, actual.counts(object)[name]];
    if (!allEqual(counts) || actualCount === expectedCount) continue;
    return [
      { in: name, object, path: '', text: `${object} ${countText(name, { expectedCount, actualCount })}` },
    ];
  }
  return [];
}

function countText(
  name: (typeof countNames)[number],
  { expectedCount, actualCount }: { expectedCount: number; actualCount: number },
): string {
  const formatTimes = (count: number) => (count === 1 ? 'once' : `${count} times`);
  if (name === 'existence' && actualCount === 0) return 'is missing';
  if (name === 'existence' && expectedCount === 0) return 'exists only with faults';
  const verb = { existence: 'exists', creations: 'was created', deletions: 'was deleted' }[name];
  return `${verb} ${formatTimes(actualCount)} instead of ${formatTimes(expectedCount)}`;
}

function compareFields(referenceStates: readonly State[], actual: State, object: string): Difference[] {
  const [firstPaths = new Set<string>(), secondPaths = firstPaths] = referenceStates.map(
    (state) => new Set(state.fields(object).keys()),
  );
  const randomPathPrefixes = findRandomPrefixes(firstPaths, secondPaths);
  return pathsOf([...referenceStates, actual], object).flatMap((path): Difference[] => {
    const values = referenceStates.map((state) => state.fields(object).get(path));
    const actualValue = actual.fields(object).get(path);
    if (values.includes(actualValue)) return [];
    if (!allEqual(values) && actualValue !== undefined) return [];
    if (values[0] === undefined && randomPathPrefixes.some((prefix) => path.startsWith(prefix))) return [];
    const isSecret = object.startsWith('secrets/') && path.startsWith('.data.');
    const text =
      isSecret || !allEqual(values)
        ? `${actualValue === undefined ? 'is absent' : 'has another value'}`
        : `is ${excerpt(actualValue, values[0])} instead of ${excerpt(values[0], actualValue)}`;
    return [{ in: 'field', object, path, text: `${object} ${path} ${text}` }];
  });
}

/** Shortens a long value to the part where it begins to differ from the other. */
function excerpt(value: string | undefined, other = ''): string {
  if (value === undefined) return 'absent';
  if (value.length <= shownLengthMax) return value;
  let commonLength = 0;
  while (commonLength < value.length && value[commonLength] === other[commonLength]) commonLength += 1;
  const start = Math.max(0, commonLength - shownLengthMax / 4);
  const end = start + shownLengthMax;
  return `${start > 0 ? '...' : ''}${value.slice(start, end)}${end < value.length ? '...' : ''}`;
}

interface FieldLocation {
  readonly stateKey: keyof Checkpoint;
  readonly object: string;
  readonly path: string;
}

/**
 * Random values, such as passwords, cannot be compared directly between runs. Instead, fields that share a
 * value in the fault-free runs must share one in this run, and a value that is unchanged by the stage in
 * those runs must be unchanged here.
 */
function compareRandomValues(
  references: readonly Checkpoint[],
  actual: Checkpoint,
  objectIds: readonly string[],
): Difference[] {
  const valueAt = (run: Checkpoint, { stateKey, object, path }: FieldLocation) =>
    run[stateKey].fields(object).get(path);
  const locations = (['before', 'now'] as const).flatMap((stateKey) =>
    objectIds.flatMap((object) =>
      pathsOf([actual[stateKey]], object).map((path) => ({ stateKey, object, path })),
    ),
  );
  const firstLocations = new Map<string, FieldLocation>();
  const differences: Difference[] = [];
  for (const location of locations) {
    const values = references.map((run) => valueAt(run, location) ?? '');
    if (allEqual(values) || !values.every((value) => distinctiveString.test(value))) continue;
    const key = values.join('\n');
    const firstLocation = firstLocations.get(key) ?? location;
    firstLocations.set(key, firstLocation);
    if (location.stateKey === 'before' || valueAt(actual, firstLocation) === valueAt(actual, location))
      continue;
    const { object, path } = location;
    const text =
      firstLocation.stateKey === 'before'
        ? 'has a new value; without faults it keeps the value from the previous step'
        : `differs from ${firstLocation.object} ${firstLocation.path}; without faults they are equal`;
    differences.push({ in: 'match', object, path, text: `${object} ${path} ${text}` });
  }
  return differences;
}

/** Names the counts and fields in which the states differ from each other. */
export function varyingFields(states: readonly State[]): string[] {
  return changedObjectIdsOf(states).flatMap((objectId) => {
    const count = countNames.find((name) => !allEqual(states.map((state) => state.counts(objectId)[name])));
    if (count === 'existence') return [`${objectId} (existence)`];
    const paths = pathsOf(states, objectId).filter(
      (path) => !allEqual(states.map((state) => state.fields(objectId).get(path))),
    );
    return [...(count === undefined ? [] : [`(${count})`]), ...paths].map((part) => `${objectId} ${part}`);
  });
}
