import type { FieldError } from '../contract.js';
import { isObject, type JsonObject } from '../json.js';
import { rulesOf, shortType } from '../rules/index.js';
import { type FieldType, objectType } from '../schema.js';
import type { SelectorLike } from '../selectors.js';
import { fieldErrors } from '../status-errors.js';
import { selectorErrors } from './common.js';
import { errorsOfEach } from './error-lists.js';

/** Functions for types and fields that the general rules do not cover. Keys are short type names. */
export interface SpecialChecks {
  readonly types: Readonly<Record<string, (value: JsonObject, path: string) => FieldError[]>>;
  readonly fields: Readonly<Record<string, (value: unknown, path: string) => FieldError[]>>;
}

/** Fields that do not belong to the desired state, or are checked elsewhere. */
const outside = new Set(['apiVersion', 'kind', 'metadata', 'status']);
const common: SpecialChecks = {
  types: { 'meta.v1.LabelSelector': (value, path) => selectorErrors(value as SelectorLike, path) },
  fields: {},
};

/** Checks the required fields, enums and ranges of one type, and of the types in its fields. */
export function typeErrors(
  typeName: string,
  object: JsonObject,
  path: string,
  special: SpecialChecks = common,
): FieldError[] {
  const errors: FieldError[] = [];
  const hasSpecialChecks = special !== common;
  for (const { name, type, isRequired, isExpected, values, range, key } of checksOf(typeName)) {
    const value = object[name];
    // Most fields are absent, or are scalars without rules.
    if (value === undefined && !isRequired && !isExpected) continue;
    if (outside.has(name) && (path === '' || name === 'status' || name === 'metadata')) continue;
    const check = hasSpecialChecks ? special.fields[key] : undefined;
    const isMissing = isRequired && isEmpty(value);
    if (!isMissing && type.is === 'scalar' && (values ?? range ?? check) === undefined) continue;
    const here = path === '' ? name : `${path}.${name}`;
    if (isMissing) errors.push(fieldErrors.required(here));
    else if (value === undefined) errors.push(...valueErrors(type, {}, here, special));
    else {
      if (values !== undefined) errors.push(...enumErrors(values, value, here));
      if (range !== undefined) errors.push(...rangeErrors(range, value, here));
      errors.push(...(check?.(value, here) ?? valueErrors(type, value, here, special)));
    }
  }
  return errors;
}

type Range = readonly [min: number, max?: number];

/** A field with its rules. */
interface FieldCheck {
  readonly name: string;
  readonly type: FieldType;
  readonly isRequired: boolean;
  /** If it is missing, it is checked like an empty object, so errors name its required fields. */
  readonly isExpected: boolean;
  readonly values: readonly string[] | undefined;
  readonly range: Range | undefined;
  /** The field's key in SpecialChecks. */
  readonly key: string;
}

const checksByType = new Map<string, readonly FieldCheck[]>();

function checksOf(typeName: string): readonly FieldCheck[] {
  const known = checksByType.get(typeName);
  if (known !== undefined) return known;
  const { required, enums, ranges } = rulesOf(typeName);
  const checks = [...objectType(typeName).values()].map(
    ({ name, type, required: isAlways }): FieldCheck => ({
      name,
      type,
      isRequired: required.includes(name),
      isExpected: (isAlways || name === 'spec') && type.is === 'object',
      values: enums[name],
      range: ranges[name],
      key: `${shortType(typeName)}.${name}`,
    }),
  );
  checksByType.set(typeName, checks);
  return checks;
}

function isEmpty(value: unknown): boolean {
  if (value === undefined || value === '') return true;
  if (Array.isArray(value)) return value.length === 0;
  return isObject(value) && Object.keys(value).length === 0;
}

function valueErrors(type: FieldType, value: unknown, path: string, special: SpecialChecks): FieldError[] {
  switch (type.is) {
    case 'scalar':
      return [];
    case 'list':
      return errorsOfEach(Array.isArray(value) ? value : [], (item, at) =>
        valueErrors(type.of, item, `${path}[${at}]`, special),
      );
    case 'map':
      return errorsOfEach(Object.entries(isObject(value) ? value : {}), ([key, item]) =>
        valueErrors(type.of, item, `${path}[${key}]`, special),
      );
    case 'object': {
      if (!isObject(value)) return [];
      const check = special.types[shortType(type.name)];
      return check === undefined ? typeErrors(type.name, value, path, special) : check(value, path);
    }
    default:
      return type satisfies never;
  }
}

function enumErrors(values: readonly string[], value: unknown, path: string): FieldError[] {
  if (!Array.isArray(value))
    return typeof value !== 'string' || values.includes(value)
      ? []
      : [fieldErrors.notSupported(path, value, values)];
  return errorsOfEach(value, (item, at) =>
    values.includes(String(item)) ? [] : [fieldErrors.notSupported(`${path}[${at}]`, item, values)],
  );
}

function rangeErrors(range: Range, value: unknown, path: string): FieldError[] {
  if (typeof value !== 'number') return [];
  const [min, max] = range;
  if (value >= min && (max === undefined || value <= max)) return [];
  const text =
    max !== undefined
      ? `must be between ${min} and ${max}, inclusive`
      : min === 1
        ? 'must be greater than 0'
        : `must be greater than or equal to ${min}`;
  return [fieldErrors.invalid(path, value, text)];
}
