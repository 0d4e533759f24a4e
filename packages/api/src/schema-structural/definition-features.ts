import type { FieldError } from '../contract.js';
import { fieldErrors } from '../status-errors.js';
import { additionalOf, itemsOf, propertiesOf, propertyOf, type Schema } from './model.js';

/** Checks that a definition's schema uses only the features of OpenAPI that Kubernetes supports. */

const types = ['array', 'boolean', 'integer', 'number', 'object', 'string'];

const unsupported = [
  'definitions',
  'dependencies',
  'patternProperties',
  'additionalItems',
  'id',
  '$schema',
] as const;

export function usageErrors(schema: Schema, path: string, structural: boolean): FieldError[] {
  const errors: FieldError[] = [];
  for (const name of unsupported) {
    const given = schema[name];
    if (given !== undefined && given !== '')
      errors.push(fieldErrors.forbidden(`${path}.${name}`, `${name} is not supported`));
  }
  if ((schema.$ref ?? '') !== '') errors.push(fieldErrors.forbidden(`${path}.$ref`, '$ref is not supported'));
  if (schema.uniqueItems === true)
    errors.push(
      fieldErrors.forbidden(
        `${path}.uniqueItems`,
        'uniqueItems cannot be set to true since the runtime complexity becomes quadratic',
      ),
    );
  if ((schema.type ?? '') === 'null')
    errors.push(
      fieldErrors.forbidden(`${path}.type`, 'type cannot be set to null, use nullable as an alternative'),
    );
  else if ((schema.type ?? '') !== '' && !types.includes(schema.type ?? ''))
    errors.push(fieldErrors.notSupported(`${path}.type`, schema.type, types));
  if (Array.isArray(schema.items))
    errors.push(fieldErrors.forbidden(`${path}.items`, 'items must be a schema object and not an array'));
  if (
    schema.additionalProperties !== undefined &&
    Object.keys(schema.properties ?? {}).length > 0 &&
    schema.additionalProperties !== true
  )
    errors.push(
      fieldErrors.forbidden(
        `${path}.additionalProperties`,
        'additionalProperties and properties are mutual exclusive',
      ),
    );
  if (structural) errors.push(...extensionErrors(schema, path));
  for (const [inner, at, isStructural] of children(schema, path))
    errors.push(...usageErrors(inner, at, structural && isStructural));
  return errors;
}

/** Returns the schemas directly below one, and whether each describes structure or only restricts values. */
function children(schema: Schema, path: string): [Schema, string, boolean][] {
  const items = itemsOf(schema);
  const additional = additionalOf(schema);
  const list = (name: 'allOf' | 'anyOf' | 'oneOf') =>
    (schema[name] ?? []).map((branch, at): [Schema, string, boolean] => [
      branch,
      `${path}.${name}[${at}]`,
      false,
    ]);
  return [
    ...(items === undefined ? [] : [[items, `${path}.items`, true] as [Schema, string, boolean]]),
    ...(additional === undefined
      ? []
      : [[additional, `${path}.additionalProperties`, true] as [Schema, string, boolean]]),
    ...propertiesOf(schema).map(([name, property]): [Schema, string, boolean] => [
      property,
      `${path}.properties[${name}]`,
      true,
    ]),
    ...list('allOf'),
    ...list('anyOf'),
    ...list('oneOf'),
    ...(schema.not === undefined ? [] : [[schema.not, `${path}.not`, false] as [Schema, string, boolean]]),
  ];
}

