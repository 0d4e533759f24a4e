import { isObject, type JsonObject } from '../json/json.js';
import { normalize } from '../normalize/normalize.js';
import { type FieldType, objectType } from '../schema.js';
import {
  additionalPropertiesOf,
  isEmbeddedResource,
  itemsOf,
  preservesUnknownFields,
  propertyOf,
  type Schema,
} from './model.js';

const resourceFields = new Set(['apiVersion', 'kind', 'metadata']);
const metadataType = { is: 'object', name: 'io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta' } as const;

/**
 * Removes fields that a schema does not contain, in place, and returns their paths
 * (https://kubernetes.io/docs/tasks/extend-kubernetes/custom-resources/custom-resource-definitions/#field-pruning).
 * x-kubernetes-preserve-unknown-fields keeps unknown fields. If `isResource` is true, the value has an
 * apiVersion and a kind, and its metadata has the fields of ObjectMeta only. The same applies to embedded
 * objects (x-kubernetes-embedded-resource).
 */
export function prune(schema: Schema, value: unknown, isResource: boolean): string[] {
  const droppedPaths: string[] = [];
  pruneValue(schema, value, '', isResource, droppedPaths);
  return droppedPaths.sort();
}

function pruneValue(
  schema: Schema,
  value: unknown,
  path: string,
  isResource: boolean,
  droppedPaths: string[],
  inheritsPreserveUnknown = false,
): void {
  const keepsUnknown = inheritsPreserveUnknown || preservesUnknownFields(schema);
  if (Array.isArray(value)) {
    const itemSchema = itemsOf(schema) ?? {};
    for (const [at, item] of value.entries())
      pruneValue(
        itemSchema,
        item,
        `${path}[${at}]`,
        isEmbeddedResource(itemSchema),
        droppedPaths,
        keepsUnknown,
      );
  } else if (isObject(value)) pruneObject(schema, value, path, isResource, droppedPaths, keepsUnknown);
}

/** `keepsUnknown` preserves unknown fields, but not below the properties that the schema describes. */
function pruneObject(
  schema: Schema,
  object: JsonObject,
  path: string,
  isResource: boolean,
  droppedPaths: string[],
  keepsUnknown: boolean,
): void {
  const mapValueSchema = additionalPropertiesOf(schema);
  for (const [name, value] of Object.entries(object)) {
    const fieldPath = path === '' ? name : `${path}.${name}`;
    if (isResource && resourceFields.has(name)) {
      if (name === 'metadata') pruneBuiltInType(metadataType, value, fieldPath, droppedPaths);
      if (name === 'metadata' && path !== '' && isObject(value)) normalize(metadataType.name, value);
      continue;
    }
    const fieldSchema = propertyOf(schema, name) ?? mapValueSchema;
    if (fieldSchema !== undefined)
      pruneValue(
        fieldSchema,
        value,
        fieldPath,
        isEmbeddedResource(fieldSchema),
        droppedPaths,
        fieldSchema === mapValueSchema && keepsUnknown,
      );
    else if (!keepsUnknown && schema.additionalProperties === undefined) {
      delete object[name];
      droppedPaths.push(fieldPath);
    }
  }
}

/** Removes fields that a built-in type does not have. Values of a wrong type stay as they are. */
function pruneBuiltInType(type: FieldType, value: unknown, path: string, droppedPaths: string[]): void {
  if (type.is === 'list' && Array.isArray(value)) {
    for (const [at, item] of value.entries()) pruneBuiltInType(type.of, item, `${path}[${at}]`, droppedPaths);
    return;
  }
  if (type.is !== 'object' || !isObject(value)) return;
  const fields = objectType(type.name);
  for (const [name, fieldValue] of Object.entries(value)) {
    const fieldPath = `${path}.${name}`;
    const field = fields.get(name);
    if (field !== undefined) pruneBuiltInType(field.type, fieldValue, fieldPath, droppedPaths);
    else {
      delete value[name];
      droppedPaths.push(fieldPath);
    }
  }
}
