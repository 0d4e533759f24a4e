import type { FieldError } from '../contract.js';
import { formatGoFloat } from '../go/scalars.js';
import { jsonText } from '../json/exact-json.js';
import { deepEqual, isObject, type JsonObject } from '../json/json.js';
import { fieldErrors } from '../status-errors.js';
import { compilePattern } from '../values/regex.js';
import { isKnownFormat, matchesFormat } from './formats.js';
import {
  additionalPropertiesOf,
  findOldItem,
  isIntOrString,
  isUnchangedValue,
  itemsOf,
  preservesUnknownFields,
  propertiesOf,
  propertyOf,
  type Schema,
} from './model.js';

/**
 * Errors, and the number of schemas that matched. If all branches of anyOf or oneOf fail, the errors of the
 * branch with the most matches are reported.
 */
interface CheckResult {
  readonly errors: FieldError[];
  matchCount: number;
}

/**
 * Checks a custom resource's value against its OpenAPI schema, with the messages and the order of Kubernetes'
 * validator (kube-openapi, pkg/validation/validate). `old` is the value before an update. Errors in unchanged
 * values are ignored (ratcheting, KEP-4008).
 */
export function schemaValueErrors(schema: Schema, value: unknown, old?: unknown): FieldError[] {
  return checkValue(schema, value, '', old).errors;
}

function checkValue(schema: Schema, value: unknown, path: string, old: unknown): CheckResult {
  if (old !== undefined && isUnchangedValue(schema, value, old)) return { errors: [], matchCount: 1 };
  const result: CheckResult = { errors: [], matchCount: 0 };
  checkType(schema, value, path, result);
  if (value !== null) checkAlternatives(schema, value, path, result);
  if (typeof value === 'string') checkString(schema, value, path, result);
  if (typeof value === 'number' || typeof value === 'bigint') checkNumber(schema, value, path, result);
  if (Array.isArray(value)) checkList(schema, value, path, old, result);
  checkEnum(schema, value, path, result);
  if (isObject(value)) checkObject(schema, value, path, old, result);
  result.matchCount += 1;
  return result;
}

function typesOf(schema: Schema): readonly string[] {
  if (isIntOrString(schema)) return ['integer', 'string'];
  return schema.type === undefined || schema.type === '' ? [] : [schema.type];
}

export function jsonTypeOf(value: unknown): string {
  if (value === null) return 'null';
  if (Array.isArray(value)) return 'array';
  if (typeof value === 'bigint') return 'integer';
  if (typeof value === 'number') return Number.isInteger(value) ? 'integer' : 'number';
  return typeof value;
}

function checkType(schema: Schema, value: unknown, path: string, { errors }: CheckResult): void {
  const types = typesOf(schema);
  const actual = jsonTypeOf(value);
  if (types.length === 0 || (value === null && schema.nullable === true)) return;
  if (types.includes(actual) || (actual === 'integer' && types.includes('number'))) return;
  const { format = '' } = schema;
  const goFormat = isKnownFormat(format) ? goFormats[actual] : undefined;
  errors.push(
    goFormat === undefined ? typeError(path, types.join(','), actual) : typeError(path, format, goFormat),
  );
}

/**
 * If a field declares a format, Kubernetes' type error names the format of the actual value instead of its
 * type. This table gives that format for each JSON type.
 */
const goFormats: Readonly<Record<string, string>> = {
  integer: 'int64',
  number: 'float64',
  boolean: '',
  object: '',
};

function typeError(path: string, expected: string, actual: string): FieldError {
  const quotedValue = JSON.stringify(actual);
  return {
    reason: 'FieldValueTypeInvalid',
    field: displayPath(path),
    message: `Invalid value: ${quotedValue}: ${path} in body must be of type ${expected}: ${quotedValue}`,
  };
}

function invalidValueError(path: string, value: unknown, detail: string): FieldError {
  return fieldErrors.invalid(displayPath(path), value, `${path} in body ${detail}`);
}

