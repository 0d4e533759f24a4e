import type { FieldError } from '../contract.js';
import { canonicalKey, isObject } from '../json/json.js';
import { fieldErrors } from '../status-errors.js';
import { additionalPropertiesOf, itemsOf, listKeyOf, propertyOf, type Schema } from './model.js';

/**
 * Enforces x-kubernetes-list-type in a custom resource: reports duplicate items in a `set` list, and
 * duplicate keys in a `map` list.
 */
export function listTypeErrors(schema: Schema, value: unknown, path: string): FieldError[] {
  if (Array.isArray(value)) {
    const itemSchema = itemsOf(schema);
    const nestedErrors =
      itemSchema === undefined
        ? []
        : value.flatMap((item, at) => listTypeErrors(itemSchema, item, `${path}[${at}]`));
    return [...duplicateErrors(schema, value, path), ...nestedErrors];
  }
  if (!isObject(value)) return [];
  const mapValueSchema = additionalPropertiesOf(schema);
  return Object.entries(value).flatMap(([name, item]) => {
    const property = propertyOf(schema, name);
    if (property !== undefined) return listTypeErrors(property, item, path === '' ? name : `${path}.${name}`);
    return mapValueSchema === undefined ? [] : listTypeErrors(mapValueSchema, item, `${path}[${name}]`);
  });
}

function duplicateErrors(schema: Schema, list: readonly unknown[], path: string): FieldError[] {
  const listType = schema['x-kubernetes-list-type'];
  if (listType !== 'set' && listType !== 'map') return [];
  const nonObjectIndex = listType === 'map' ? list.findIndex((item) => item !== null && !isObject(item)) : -1;
  if (nonObjectIndex >= 0)
    return [
      fieldErrors.invalid(
        `${path}[${nonObjectIndex}]`,
        list[nonObjectIndex],
        'must be an object for an array of list-type map',
      ),
    ];
  const countsByKey = new Map<string, number>();
  return list.flatMap((item, at) => {
    const key = listType === 'map' ? (isObject(item) ? listKeyOf(schema, item) : undefined) : item;
    if (key === undefined) return [];
    const keyText = canonicalKey(key);
    const timesSeen = countsByKey.get(keyText) ?? 0;
    countsByKey.set(keyText, timesSeen + 1);
    // Each duplicate is reported once, at its second occurrence.
    return timesSeen === 1 ? [fieldErrors.duplicate(`${path}[${at}]`, key)] : [];
  });
}
