import {
  additionalPropertiesOf,
  isIntOrString,
  isObject,
  itemsOf,
  type KindInfo,
  preservesUnknownFields,
  propertiesOf,
  type Schema,
  type Versioned,
} from '@kubelab/api';
import type { Document, SwaggerPart } from '../openapi/contract.js';
import { assembleV3Document, makeDocument, swaggerPartOf } from '../openapi/documents.js';
import { collectSchemas, gvkOf, schemaRef } from '../openapi/schemas.js';
import { openApiName, type ServedVersion } from './custom-kind.js';

const objectMetaSchema = 'io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta';
const listMetaSchema = 'io.k8s.apimachinery.pkg.apis.meta.v1.ListMeta';
/**
 * The next three descriptions start with the same words as in Kubernetes, because some programs search for
 * those words in the output of `kubectl explain`.
 */
const metadataDescription =
  "Standard object's metadata: name, namespace, labels and the other fields that all kinds share.";
const apiVersion = {
  type: 'string',
  description: 'APIVersion defines the group and version that this object is written in, as GROUP/VERSION.',
};
const kindField = {
  type: 'string',
  description: 'Kind is the type of this object, in CamelCase. It cannot be changed.',
};

/** The OpenAPI v3 document of one group and version of custom resources. */
export function buildCustomV3Document(
  cluster: Versioned,
  group: string,
  version: string,
  servedVersions: readonly ServedVersion[],
): Document {
  const schemas: Record<string, unknown> = {};
  const kinds = servedVersions.map(({ kind, schema }): KindInfo => {
    const name = openApiName(group, version, kind.kind);
    schemas[name] = resourceSchema(schema, kind);
    schemas[`${name}List`] = listSchema(name, kind);
    return { ...kind, schema: name };
  });
  collectSchemas(cluster, 'v3', objectMetaSchema, schemas);
  collectSchemas(cluster, 'v3', listMetaSchema, schemas);
  return makeDocument(assembleV3Document(cluster, kinds, schemas));
}

/** The OpenAPI v2 definitions of all custom resources. */
export function buildCustomSwagger(servedVersions: readonly ServedVersion[]): SwaggerPart {
  const definitions: Record<string, unknown> = {};
  const kinds = servedVersions.map(({ kind, schema }): KindInfo => {
    const name = openApiName(kind.group, kind.version, kind.kind);
    const v2Schema = toV2Schema(schema);
    const properties = isObject(v2Schema.properties) ? v2Schema.properties : {};
    const metadata = { ...schemaRef('v2', objectMetaSchema), description: metadataDescription };
    const baseSchema = { type: 'object', 'x-kubernetes-group-version-kind': [gvkOf(kind)] };
    // If properties were listed, clients would reject all other fields.
    definitions[name] = preservesUnknownFields(schema)
      ? baseSchema
      : { ...v2Schema, ...baseSchema, properties: { ...properties, apiVersion, kind: kindField, metadata } };
    const items = {
      type: 'array',
      items: schemaRef('v2', name),
      description: `Every ${kind.kind} that was found.`,
    };
    definitions[`${name}List`] = {
      type: 'object',
      required: ['items'],
      description: `A list of ${kind.kind}.`,
      properties: { apiVersion, kind: kindField, metadata: schemaRef('v2', listMetaSchema), items },
      'x-kubernetes-group-version-kind': [{ ...gvkOf(kind), kind: kind.listKind }],
    };
    return { ...kind, schema: name };
  });
  return swaggerPartOf(kinds, definitions);
}

const v3OnlyKeywords = ['allOf', 'anyOf', 'oneOf', 'not', 'nullable'];

/**
 * Converts a structural schema to OpenAPI v2 like Kubernetes. Version 2 has no `anyOf`, `oneOf` or
 * `nullable`. Values that may be null, or an integer or string, get no type, so that clients do not reject
 * what the server accepts. The same applies to objects with unknown fields.
 */
function toV2Schema(schema: Schema): Record<string, unknown> {
  const { description } = schema;
  const descriptionField = description === undefined ? {} : { description };
  if (schema.nullable === true) return descriptionField;
  if (isIntOrString(schema)) return { ...descriptionField, 'x-kubernetes-int-or-string': true };
  if (preservesUnknownFields(schema))
    return { ...descriptionField, 'x-kubernetes-preserve-unknown-fields': true };
  const v2Keywords = Object.fromEntries(
    Object.entries(schema).filter(([name]) => !v3OnlyKeywords.includes(name)),
  );
  const [items, additional, properties] = [
    itemsOf(schema),
    additionalPropertiesOf(schema),
    propertiesOf(schema),
  ];
  return {
    ...v2Keywords,
    ...(items === undefined ? {} : { items: toV2Schema(items) }),
    ...(additional === undefined ? {} : { additionalProperties: toV2Schema(additional) }),
    ...(schema.properties === undefined
      ? {}
      : {
          properties: Object.fromEntries(
            [...properties].map(([name, property]) => [name, toV2Schema(property)]),
          ),
        }),
  };
}

function v3Reference(name: string): object {
  return { allOf: [{ $ref: `#/components/schemas/${name}` }] };
}

function resourceSchema(schema: Schema, kind: KindInfo): object {
  const metadata = {
    ...v3Reference(objectMetaSchema),
    description: metadataDescription,
  };
  return {
    ...schema,
    properties: { ...Object.fromEntries(propertiesOf(schema)), apiVersion, kind: kindField, metadata },
    'x-kubernetes-group-version-kind': [gvkOf(kind)],
  };
}

function listSchema(name: string, kind: KindInfo): object {
  return {
    type: 'object',
    required: ['items'],
    description: `A list of ${kind.kind}.`,
    properties: {
      apiVersion,
      kind: kindField,
      metadata: v3Reference(listMetaSchema),
      items: { type: 'array', items: v3Reference(name), description: `Every ${kind.kind} that was found.` },
    },
    'x-kubernetes-group-version-kind': [{ ...gvkOf(kind), kind: kind.listKind }],
  };
}
