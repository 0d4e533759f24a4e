import { isObject } from '../json/json.js';
import { type Field, type FieldType, objectType, type ScalarType, schemalessType } from '../schema.js';
import { itemKey, pathText } from './field-set.js';
import { goText } from './go-text.js';

/** An error names at most this many values. */
const messagesMax = 100;

/**
 * Returns a message for each value with a wrong type in a server-side apply request. The wording matches
 * Kubernetes' structured-merge-diff library.
 */
export function typeMismatchMessages(typeName: string, appliedObject: unknown): string[] {
  return findTypeMismatches({ is: 'object', name: typeName }, undefined, appliedObject, '').slice(
    0,
    messagesMax,
  );
}

function findTypeMismatches(
  type: FieldType,
  field: Field | undefined,
  value: unknown,
  path: string,
): string[] {
  if (value === null || type === schemalessType) return [];
  if (type.is === 'scalar') {
    const text = scalarMismatch(type.scalar, value);
    return text === undefined ? [] : [`${path}: ${text}`];
  }
  if (type.is === 'list') {
    if (!Array.isArray(value)) return [`${path}: expected list, got &{${goText(value)}}`];
    return value.flatMap((item, at) => {
      const isKeyed = field?.listType === 'map' && isObject(item);
      return findTypeMismatches(
        type.of,
        undefined,
        item,
        path + (isKeyed ? pathText([itemKey(field, item)]) : `[${at}]`),
      );
    });
  }
  if (!isObject(value)) return [`${path}: expected map, got &{${goText(value)}}`];
  return Object.entries(value).flatMap(([name, item]) => {
    if (type.is === 'map') return findTypeMismatches(type.of, undefined, item, `${path}.${name}`);
    const childField = objectType(type.name).get(name);
    return childField === undefined
      ? []
      : findTypeMismatches(childField.type, childField, item, `${path}.${name}`);
  });
}

function scalarMismatch(scalar: ScalarType, value: unknown): string | undefined {
  const isNumeric = typeof value === 'number' || typeof value === 'bigint';
  if (['int32', 'int64', 'number'].includes(scalar) && !isNumeric)
    return `expected numeric (int or float), got ${goTypeOf(value)}`;
  if (scalar === 'boolean' && typeof value !== 'boolean') return `expected boolean, got &{${goText(value)}}`;
  if (['string', 'bytes'].includes(scalar) && typeof value !== 'string')
    return `expected string, got &value.valueUnstructured{Value:${goText(value)}}`;
  return undefined;
}

function goTypeOf(value: unknown): string {
  if (typeof value === 'object') return Array.isArray(value) ? '[]interface {}' : 'map[string]interface {}';
  return typeof value === 'boolean' ? 'bool' : 'string';
}
