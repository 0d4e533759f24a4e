import type { FieldError } from '../contract.js';
import { deepClone, isObject } from '../json/json.js';
import { fieldErrors } from '../status-errors.js';
import { applySchemaDefaults } from './defaulting.js';
import { usageErrors } from './definition-features.js';
import { completenessErrors, levelErrors } from './definition-structure.js';
import { listTypeErrors } from './list-types.js';
import { additionalOf, isEmbedded, itemsOf, propertiesOf, type Schema } from './model.js';
import { prune } from './prune.js';
import { schemaValueErrors } from './value.js';

/**
 * Checks a schema in a CustomResourceDefinition: its features, its structure, and its defaults
 * and extensions (Kubernetes' documentation, "Specifying a structural schema"). `path` is the
 * schema's position in the definition.
 */
export function definitionSchemaErrors(schema: Schema, path: string): FieldError[] {
  const forbidden = [...usageErrors(schema, path, true)];
  const structural = [...levelErrors(schema, 'root', path), ...completenessErrors(schema, path)].sort(
    (a, b) => (`${a.field}: ${a.message}` < `${b.field}: ${b.message}` ? -1 : 1),
  );
  const errors = [...forbidden, ...structural];
  // Defaults can be checked only if the schema itself is valid.
  return errors.length > 0 ? errors : defaultErrors(schema, path, true);
}

function defaultErrors(schema: Schema, path: string, isRoot: boolean): FieldError[] {
  const errors: FieldError[] = [];
  if (schema.default !== undefined) {
    const field = `${path}.default`;
    if (isRoot) errors.push(fieldErrors.forbidden(field, 'must not be set at the root'));
    else errors.push(...oneDefaultErrors(schema, field));
  }
  const items = itemsOf(schema);
  const additional = additionalOf(schema);
  if (items !== undefined) errors.push(...defaultErrors(items, `${path}.items`, false));
  if (additional !== undefined)
    errors.push(...defaultErrors(additional, `${path}.additionalProperties`, false));
  for (const [name, property] of propertiesOf(schema))
    if (!isRoot || name !== 'metadata')
      errors.push(...defaultErrors(property, `${path}.properties[${name}]`, false));
  return errors;
}

/**
 * Checks a default after the schema's own defaults were applied to it. It must be valid
 * and contain no unknown fields.
 */
function oneDefaultErrors(schema: Schema, field: string): FieldError[] {
  const value = deepClone(schema.default);
  applySchemaDefaults(schema, value);
  if (prune(schema, deepClone(value), isEmbedded(schema)).length > 0)
    return [fieldErrors.invalid(field, schema.default, 'must not have unknown fields')];
  const found = [
    ...schemaValueErrors(schema, value),
    ...(isObject(value) || Array.isArray(value) ? listTypeErrors(schema, value, '') : []),
  ];
  return found.map(({ message, reason, field: inner }) => ({
    reason,
    field: inner === '<nil>' || inner === '' ? field : `${field}.${inner}`,
    message: message.replace(':  in body', `: ${field} in body`),
  }));
}
