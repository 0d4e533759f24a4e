import type { JSONSchemaProps } from '../generated/types.js';
import { jsonText } from '../json/exact-json.js';
import { deepEqual, getField, isObject, type JsonObject } from '../json/json.js';

/**
 * The schema of a CustomResourceDefinition. The accessors below narrow the fields that can hold either a
 * schema or another value, such as `items`.
 */
export type Schema = JSONSchemaProps;

function isSchema(value: unknown): value is Schema {
  return isObject(value);
}

/** The schema of an array's items. Validation rejects CRDs with a list of schemas. */
export function itemsOf(schema: Schema): Schema | undefined {
  return isSchema(schema.items) ? schema.items : undefined;
}

/** The schema of a map's values. Undefined if additionalProperties is a boolean. */
export function additionalPropertiesOf(schema: Schema): Schema | undefined {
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

export function preservesUnknownFields(schema: Schema): boolean {
  return schema['x-kubernetes-preserve-unknown-fields'] === true;
}

export function isEmbeddedResource(schema: Schema): boolean {
  return schema['x-kubernetes-embedded-resource'] === true;
}

/** Returns the keys that identify an item of a map list, using the schema's default for an absent key. */
export function listKeyOf(schema: Schema, item: JsonObject): JsonObject {
  const itemSchema = itemsOf(schema);
  const keys = schema['x-kubernetes-list-map-keys'] ?? [];
  return Object.fromEntries(
    keys.toSorted().flatMap((key) => {
      const value =
        item[key] ?? (itemSchema === undefined ? undefined : propertyOf(itemSchema, key)?.default);
      return value === undefined ? [] : [[key, value]];
    }),
  );
}

/**
 * Returns the previous value of an item of a map list. Other lists have no keys, so the result is undefined.
 */
export function findOldItem(schema: Schema, old: unknown, item: unknown): unknown {
  if (schema['x-kubernetes-list-type'] !== 'map' || !Array.isArray(old) || !isObject(item)) return undefined;
  const key = keyText(schema, item);
  return old.find((oldItem) => isObject(oldItem) && keyText(schema, oldItem) === key);
}

function keyText(schema: Schema, item: JsonObject): string {
  return jsonText(Object.entries(listKeyOf(schema, item)));
}

/** Returns the direct subschemas of a schema, each with its relative path. */
export function childSchemas(schema: Schema): [string, Schema][] {
  const schemas: [string, Schema][] = [];
  const addChild = (relativePath: string, subschema: Schema | undefined) =>
    subschema && schemas.push([relativePath, subschema]);
  addChild('additionalProperties', additionalPropertiesOf(schema));
  for (const [name, property] of propertiesOf(schema)) addChild(`properties[${name}]`, property);
  addChild('not', schema.not);
  for (const name of ['allOf', 'oneOf', 'anyOf'] as const)
    for (const [at, branch] of schema[name]?.entries() ?? []) addChild(`${name}[${at}]`, branch);
  addChild('items', itemsOf(schema));
  return schemas;
}

/** Returns a schema and all schemas below it. */
export function allSchemas(root: Schema): Schema[] {
  const schemas = [root];
  for (const schema of schemas) for (const [, subschema] of childSchemas(schema)) schemas.push(subschema);
  return schemas;
}

/**
 * Whether an update leaves a value as it is, so that its validation errors are ignored (ratcheting,
 * KEP-4008). The order of a map list is ignored. An object with a field that the schema does not describe
 * always counts as changed.
 */
export function isUnchangedValue(schema: Schema, value: unknown, old: unknown): boolean {
  if (isObject(value) && isObject(old))
    return (
      Object.keys(value).length === Object.keys(old).length &&
      Object.entries(value).every(([name, fieldValue]) => {
        const property = propertyOf(schema, name) ?? additionalPropertiesOf(schema);
        return property !== undefined && isUnchangedValue(property, fieldValue, getField(old, name));
      })
    );
  if (schema['x-kubernetes-list-type'] !== 'map' || !Array.isArray(value) || !Array.isArray(old))
    return deepEqual(value, old);
  const previousItemOf = (item: unknown, at: number) =>
    deepEqual(item, old[at]) ? item : findOldItem(schema, old, item);
  return (
    value.length === old.length &&
    value.every((item, at) => isUnchangedValue(itemsOf(schema) ?? {}, item, previousItemOf(item, at)))
  );
}
