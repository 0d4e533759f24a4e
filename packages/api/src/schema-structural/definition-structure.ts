import type { FieldError } from '../contract.js';
import { deepEqual } from '../json/json.js';
import { fieldErrors } from '../status-errors.js';
import { compilePattern } from '../values/regex.js';
import {
  additionalPropertiesOf,
  isEmbeddedResource,
  isIntOrString,
  itemsOf,
  preservesUnknownFields,
  propertiesOf,
  propertyOf,
  type Schema,
} from './model.js';

/**
 * Checks that a CRD's schema is structural: each field has a type that is declared outside of anyOf, allOf,
 * oneOf and not.
 */

type Level = 'root' | 'item' | 'field';

const intOrStringAnyOf: readonly Schema[] = [{ type: 'integer' }, { type: 'string' }];

export function structuralErrors(schema: Schema, level: Level, path: string): FieldError[] {
  const errors: FieldError[] = [];
  const { type = '' } = schema;
  const itemSchema = itemsOf(schema);
  const mapValueSchema = additionalPropertiesOf(schema);
  if (type === 'array' && itemSchema === undefined)
    errors.push(fieldErrors.required(`${path}.items`, 'must be specified'));
  if (itemSchema !== undefined) errors.push(...structuralErrors(itemSchema, 'item', `${path}.items`));
  for (const [name, property] of propertiesOf(schema))
    errors.push(...structuralErrors(property, 'field', `${path}.properties[${name}]`));
  if (schema.additionalProperties !== undefined && level === 'root')
    errors.push(fieldErrors.forbidden(`${path}.additionalProperties`, 'must not be used at the root'));
  if (mapValueSchema !== undefined)
    errors.push(...structuralErrors(mapValueSchema, 'field', `${path}.additionalProperties`));
  errors.push(...extensionConflictErrors(schema, path));
  errors.push(...valueValidationErrors(schema, path));
  if (isEmbeddedResource(schema) && type !== 'object') {
    const detail = 'must be object if x-kubernetes-embedded-resource is true';
    errors.push(
      type === ''
        ? fieldErrors.required(`${path}.type`, detail)
        : fieldErrors.invalid(`${path}.type`, type, detail),
    );
  } else if (type === '' && !isIntOrString(schema) && !preservesUnknownFields(schema))
    errors.push(fieldErrors.required(`${path}.type`, emptyTypeTexts[level]));
  if (level === 'root' && type !== '' && type !== 'object')
    errors.push(fieldErrors.invalid(`${path}.type`, type, 'must be object at the root'));
  errors.push(...resourceFieldErrors(schema, level, path));
  return errors;
}

const emptyTypeTexts: Readonly<Record<Level, string>> = {
  root: 'must not be empty at the root',
  item: 'must not be empty for specified array items',
  field: 'must not be empty for specified object fields',
};

function extensionConflictErrors(schema: Schema, path: string): FieldError[] {
  const errors: FieldError[] = [];
  const detail = 'must be false if x-kubernetes-int-or-string is true';
  if (isIntOrString(schema) && preservesUnknownFields(schema))
    errors.push(fieldErrors.invalid(`${path}.x-kubernetes-preserve-unknown-fields`, true, detail));
  if (isIntOrString(schema) && isEmbeddedResource(schema))
    errors.push(fieldErrors.invalid(`${path}.x-kubernetes-embedded-resource`, true, detail));
  if (isEmbeddedResource(schema) && schema.additionalProperties !== undefined)
    errors.push(
      fieldErrors.forbidden(
        `${path}.additionalProperties`,
        'must not be used if x-kubernetes-embedded-resource is set',
      ),
    );
  if (isEmbeddedResource(schema) && !preservesUnknownFields(schema) && propertiesOf(schema).length === 0)
    errors.push(
      fieldErrors.required(
        `${path}.properties`,
        'must not be empty if x-kubernetes-embedded-resource is true without x-kubernetes-preserve-unknown-fields',
      ),
    );
  return errors;
}

function resourceFieldErrors(schema: Schema, level: Level, path: string): FieldError[] {
  const errors: FieldError[] = [];
  const isResource = level === 'root' || isEmbeddedResource(schema);
  for (const name of ['apiVersion', 'kind']) {
    const property = propertyOf(schema, name);
    if (isResource && property !== undefined && property.type !== 'string')
      errors.push(
        fieldErrors.invalid(`${path}.properties[${name}].type`, property.type ?? '', 'must be string'),
      );
  }
  const metadata = propertyOf(schema, 'metadata');
  if (metadata === undefined) return errors;
  const field = `${path}.properties[metadata]`;
  if (isResource && metadata.type !== 'object')
    errors.push(fieldErrors.invalid(`${field}.type`, metadata.type ?? '', 'must be object'));
  if (level === 'root') {
    const {
      type: _type,
      default: _default,
      example: _example,
      externalDocs: _docs,
      properties = {},
      ...otherKeywords
    } = metadata;
    const otherProperties = Object.keys(properties).filter(
      (name) => name !== 'name' && name !== 'generateName',
    );
    if (otherProperties.length > 0 || Object.keys(otherKeywords).length > 0)
      errors.push(
        fieldErrors.forbidden(
          field,
          'must not specify anything other than name and generateName, but metadata is implicitly specified',
        ),
      );
  }
  return errors;
}

