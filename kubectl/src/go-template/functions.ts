import { getField, goText, isObject } from '@kubelab/api';
import { templateError } from './parse.js';

export const isTrue = (value: unknown): boolean =>
  typeof value === 'object' && value !== null ? Object.keys(value).length > 0 : Boolean(value);

function indexInto(value: unknown, key: unknown): unknown {
  if (isObject(value) && typeof key === 'string') return getField(value, key);
  if (Array.isArray(value) && typeof key === 'number' && key in value) return value[key];
  throw templateError(
    `cannot look up the index ${goText(key)}: a map needs a string, and a list needs a number within its range`,
  );
}

function isLess(a: unknown, b: unknown): boolean {
  if (typeof a === 'string' && typeof b === 'string') return a < b;
  if (typeof a === 'number' && typeof b === 'number') return a < b;
  throw templateError('incompatible types for comparison');
}

function isEqual(a: unknown = null, b: unknown = null): boolean {
  if (a === null || b === null || (typeof a === typeof b && typeof a !== 'object')) return a === b;
  throw templateError('incompatible types for comparison');
}

function formatVerb(verb: string, value: unknown): string {
  const isText = typeof value === 'string';
  if (verb === 'q' && isText) return JSON.stringify(value);
  const matchesType = { v: true, s: isText, d: Number.isInteger(value), t: typeof value === 'boolean' }[verb];
  if (matchesType) return goText(value);
  throw templateError(`%${verb} does not match the value's type; %v accepts any type`);
}

function printf(format: unknown, ...values: unknown[]): string {
  const text = String(format).replace(
    /%(-?)([1-9]\d{0,2})?(.?)/gs,
    (_all, leftAlignFlag: string, width = '0', verb = '') => {
      if (verb === '%') return verb;
      if (values.length === 0) throw templateError('printf has too few values');
      return formatVerb(verb, values.shift())[leftAlignFlag ? 'padEnd' : 'padStart'](Number(width));
    },
  );
  if (values.length > 0) throw templateError('printf has too many values');
  return text;
}

/** The functions that a template of `-o go-template` can call, modelled on Go's text/template. */
export const templateFunctions = new Map(
  Object.entries<(...values: unknown[]) => unknown>({
    true: () => true,
    false: () => false,
    nil: () => null,
    not: (value) => !isTrue(value),
    eq: (a, ...others) => others.some((b) => isEqual(a, b)),
    ne: (a, b) => !isEqual(a, b),
    lt: isLess,
    le: (a, b) => !isLess(b, a),
    gt: (a, b) => isLess(b, a),
    ge: (a, b) => !isLess(a, b),
    index: (value, ...keys) => keys.reduce(indexInto, value),
    len: (value) => {
      if (typeof value === 'string') return Buffer.byteLength(value);
      if (typeof value === 'object' && value !== null) return Object.keys(value).length;
      throw templateError(`${goText(value)} has no length`);
    },
    printf,
    println: (...values) => `${values.map(goText).join(' ')}\n`,
    print: (...values) =>
      values
        .map(
          (value, index) =>
            (index === 0 || [typeof value, typeof values[index - 1]].includes('string') ? '' : ' ') +
            goText(value),
        )
        .join(''),
    base64decode: (value) => {
      if (typeof value !== 'string' || value.length % 4 !== 0 || /[^A-Za-z\d+/=]/.test(value))
        throw templateError('base64decode needs a base64 string');
      return Buffer.from(value, 'base64').toString();
    },
  }),
);