function extensionErrors(schema: Schema, path: string): FieldError[] {
  const errors: FieldError[] = [];
  const listType = schema['x-kubernetes-list-type'];
  const mapType = schema['x-kubernetes-map-type'];
  const keys = schema['x-kubernetes-list-map-keys'] ?? [];
  if (schema['x-kubernetes-preserve-unknown-fields'] === false)
    errors.push(
      fieldErrors.invalid(`${path}.x-kubernetes-preserve-unknown-fields`, false, 'must be true or undefined'),
    );
  if (listType !== undefined && schema.type !== 'array')
    errors.push(
      (schema.type ?? '') === ''
        ? fieldErrors.required(`${path}.type`, 'must be array if x-kubernetes-list-type is specified')
        : fieldErrors.invalid(
            `${path}.type`,
            schema.type,
            'must be array if x-kubernetes-list-type is specified',
          ),
    );
  if (listType !== undefined && !['atomic', 'set', 'map'].includes(listType))
    errors.push(
      fieldErrors.notSupported(`${path}.x-kubernetes-list-type`, listType, ['atomic', 'map', 'set']),
    );
  if (mapType !== undefined && !['atomic', 'granular'].includes(mapType))
    errors.push(fieldErrors.notSupported(`${path}.x-kubernetes-map-type`, mapType, ['atomic', 'granular']));
  if (mapType !== undefined && schema.type !== 'object')
    errors.push(
      (schema.type ?? '') === ''
        ? fieldErrors.required(`${path}.type`, 'must be object if x-kubernetes-map-type is specified')
        : fieldErrors.invalid(
            `${path}.type`,
            schema.type,
            'must be object if x-kubernetes-map-type is specified',
          ),
    );
  if (keys.length > 0 && listType !== 'map')
    errors.push(
      listType === undefined
        ? fieldErrors.required(
            `${path}.x-kubernetes-list-type`,
            'must be map if x-kubernetes-list-map-keys is non-empty',
          )
        : fieldErrors.invalid(
            `${path}.x-kubernetes-list-type`,
            listType,
            'must be map if x-kubernetes-list-map-keys is non-empty',
          ),
    );
  if (listType === 'map') errors.push(...mapListErrors(schema, path, keys));
  if (listType === 'set') errors.push(...setItemErrors(itemsOf(schema), `${path}.items`));
  return errors;
}

/** Items of a set must be scalars or atomic. */
function setItemErrors(items: Schema | undefined, path: string): FieldError[] {
  if (items === undefined) return [];
  if (items.nullable === true)
    return [
      fieldErrors.forbidden(`${path}.nullable`, 'cannot be nullable when x-kubernetes-list-type is set'),
    ];
  if (items.type === 'array' && (items['x-kubernetes-list-type'] ?? 'atomic') !== 'atomic')
    return [
      fieldErrors.invalid(
        `${path}.x-kubernetes-list-type`,
        items['x-kubernetes-list-type'],
        'must be atomic as item of a list with x-kubernetes-list-type=set',
      ),
    ];
  if (items.type !== 'object' || items['x-kubernetes-map-type'] === 'atomic') return [];
  const text = 'must be atomic as item of a list with x-kubernetes-list-type=set';
  const given = items['x-kubernetes-map-type'];
  return [
    given === undefined
      ? fieldErrors.required(`${path}.x-kubernetes-map-type`, text)
      : fieldErrors.invalid(`${path}.x-kubernetes-map-type`, given, text),
  ];
}

function mapListErrors(schema: Schema, path: string, keys: readonly string[]): FieldError[] {
  const items = itemsOf(schema);
  if (keys.length === 0)
    return [
      fieldErrors.required(
        `${path}.x-kubernetes-list-map-keys`,
        'must not be empty if x-kubernetes-list-type is map',
      ),
    ];
  if (items === undefined || items.type !== 'object') {
    const text = "must be object if parent array's x-kubernetes-list-type is map";
    return [
      items?.type === undefined
        ? fieldErrors.required(`${path}.items.type`, text)
        : fieldErrors.invalid(`${path}.items.type`, items.type, text),
    ];
  }
  const errors: FieldError[] = [];
  const seen = new Set<string>();
  for (const [at, key] of keys.entries()) {
    const field = `${path}.x-kubernetes-list-map-keys[${at}]`;
    const property = propertyOf(items, key);
    if (seen.has(key)) errors.push(fieldErrors.duplicate(field, key));
    seen.add(key);
    if (property === undefined)
      errors.push(fieldErrors.invalid(field, key, 'entries must all be names of item properties'));
    else {
      const inner = `${path}.items.properties[${key}]`;
      if (['array', 'object'].includes(property.type ?? ''))
        errors.push(
          fieldErrors.invalid(
            `${inner}.type`,
            property.type,
            "must be a scalar type if parent array's x-kubernetes-list-type is map",
          ),
        );
      if (property.default === undefined && !(items.required ?? []).includes(key))
        errors.push(
          fieldErrors.required(
            `${inner}.default`,
            'this property is in x-kubernetes-list-map-keys, so it must have a default or be a required property',
          ),
        );
    }
  }
  return errors;
}
