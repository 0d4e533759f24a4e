import type { FieldError } from '../contract.js';
import { fieldErrors } from '../status-errors.js';
import { childSchemas, isEmbeddedResource, itemsOf, propertiesOf, propertyOf, type Schema } from './model.js';
import { resolveFieldPath } from './path.js';

/** Checks that a CRD's schema uses only the features of OpenAPI that Kubernetes supports. */

const supportedTypes = ['array', 'boolean', 'integer', 'number', 'object', 'string'];
const listTypes = ['atomic', 'set', 'map'];
const mapTypes = ['atomic', 'granular'];
const supportedReasons = [
  'FieldValueDuplicate',
  'FieldValueForbidden',
  'FieldValueInvalid',
  'FieldValueRequired',
];
const unsupportedKeywords = [
  'id',
  'additionalItems',
  'patternProperties',
  'definitions',
  'dependencies',
  '$ref',
] as const;
const { forbidden, invalid, notSupported, required } = fieldErrors;

interface SchemaLocation {
  readonly path: string;
  readonly isRoot?: boolean;
  /** The schema describes the apiVersion, the kind or a part of the metadata of a resource. */
  readonly isMeta?: boolean;
  /** Set if defaults are forbidden here. Describes the location for the error message. */
  readonly noDefaultsReason?: string | undefined;
}

/** Whether the schema uses an unsupported keyword. If so, the structural checks are skipped. */
export function hasUnsupportedKeyword(schema: Schema): boolean {
  return (
    unsupportedKeywords.some((name) => schema[name] !== undefined) ||
    schema.$schema !== undefined ||
    Array.isArray(schema.items) ||
    schema['x-kubernetes-preserve-unknown-fields'] === false
  );
}

export function schemaFeatureErrors(schema: Schema, location: SchemaLocation): FieldError[] {
  const { path } = location;
  return [
    ...keywordErrors(schema, location),
    ...childSchemas(schema).flatMap(([relativePath, subschema]) =>
      schemaFeatureErrors(subschema, childLocation(schema, location, relativePath)),
    ),
    ...extensionErrors(schema, path),
    ...(schema['x-kubernetes-validations'] === undefined ? [] : ruleErrors(schema, path)),
  ];
}

function childLocation(
  schema: Schema,
  { path: parentPath, isRoot, isMeta, noDefaultsReason }: SchemaLocation,
  relativePath: string,
): SchemaLocation {
  const path = `${parentPath}.${relativePath}`;
  if (isMeta && relativePath === 'additionalProperties')
    return { path, isMeta, noDefaultsReason: 'inside additionalProperties applying to object metadata' };
  const name =
    (isRoot || isEmbeddedResource(schema)) &&
    /^properties\[(apiVersion|kind|metadata)\]$/.exec(relativePath)?.[1];
  if (!name) return { path, isMeta, noDefaultsReason };
  return { path, isMeta: true, noDefaultsReason: isRoot ? `in top-level ${name}` : noDefaultsReason };
}

function* keywordErrors(
  schema: Schema,
  { path, isMeta, noDefaultsReason }: SchemaLocation,
): Iterable<FieldError> {
  const { type, additionalProperties = true } = schema;
  if (type && !supportedTypes.includes(type)) yield notSupported(`${path}.type`, type, supportedTypes);
  if (schema.default !== undefined && noDefaultsReason)
    yield forbidden(`${path}.default`, `must not be set ${noDefaultsReason}`);
  for (const name of unsupportedKeywords)
    if (schema[name] !== undefined && schema[name] !== '')
      yield forbidden(`${path}.${name}`, `${name} is not supported`);
  if (type === 'null')
    yield forbidden(`${path}.type`, 'type cannot be set to null, use nullable as an alternative');
  if (Array.isArray(schema.items))
    yield forbidden(`${path}.items`, 'items must be a schema object and not an array');
  if (isMeta && isEmbeddedResource(schema))
    yield forbidden(`${path}.x-kubernetes-embedded-resource`, 'must not be used inside of resource meta');
  if (schema.uniqueItems)
    yield forbidden(
      `${path}.uniqueItems`,
      'uniqueItems cannot be set to true since the runtime complexity becomes quadratic',
    );
  if (additionalProperties !== true && propertiesOf(schema).length > 0)
    yield forbidden(
      `${path}.additionalProperties`,
      'additionalProperties and properties are mutual exclusive',
    );
}

function* extensionErrors(schema: Schema, path: string): Iterable<FieldError> {
  const { type, 'x-kubernetes-list-type': listType, 'x-kubernetes-map-type': mapType } = schema;
  const mapKeys = schema['x-kubernetes-list-map-keys'] ?? [];
  const itemSchema = itemsOf(schema);
  const invalidOrRequired = (name: 'type' | 'x-kubernetes-list-type', detail: string) =>
    schema[name] ? invalid(`${path}.${name}`, schema[name], detail) : required(`${path}.${name}`, detail);
  if (schema['x-kubernetes-preserve-unknown-fields'] === false)
    yield invalid(`${path}.x-kubernetes-preserve-unknown-fields`, false, 'must be true or undefined');
  if (mapType !== undefined && type !== 'object')
    yield invalidOrRequired('type', 'must be object if x-kubernetes-map-type is specified');
  if (mapType !== undefined && !mapTypes.includes(mapType))
    yield notSupported(`${path}.x-kubernetes-map-type`, mapType, mapTypes);
  if (listType !== undefined && type !== 'array')
    yield invalidOrRequired('type', 'must be array if x-kubernetes-list-type is specified');
  else if (listType === 'set' && itemSchema !== undefined) yield* setItemErrors(itemSchema, `${path}.items`);
  if (listType !== undefined && !listTypes.includes(listType))
    yield notSupported(`${path}.x-kubernetes-list-type`, listType, listTypes);
  if (mapKeys.length > 0 && listType !== 'map')
    yield invalidOrRequired(
      'x-kubernetes-list-type',
      'must be map if x-kubernetes-list-map-keys is non-empty',
    );
  if (listType === 'map') yield* mapListErrors(itemSchema, path, mapKeys);
  if (itemSchema?.nullable && (listType === 'set' || listType === 'map'))
    yield forbidden(
      `${path}.items.nullable`,
      `cannot be nullable when x-kubernetes-list-type is ${listType}`,
    );
  if (listType === 'map' && itemSchema !== undefined)
    yield* optionalKeyErrors(itemSchema, `${path}.items`, mapKeys);
}