/** Kubernetes prints this for an empty path. */
const noPath = '<nil>';

function displayPath(path: string): string {
  return path === '' ? noPath : path;
}

/** Like in Kubernetes, these errors have no field: the path is in the message. */
function compositeError(path: string, detail: string): FieldError {
  return { reason: 'FieldValueInvalid', field: noPath, message: `Invalid value: "": "${path}" ${detail}` };
}

function mergeResult(result: CheckResult, nestedResult: CheckResult): void {
  result.errors.push(...nestedResult.errors);
  result.matchCount += nestedResult.matchCount;
}

/** Checks anyOf, oneOf, allOf and not. Like in Kubernetes, unchanged values are checked too. */
function checkAlternatives(schema: Schema, value: unknown, path: string, result: CheckResult): void {
  const { errors } = result;
  const { allOf = [], not } = schema;
  const oneOf = schema.oneOf ?? [];
  const anyOf = schema.anyOf ?? [];
  if (anyOf.length > 0) {
    const results = anyOf.map((branch) => checkValue(branch, value, path, undefined));
    const firstValid = results.find((outcome) => outcome.errors.length === 0);
    if (firstValid === undefined)
      errors.push(compositeError(path, 'must validate at least one schema (anyOf)'));
    mergeResult(result, firstValid ?? bestMatch(results));
  }
  if (oneOf.length > 0) {
    const results = oneOf.map((branch) => checkValue(branch, value, path, undefined));
    const validResults = results.filter((outcome) => outcome.errors.length === 0);
    const [firstValid] = validResults;
    if (validResults.length !== 1) {
      const countText =
        validResults.length === 0 ? 'Found none valid' : `Found ${validResults.length} valid alternatives`;
      errors.push(compositeError(path, `must validate one and only one schema (oneOf). ${countText}`));
    }
    if (firstValid === undefined) mergeResult(result, bestMatch(results));
    else if (validResults.length === 1) mergeResult(result, firstValid);
  }
  if (allOf.length > 0) {
    const results = allOf.map((branch) => checkValue(branch, value, path, undefined));
    for (const outcome of results) mergeResult(result, outcome);
    const failureCount = results.filter((outcome) => outcome.errors.length > 0).length;
    const suffix = failureCount === results.length ? '. None validated' : '';
    if (failureCount > 0) errors.push(compositeError(path, `must validate all the schemas (allOf)${suffix}`));
  }
  if (not !== undefined && checkValue(not, value, path, undefined).errors.length === 0)
    errors.push(compositeError(path, 'must not validate the schema (not)'));
}

function bestMatch(results: readonly CheckResult[]): CheckResult {
  return results.reduce(
    (best, outcome) => (outcome.matchCount > best.matchCount ? outcome : best),
    results[0] ?? { errors: [], matchCount: 0 },
  );
}

function checkString(schema: Schema, text: string, path: string, { errors }: CheckResult): void {
  const { maxLength, minLength, pattern, format } = schema;
  const length = maxLength === undefined && minLength === undefined ? 0 : [...text].length;
  if (maxLength !== undefined && length > maxLength)
    errors.push(fieldErrors.tooLong(displayPath(path), maxLength));
  else if (minLength !== undefined && length < minLength)
    errors.push(invalidValueError(path, text, `should be at least ${minLength} chars long`));
  else if (pattern !== undefined && pattern !== '' && !compilePattern(pattern).test(text))
    errors.push(invalidValueError(path, text, `should match '${pattern}'`));
  if (format !== undefined && !matchesFormat(format, text)) errors.push(typeError(path, format, text));
}

