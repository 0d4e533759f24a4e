import type { DefaultingOptions } from '../contract.js';
import { deepClone, isObject } from '../json/json.js';
import { additionalPropertiesOf, itemsOf, propertiesOf, propertyOf, type Schema } from './model.js';

/**
 * Applies the defaults of a CRD schema to a custom resource, in place. A null in a field that does not allow
 * it is replaced by the default, or removed if there is none. Nulls in lists without a default are kept, and
 * rejected by validation
 * (https://kubernetes.io/docs/tasks/extend-kubernetes/custom-resources/custom-resource-definitions/#defaulting-and-nullable).
 */
export function applySchemaDefaults(schema: Schema, value: unknown, options?: DefaultingOptions): void {
  if (Array.isArray(value)) {
    const itemSchema = itemsOf(schema);
    if (itemSchema === undefined) return;
    for (const [at, item] of value.entries()) {
      if (item === null && itemSchema.nullable !== true && itemSchema.default !== undefined)
        value[at] = deepClone(itemSchema.default);
      applySchemaDefaults(itemSchema, value[at], options);
    }
    return;
  }
  if (!isObject(value)) return;
  for (const [name, property] of propertiesOf(schema)) {
    if (property.default === undefined) continue;
    const currentValue = Object.hasOwn(value, name) ? value[name] : undefined;
    if (currentValue === undefined || (currentValue === null && property.nullable !== true))
      value[name] = deepClone(property.default);
  }
  const mapValueSchema = additionalPropertiesOf(schema);
  for (const name of Object.keys(value)) {
    const fieldSchema = propertyOf(schema, name) ?? mapValueSchema;
    if (fieldSchema === undefined) continue;
    if (value[name] === null && fieldSchema.nullable !== true) {
      if (fieldSchema.default !== undefined) value[name] = deepClone(fieldSchema.default);
      else if (options?.keepsNulls !== true) delete value[name];
    }
    applySchemaDefaults(fieldSchema, value[name], options);
  }
}

/**
 * Removes nulls from fields that have no type and are not nullable, in place. Such a null is valid, and even
 * satisfies `required`, but reads omit it.
 */
export function pruneUntypedNulls(schema: Schema | undefined, value: unknown): void {
  if (schema === undefined) return;
  if (Array.isArray(value)) for (const item of value) pruneUntypedNulls(itemsOf(schema), item);
  if (!isObject(value)) return;
  for (const name of Object.keys(value)) {
    const fieldSchema = propertyOf(schema, name) ?? additionalPropertiesOf(schema);
    if (value[name] !== null) pruneUntypedNulls(fieldSchema, value[name]);
    else if (fieldSchema !== undefined && !fieldSchema.type && !fieldSchema.nullable) delete value[name];
  }
}
