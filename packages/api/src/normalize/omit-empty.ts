import { isObject, type JsonObject } from '../json/json.js';
import { type FieldType, objectType } from '../schema.js';

/**
 * Removes empty optional lists and maps, in place, because Go's `omitempty` omits them when
 * Kubernetes stores an object. Call this after defaulting, which may distinguish an empty list from a
 * missing one.
 */
export function omitEmpty(typeName: string, object: JsonObject): void {
  const fields = objectType(typeName);
  for (const name in object) {
    const value = object[name];
    // An empty managedFields has a meaning: it resets the ownership of fields.
    const field = typeof value !== 'object' || name === 'managedFields' ? undefined : fields.get(name);
    if (field === undefined) continue;
    omitInside(field.type, value);
    if (!field.required && isEmptyContainer(field.type, value)) delete object[name];
  }
}

function omitInside(type: FieldType, value: unknown): void {
  if (type.is === 'object' && isObject(value)) omitEmpty(type.name, value);
  if (type.is !== 'list' && type.is !== 'map') return;
  if (type.of.is === 'scalar' || typeof value !== 'object' || value === null) return;
  for (const item of Array.isArray(value) ? value : Object.values(value)) omitInside(type.of, item);
}

function isEmptyContainer(type: FieldType, value: unknown): boolean {
  if (type.is === 'list') return Array.isArray(value) && value.length === 0;
  return type.is === 'map' && isObject(value) && Object.keys(value).length === 0;
}
