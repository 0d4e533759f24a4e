import {
  defineType,
  type Field,
  type FieldType,
  type ObjectType,
  schemalessType,
  unregisterTypes,
} from '../schema.js';
import {
  additionalPropertiesOf,
  isEmbeddedResource,
  isIntOrString,
  itemsOf,
  preservesUnknownFields,
  propertiesOf,
  type Schema,
} from './model.js';

const metadataType = 'io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta';
const anyType: FieldType = { is: 'scalar', scalar: 'any' };

/**
 * Registers the object types of a CRD schema in the type registry (schema.ts), with names that begin with
 * `name`. Managed fields and server-side apply use them (x-kubernetes-list-type, -list-map-keys, -map-type).
 * Each type is built lazily, because many large CRDs are installed but never used. Returns a function that
 * removes the types.
 */
export function defineSchemaTypes(name: string, schema: Schema): () => void {
  const definedNames: string[] = [];
  const defineFieldType = (subschema: Schema, typeName: string): FieldType => {
    if (isIntOrString(subschema)) return anyType;
    const itemSchema = itemsOf(subschema);
    const mapValueSchema = additionalPropertiesOf(subschema);
    const isAtomic = subschema['x-kubernetes-map-type'] === 'atomic';
    if (itemSchema !== undefined) return { is: 'list', of: defineFieldType(itemSchema, `${typeName}[]`) };
    if (mapValueSchema !== undefined)
      return { is: 'map', of: defineFieldType(mapValueSchema, `${typeName}{}`), isAtomic };
    if (
      subschema.properties === undefined &&
      !isEmbeddedResource(subschema) &&
      !isAtomic &&
      (preservesUnknownFields(subschema) || subschema.additionalProperties === true)
    )
      return schemalessType;
    if (subschema.type !== 'object')
      return subschema.type === undefined ? schemalessType : scalarTypeOf(subschema);
    defineObject(subschema, typeName, isEmbeddedResource(subschema));
    return { is: 'object', name: typeName, isAtomic };
  };
  const defineObject = (subschema: Schema, typeName: string, isResource: boolean) => {
    definedNames.push(typeName);
    defineType(typeName, (): ObjectType => {
      const fields = propertiesOf(subschema).map(([field, property]) =>
        buildField(field, property, defineFieldType(property, `${typeName}.${field}`)),
      );
      const implicitFields = isResource ? resourceFields : [];
      return new Map([...fields, ...implicitFields].map((field) => [field.name, field]));
    });
  };
  defineObject(schema, name, true);
  return () => unregisterTypes(definedNames);
}

function scalarTypeOf({ type, format }: Schema): FieldType {
  if (type === 'integer') return { is: 'scalar', scalar: 'int64' };
  // A string with a format stays untyped, because CEL may treat it as a time, a duration or bytes.
  const isPlainScalar =
    type === 'number' || type === 'boolean' || (type === 'string' && format === undefined);
  return isPlainScalar ? { is: 'scalar', scalar: type } : anyType;
}

function buildField(name: string, schema: Schema, type: FieldType): Field {
  const listType = schema['x-kubernetes-list-type'];
  const isAtomic = schema['x-kubernetes-map-type'] === 'atomic' || listType === 'atomic';
  return {
    name,
    type,
    required: false,
    listType: listType === 'map' || listType === 'set' ? listType : isAtomic ? 'atomic' : undefined,
    mapKeys: schema['x-kubernetes-list-map-keys'] ?? [],
    mergeKey: undefined,
    strategies: [],
    fallback: schema.default,
  };
}

const resourceFields: readonly Field[] = [
  buildField('apiVersion', { type: 'string' }, anyType),
  buildField('kind', { type: 'string' }, anyType),
  buildField('metadata', { type: 'object' }, { is: 'object', name: metadataType }),
];