function checkNumber(schema: Schema, value: number | bigint, path: string, { errors }: CheckResult): void {
  const { multipleOf, maximum, minimum, exclusiveMaximum = false, exclusiveMinimum = false } = schema;
  const formatLimit = (limit: number) => (jsonTypeOf(value) === 'integer' ? limit : formatGoFloat(limit));
  if (multipleOf !== undefined && !isMultiple(Number(value), multipleOf))
    errors.push(invalidValueError(path, value, `should be a multiple of ${formatLimit(multipleOf)}`));
  if (minimum !== undefined && (exclusiveMinimum ? value <= minimum : value < minimum))
    errors.push(
      invalidValueError(
        path,
        value,
        `should be greater than ${exclusiveMinimum ? '' : 'or equal to '}${formatLimit(minimum)}`,
      ),
    );
  if (maximum !== undefined && (exclusiveMaximum ? value >= maximum : value > maximum))
    errors.push(
      invalidValueError(
        path,
        value,
        `should be less than ${exclusiveMaximum ? '' : 'or equal to '}${formatLimit(maximum)}`,
      ),
    );
}

/** Allows for rounding, so that 0.3 is a multiple of 0.1. */
function isMultiple(value: number, divisor: number): boolean {
  const quotient = value / divisor;
  return Math.abs(quotient - Math.round(quotient)) <= 1e-9 * Math.max(1, Math.abs(quotient));
}

function checkList(
  schema: Schema,
  list: readonly unknown[],
  path: string,
  old: unknown,
  result: CheckResult,
): void {
  const itemSchema = itemsOf(schema);
  if (itemSchema !== undefined)
    for (const [at, item] of list.entries())
      mergeResult(result, checkValue(itemSchema, item, `${path}[${at}]`, findOldItem(schema, old, item)));
  const { minItems, maxItems } = schema;
  if (minItems !== undefined && list.length < minItems)
    result.errors.push(invalidValueError(path, list.length, `should have at least ${minItems} items`));
  if (maxItems !== undefined && list.length > maxItems)
    result.errors.push(fieldErrors.tooMany(displayPath(path), list.length, maxItems));
}

function checkEnum(schema: Schema, value: unknown, path: string, { errors }: CheckResult): void {
  const values = schema.enum ?? [];
  if (values.length === 0 || values.some((allowed) => deepEqual(allowed, value))) return;
  const supportedValues = values.map((allowed) =>
    typeof allowed === 'string' ? allowed : jsonText(allowed),
  );
  errors.push(fieldErrors.notSupported(displayPath(path), value, supportedValues));
}

function checkObject(
  schema: Schema,
  object: JsonObject,
  path: string,
  old: unknown,
  result: CheckResult,
): void {
  const { errors } = result;
  const { minProperties, maxProperties, required = [] } = schema;
  const propertyCount = Object.keys(object).length;
  if (minProperties !== undefined && propertyCount < minProperties)
    errors.push(invalidValueError(path, propertyCount, `should have at least ${minProperties} properties`));
  if (maxProperties !== undefined && propertyCount > maxProperties)
    errors.push(fieldErrors.tooMany(displayPath(path), propertyCount, maxProperties));
  const fieldPath = (name: string) => (path === '' ? name : `${path}.${name}`);
  const mapValueSchema = additionalPropertiesOf(schema);
  const oldObject = isObject(old) ? old : {};
  if (schema.additionalProperties === false && !preservesUnknownFields(schema))
    for (const name of Object.keys(object))
      if (propertyOf(schema, name) === undefined)
        errors.push(
          fieldErrors.invalid(displayPath(path), name, `${fieldPath(name)} in body is a forbidden property`),
        );
  for (const [name, property] of propertiesOf(schema))
    if (Object.hasOwn(object, name))
      mergeResult(result, checkValue(property, object[name], fieldPath(name), oldObject[name]));
  if (mapValueSchema !== undefined)
    for (const [name, value] of Object.entries(object))
      if (propertyOf(schema, name) === undefined)
        mergeResult(result, checkValue(mapValueSchema, value, fieldPath(name), oldObject[name]));
  for (const name of required)
    if (!Object.hasOwn(object, name)) errors.push(fieldErrors.required(fieldPath(name)));
}
