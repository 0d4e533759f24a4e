import type { FieldCursor } from '../cursor.js';

export type Interval = readonly [from: number, to: number];

/** Returns the intervals in a text such as `1,3-5`, or an error message. */
function parseIndexes(text: string, completions: number): Interval[] | string {
  const intervals: Interval[] = [];
  let previousEnd = -1;
  for (const part of text.split(',')) {
    const [fromText = '', toText, ...extraParts] = part.split('-');
    if (extraParts.length > 0)
      return `the fragment "${part}" violates the requirement that an index interval can have at most two parts separated by '-'`;
    for (const bound of [fromText, ...(toText === undefined ? [] : [toText])])
      if (!/^\d+$/.test(bound)) return `cannot convert string to integer for index: "${bound}"`;
    const [from, to] = [Number(fromText), Number(toText ?? fromText)];
    for (const index of [from, to]) if (index >= completions) return `too large index: "${index}"`;
    if (from <= previousEnd) return `non-increasing order, previous: ${previousEnd}, current: ${from}`;
    if (toText !== undefined && to <= from) return `non-increasing order, previous: ${from}, current: ${to}`;
    intervals.push([from, to]);
    previousEnd = to;
  }
  return intervals;
}

/**
 * Parses an index list of an Indexed Job, such as `status.completedIndexes`. If the list is malformed,
 * reports an error and returns no intervals.
 */
export function parseAndCheckIndexes<T>(
  object: FieldCursor<T>,
  name: keyof T & string,
  completions: number,
): Interval[] {
  const field = object.at(name);
  const intervalsOrError = field.text === '' ? [] : parseIndexes(field.text, completions);
  if (typeof intervalsOrError !== 'string') return intervalsOrError;
  field.invalid(`error parsing ${name}: ${intervalsOrError}`);
  return [];
}
