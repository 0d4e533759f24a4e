import type { JSONSchemaProps } from '../generated/types.js';
import { jsonText } from '../json/exact-json.js';
import { isObject, type JsonObject } from '../json/json.js';

/**
 * The schema of a CustomResourceDefinition. The decoder has checked it, except for the type of fields that
 * may contain a schema or another value.
 */
export type Schema = JSONSchemaProps;

function isSchema(value: unknown): value is Schema {
  return isObject(value);
}

/** The schema of an array's items. Validation rejects definitions with a list of schemas. */
export function itemsOf(schema: Schema): Schema | undefined {
  return isSchema(schema.items) ? schema.items : undefined;
}

/** The schema of a map's values. Undefined if additionalProperties is a boolean. */
export function additionalOf(schema: Schema): Schema | undefined {
  return isSchema(schema.additionalProperties) ? schema.additionalProperties : undefined;
}

/** Ignores inherited properties, so that `constructor` is an ordinary name. */
export function propertyOf(schema: Schema, name: string): Schema | undefined {
  const { properties } = schema;
  return properties !== undefined && Object.hasOwn(properties, name) ? properties[name] : undefined;
}

export function propertiesOf(schema: Schema): [string, Schema][] {
  return Object.entries(schema.properties ?? {});
}

export function isIntOrString(schema: Schema): boolean {
  return schema['x-kubernetes-int-or-string'] === true;
}

export function preservesUnknown(schema: Schema): boolean {
  return schema['x-kubernetes-preserve-unknown-fields'] === true;
}

export function isEmbedded(schema: Schema): boolean {
  return schema['x-kubernetes-embedded-resource'] === true;
}

/** Returns the keys that identify an item of a map list, with defaults for absent ones. */
export function listKeyOf(schema: Schema, item: JsonObject): JsonObject {
  const items = itemsOf(schema);
  const keys = schema['x-kubernetes-list-map-keys'] ?? [];
  return Object.fromEntries(
    keys.flatMap((key) => {
      const value = item[key] ?? (items === undefined ? undefined : propertyOf(items, key)?.default);
      return value === undefined ? [] : [[key, value]];
    }),
  );
}

/**
 * Returns the previous value of an item of a map list. Other lists have no keys, so the result is undefined.
 */
export function oldItem(schema: Schema, old: unknown, item: unknown): unknown {
  if (schema['x-kubernetes-list-type'] !== 'map' || !Array.isArray(old) || !isObject(item)) return undefined;
  const key = keyText(schema, item);
  return old.find((oldItem) => isObject(oldItem) && keyText(schema, oldItem) === key);
}

function keyText(schema: Schema, item: JsonObject): string {
  return jsonText(Object.entries(listKeyOf(schema, item)));
}
