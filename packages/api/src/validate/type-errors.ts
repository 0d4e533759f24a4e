import type { FieldError } from '../contract.js';
import { isObject, type JsonObject } from '../json/json.js';
import type { TextFormat } from '../rules/contract.js';
import { rulesOf, shortType } from '../rules/index.js';
import { type FieldType, objectType } from '../schema.js';
import type { SelectorLike } from '../selectors/selectors.js';
import { fieldErrors } from '../status-errors.js';
import { selectorErrors } from './common.js';
import { errorsOfEach } from './error-lists.js';
import { formatErrors } from './formats.js';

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

/** Checks the required fields, enums, ranges and formats of one type, and of the types in its fields. */
export function typeErrors(
  typeName: string,
  object: JsonObject,
  path: string,
  special: SpecialChecks = common,
): FieldError[] {
  const findings: Findings = { errors: [], special };
  checkObject(findings, typeName, object, path);
  return findings.errors;
}

/** All steps add to one list, because nearly all of their own lists would be empty. */
interface Findings {
  readonly errors: FieldError[];
  readonly special: SpecialChecks;
}

function add({ errors }: Findings, found: readonly FieldError[]): void {
  for (const error of found) errors.push(error);
}

function checkObject(findings: Findings, typeName: string, object: JsonObject, path: string): void {
  for (const field of checksOf(typeName)) {
    const value = object[field.name];
    // Most fields are absent, or are scalars without rules.
    if (value === undefined && !field.isRequired && !field.isExpected) continue;
    const { name, type, values, range, format } = field;
    if (outside.has(name) && (path === '' || name === 'status' || name === 'metadata')) continue;
    const check = findings.special === common ? undefined : findings.special.fields[field.key];
    const isMissing = field.isRequired && isEmpty(value);
    if (!isMissing && type.is === 'scalar' && (values ?? range ?? format ?? check) === undefined) continue;
    const here = path === '' ? name : `${path}.${name}`;
    if (isMissing) findings.errors.push(fieldErrors.required(here));
    else if (value === undefined) checkValue(findings, type, {}, here);
    else {
      if (values !== undefined) add(findings, enumErrors(values, value, here));
      if (range !== undefined) add(findings, rangeErrors(range, value, here));
      if (format !== undefined && value !== '') add(findings, textErrors(format, value, here));
      if (check === undefined) checkValue(findings, type, value, here);
      else add(findings, check(value, here));
    }
  }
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
  readonly format: TextFormat | undefined;
  /** The field's key in SpecialChecks. */
  readonly key: string;
}

const checksByType = new Map<string, readonly FieldCheck[]>();

function checksOf(typeName: string): readonly FieldCheck[] {
  const known = checksByType.get(typeName);
  if (known !== undefined) return known;
  const { required, enums, ranges, formats } = rulesOf(typeName);
  const checks = [...objectType(typeName).values()].map(
    ({ name, type, required: isAlways }): FieldCheck => ({
      name,
      type,
      isRequired: required.includes(name),
      isExpected: (isAlways || name === 'spec') && type.is === 'object',
      values: enums[name],
      range: ranges[name],
      format: formats[name],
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

function checkValue(findings: Findings, type: FieldType, value: unknown, path: string): void {
  if (type.is === 'scalar') return;
  if (type.is === 'object') {
    if (!isObject(value)) return;
    const check = findings.special.types[shortType(type.name)];
    if (check === undefined) checkObject(findings, type.name, value, path);
    else add(findings, check(value, path));
    return;
  }
  if (type.of.is === 'scalar') return;
  if (type.is === 'list' && Array.isArray(value))
    for (let at = 0; at < value.length; at += 1) checkValue(findings, type.of, value[at], `${path}[${at}]`);
  if (type.is === 'map' && isObject(value))
    for (const key in value) checkValue(findings, type.of, value[key], `${path}[${key}]`);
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

function textErrors(format: TextFormat, value: unknown, path: string): FieldError[] {
  if (!Array.isArray(value)) return formatErrors(format, path, String(value));
  return errorsOfEach(value, (item, at) => formatErrors(format, `${path}[${at}]`, String(item)));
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