/** Checks anyOf, allOf, oneOf and not, which may only restrict values. */
function valueValidationErrors(schema: Schema, path: string): FieldError[] {
  const errors: FieldError[] = [];
  const skipAnyOf = deepEqual(schema.anyOf, intOrStringAnyOf);
  const skipAllOf = deepEqual(schema.allOf?.[0]?.anyOf, intOrStringAnyOf);
  if (!skipAnyOf)
    for (const [at, branch] of (schema.anyOf ?? []).entries())
      errors.push(...branchErrors(branch, `${path}.anyOf[${at}]`));
  for (const [at, branch] of (schema.allOf ?? []).entries()) {
    const { anyOf: _anyOf, ...otherKeywords } = branch;
    errors.push(...branchErrors(skipAllOf && at === 0 ? otherKeywords : branch, `${path}.allOf[${at}]`));
  }
  for (const [at, branch] of (schema.oneOf ?? []).entries())
    errors.push(...branchErrors(branch, `${path}.oneOf[${at}]`));
  if (schema.not !== undefined) errors.push(...branchErrors(schema.not, `${path}.not`));
  if ((schema.pattern ?? '') !== '') {
    const detail = patternErrorMessage(schema.pattern ?? '');
    if (detail !== undefined)
      errors.push(
        fieldErrors.invalid(
          `${path}.pattern`,
          schema.pattern,
          `must be a valid regular expression, but isn't: ${detail}`,
        ),
      );
  }
  return errors;
}

function patternErrorMessage(pattern: string): string | undefined {
  try {
    compilePattern(pattern);
    return undefined;
  } catch (error) {
    if (error instanceof SyntaxError) return error.message;
    throw error;
  }
}

const forbiddenInBranches: readonly (readonly [keyof Schema, string])[] = [
  ['type', 'must be empty to be structural'],
  ['additionalProperties', 'must be undefined to be structural'],
  ['default', 'must be undefined to be structural'],
  ['title', 'must be empty to be structural'],
  ['description', 'must be empty to be structural'],
  ['nullable', 'must be false to be structural'],
  ['x-kubernetes-preserve-unknown-fields', 'must be false to be structural'],
  ['x-kubernetes-embedded-resource', 'must be false to be structural'],
  ['x-kubernetes-int-or-string', 'must be false to be structural'],
  ['x-kubernetes-list-map-keys', 'must be empty to be structural'],
  ['x-kubernetes-list-type', 'must be undefined to be structural'],
  ['x-kubernetes-map-type', 'must be undefined to be structural'],
  ['x-kubernetes-validations', 'must be empty to be structural'],
];

function branchErrors(schema: Schema, path: string): FieldError[] {
  const errors = valueValidationErrors(schema, path);
  const itemSchema = itemsOf(schema);
  if (itemSchema !== undefined) errors.push(...branchErrors(itemSchema, `${path}.items`));
  for (const [name, property] of propertiesOf(schema))
    errors.push(...branchErrors(property, `${path}.properties[${name}]`));
  for (const [name, detail] of forbiddenInBranches) {
    const keywordValue = schema[name];
    const isEmpty =
      keywordValue === undefined ||
      keywordValue === '' ||
      keywordValue === false ||
      (Array.isArray(keywordValue) && keywordValue.length === 0);
    if (!isEmpty) errors.push(fieldErrors.forbidden(`${path}.${name}`, detail));
  }
  if (propertyOf(schema, 'metadata') !== undefined)
    errors.push(
      fieldErrors.forbidden(`${path}.properties[metadata]`, 'must not be specified in a nested context'),
    );
  return errors;
}

/**
 * Fields in anyOf, allOf, oneOf and not must also be described outside of them. Kubernetes checks this only
 * for the root schema.
 */
export function completenessErrors(schema: Schema, path: string): FieldError[] {
  const errors: FieldError[] = [];
  const checkBranches = (list: readonly Schema[] | undefined, name: string) => {
    for (const [at, branch] of (list ?? []).entries())
      errors.push(...branchCompletenessErrors(branch, schema, path, `${path}.${name}[${at}]`));
  };
  checkBranches(schema.allOf, 'allOf');
  checkBranches(schema.anyOf, 'anyOf');
  checkBranches(schema.oneOf, 'oneOf');
  if (schema.not !== undefined)
    errors.push(...branchCompletenessErrors(schema.not, schema, path, `${path}.not`));
  return errors;
}

function branchCompletenessErrors(
  branchSchema: Schema,
  outerSchema: Schema | undefined,
  path: string,
  branchPath: string,
): FieldError[] {
  if (outerSchema === undefined)
    return [fieldErrors.required(path, `because it is defined in ${branchPath}`)];
  const errors: FieldError[] = [];
  const itemSchema = itemsOf(branchSchema);
  if (itemSchema !== undefined)
    errors.push(
      ...branchCompletenessErrors(itemSchema, itemsOf(outerSchema), `${path}.items`, `${branchPath}.items`),
    );
  for (const [name, property] of propertiesOf(branchSchema))
    errors.push(
      ...branchCompletenessErrors(
        property,
        propertyOf(outerSchema, name) ?? undefined,
        `${path}.properties[${name}]`,
        `${branchPath}.properties[${name}]`,
      ),
    );
  for (const name of ['allOf', 'anyOf', 'oneOf'] as const)
    for (const [index, branch] of (branchSchema[name] ?? []).entries())
      errors.push(...branchCompletenessErrors(branch, outerSchema, path, `${branchPath}.${name}[${index}]`));
  if (branchSchema.not !== undefined)
    errors.push(...branchCompletenessErrors(branchSchema.not, outerSchema, path, `${branchPath}.not`));
  return errors;
}