/** Items of a set must be scalars or atomic. Kubernetes quotes the list type in both errors. */
function* setItemErrors(itemSchema: Schema, path: string): Iterable<FieldError> {
  const { type, 'x-kubernetes-list-type': listType = null, 'x-kubernetes-map-type': mapType } = itemSchema;
  const detail = 'must be atomic as item of a list with x-kubernetes-list-type=set';
  if (type === 'array' && (listType ?? 'atomic') !== 'atomic')
    yield invalid(`${path}.x-kubernetes-list-type`, listType, detail);
  if (type === 'object' && mapType !== 'atomic')
    yield invalid(`${path}.x-kubernetes-map-type`, listType, detail);
}

function* mapListErrors(
  itemSchema: Schema | undefined,
  path: string,
  mapKeys: readonly string[],
): Iterable<FieldError> {
  const [field, mapListClause] = [`${path}.x-kubernetes-list-map-keys`, 'x-kubernetes-list-type is map'];
  if (mapKeys.length === 0) yield required(field, `must not be empty if ${mapListClause}`);
  if (itemSchema === undefined)
    return yield required(`${path}.items`, `must have a schema if ${mapListClause}`);
  if (itemSchema.type !== 'object')
    return yield invalid(
      `${path}.items.type`,
      itemSchema.type ?? '',
      `must be object if parent array's ${mapListClause}`,
    );
  for (const key of mapKeys)
    if (['array', 'object'].includes(propertyOf(itemSchema, key)?.type ?? ''))
      yield invalid(
        `${path}.items.properties[${key}].type`,
        'object',
        `must be a scalar type if parent array's ${mapListClause}`,
      );
  if (mapKeys.some((key) => propertyOf(itemSchema, key) === undefined))
    yield invalid(field, mapKeys, 'entries must all be names of item properties');
  if (new Set(mapKeys).size < mapKeys.length)
    yield invalid(field, mapKeys, 'must not contain duplicate entries');
}

function* optionalKeyErrors(
  itemSchema: Schema,
  path: string,
  mapKeys: readonly string[],
): Iterable<FieldError> {
  const mapKeyClause = 'this property is in x-kubernetes-list-map-keys, so it';
  for (const key of mapKeys) {
    const [property, field] = [propertyOf(itemSchema, key), `${path}.properties[${key}]`];
    if (property !== undefined && property.default === undefined && !itemSchema.required?.includes(key))
      yield required(`${field}.default`, `${mapKeyClause} must have a default or be a required property`);
    if (property?.nullable) yield forbidden(`${field}.nullable`, `${mapKeyClause} cannot be nullable`);
  }
}

/** Checks the fields of each x-kubernetes-validations rule, without compiling its CEL expression. */
function* ruleErrors(schema: Schema, path: string): Iterable<FieldError> {
  const isBlank = (text: string) => text !== '' && text.trim() === '';
  const hasLineBreaks = (text: string) => /[\n\r]/.test(text.trim());
  const [blankMessage, lineBreakMessage] = ['must be non-empty if specified', 'must not contain line breaks'];
  for (const [at, validationRule] of (schema['x-kubernetes-validations'] ?? []).entries()) {
    const { rule = '', message = '', messageExpression = '', reason, fieldPath = '' } = validationRule;
    const field = `${path}.x-kubernetes-validations[${at}]`;
    if (rule.trim() === '') yield required(`${field}.rule`, 'rule is not specified');
    else if (isBlank(message) || hasLineBreaks(message))
      yield invalid(`${field}.message`, message, isBlank(message) ? blankMessage : lineBreakMessage);
    else if (hasLineBreaks(rule) && message === '')
      yield required(`${field}.message`, 'message must be specified if rule contains line breaks');
    if (isBlank(messageExpression))
      yield required(`${field}.messageExpression`, `messageExpression ${blankMessage}`);
    if (reason !== undefined && !supportedReasons.includes(reason))
      yield notSupported(`${field}.reason`, reason, supportedReasons);
    if (isBlank(fieldPath) || hasLineBreaks(fieldPath))
      yield invalid(`${field}.fieldPath`, fieldPath, isBlank(fieldPath) ? blankMessage : lineBreakMessage);
    // The result has a `fault` message if the path does not resolve in the schema.
    if ('fault' in resolveFieldPath(schema, fieldPath))
      yield invalid(`${field}.fieldPath`, fieldPath, 'must be a valid path');
  }
}
