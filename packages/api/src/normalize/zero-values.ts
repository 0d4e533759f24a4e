import { isObject, type JsonObject, setField } from '../json/json.js';
import type { FieldType } from '../schema.js';
import { goType, isZero } from './go-type.js';

const noFields: ReadonlySet<string> = new Set();
const skippedAtRoot: ReadonlySet<string> = new Set(['metadata', 'status']);

/**
 * Removes values that Kubernetes cannot distinguish from absent ones: an empty string, zero or false in a
 * field whose Go type is not a pointer. For example, Helm charts render `type: ""` to get the default value.
 * Metadata and status are not changed. Returns the same object if there are no such values.
 */
export function withoutZeros<T extends JsonObject>(typeName: string, object: T): T {
  return stripFields(typeName, object, skippedAtRoot) as T;
}

function stripFields(typeName: string, object: JsonObject, skippedFields = noFields): JsonObject {
  const fields = goType(typeName).fields;
  let result = object;
  for (const name in object) {
    const value = object[name];
    const isComposite = typeof value === 'object' && value !== null;
    if ((!isComposite && !isZero(value)) || skippedFields.has(name)) continue;
    const field = fields.get(name);
    if (field === undefined) continue;
    const isNonPointer = field.omitsZero || (field.unset === 'zero' && !field.required);
    if (!isComposite && !isNonPointer) continue;
    const strippedValue = isComposite ? stripValue(field.type, value) : undefined;
    if (strippedValue === value) continue;
    if (result === object) result = { ...object };
    if (strippedValue === undefined) delete result[name];
    else result[name] = strippedValue;
  }
  return result;
}

function stripValue(type: FieldType, value: unknown): unknown {
  if (type.is === 'object') return isObject(value) ? stripFields(type.name, value) : value;
  if (type.is === 'scalar' || type.of.is === 'scalar') return value;
  if (Array.isArray(value)) {
    let items: unknown[] = value;
    for (let at = 0; at < value.length; at += 1) {
      const item = stripValue(type.of, value[at]);
      if (item === value[at]) continue;
      if (items === value) items = [...value];
      items[at] = item;
    }
    return items;
  }
  if (!isObject(value)) return value;
  let map = value;
  for (const key in value) {
    const item = stripValue(type.of, value[key]);
    if (item === value[key]) continue;
    if (map === value) map = { ...value };
    setField(map, key, item);
  }
  return map;
}
