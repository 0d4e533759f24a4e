import type { FieldError } from '../contract.js';
import { deepClone } from '../json/json.js';
import { fieldErrors } from '../status-errors.js';
import { hasUnsupportedKeyword, schemaFeatureErrors } from './definition-features.js';
import { completenessErrors, structuralErrors } from './definition-structure.js';
import { embeddedErrors } from './embedded.js';
import { toCrdGoStruct } from './go-structs.js';
import { allSchemas, isEmbeddedResource, itemsOf, propertiesOf, type Schema } from './model.js';
import { prune } from './prune.js';
import { schemaValueErrors } from './value.js';

/**
 * Checks a schema in a CustomResourceDefinition: its use of OpenAPI keywords, its structure, and its defaults
 * and extensions (Kubernetes' documentation, "Specifying a structural schema"). `path` is the schema's
 * position in the definition.
 */
export function definitionSchemaErrors(
  schema: Schema,
  path: string,
  hasStatusSubresource = false,
): FieldError[] {
  const subschemas = allSchemas(schema);
  const errors = [
    ...(hasStatusSubresource ? statusRootErrors(schema, path) : []),
    ...(schema.nullable
      ? [fieldErrors.forbidden(`${path}.nullable`, 'nullable cannot be true at the root')]
      : []),
    ...(subschemas.some(hasUnsupportedKeyword) ? [] : structureAndDefaultErrors(schema, path)),
    ...schemaFeatureErrors(schema, { path, isRoot: true }),
  ];
  if (errors.length > 0 || !subschemas.some(({ $schema }) => $schema)) return errors;
  return [fieldErrors.invalid(path, '', "OpenAPIV3Schema 'schema' is not supported")];
}

const allowedRootFields =
  'Description Type Format Title Maximum ExclusiveMaximum Minimum ExclusiveMinimum MaxLength MinLength Pattern ' +
  'MaxItems MinItems UniqueItems MultipleOf Required Items Properties ExternalDocs Example ' +
  'XPreserveUnknownFields XValidations';

/**
 * With the status subresource, the status is validated separately, so the root schema must not use keywords
 * such as anyOf that could constrain the status.
 */
function statusRootErrors(schema: Schema, path: string): FieldError[] {
  const locationText = 'at the root of the schema if the status subresource is enabled';
  if (schema.type && schema.type !== 'object')
    return [
      fieldErrors.invalid(
        `${path}.type`,
        schema.type,
        `only "object" is allowed as the type ${locationText}`,
      ),
    ];
  const fields = Object.entries(toCrdGoStruct('schema', { ...schema, properties: undefined }));
  if (fields.every(([name, value]) => !value || allowedRootFields.split(' ').includes(name))) return [];
  return [
    fieldErrors.invalid(
      path,
      toCrdGoStruct('schema', schema),
      `only [${allowedRootFields}] fields are allowed ${locationText}`,
    ),
  ];
}

function structureAndDefaultErrors(schema: Schema, path: string): FieldError[] {
  const errors = [...structuralErrors(schema, 'root', path), ...completenessErrors(schema, path)].sort(
    (a, b) => (`${a.field}: ${a.message}` < `${b.field}: ${b.message}` ? -1 : 1),
  );
  // Defaults can be checked only if the schema itself is valid.
  return errors.length > 0 ? errors : defaultErrors(schema, path, false);
}

/**
 * Kubernetes does not check defaults below additionalProperties, and allows unknown fields in the defaults of
 * embedded metadata.
 */
function defaultErrors(schema: Schema, path: string, isMetadata: boolean): FieldError[] {
  const itemSchema = itemsOf(schema);
  return [
    ...(schema.default === undefined ? [] : defaultValueErrors(schema, `${path}.default`, isMetadata)),
    ...(itemSchema === undefined ? [] : defaultErrors(itemSchema, `${path}.items`, isMetadata)),
    ...propertiesOf(schema).flatMap(([name, property]) =>
      defaultErrors(
        property,
        `${path}.properties[${name}]`,
        isMetadata || (isEmbeddedResource(schema) && name === 'metadata'),
      ),
    ),
  ];
}

/** A default must be valid as it is written, without the defaults of its own fields. */
function* defaultValueErrors(schema: Schema, field: string, isMetadata: boolean): Iterable<FieldError> {
  const value = schema.default;
  if (!isMetadata && prune(schema, deepClone(value), isEmbeddedResource(schema)).length > 0)
    yield fieldErrors.invalid(field, value, 'must not have unknown fields');
  const embeddedObjectErrors = embeddedErrors(schema, value, field);
  if (embeddedObjectErrors.length > 0) return yield* embeddedObjectErrors;
  for (const error of schemaValueErrors(schema, value))
    yield { ...error, field: error.field === '<nil>' ? field : `${field}.${error.field}` };
}
