// Validates the per-version fields of a CRD: schema, subresources, printer columns and selectable fields.

import type { FieldError } from '../contract.js';
import type { CustomResourceDefinitionVersion as Version } from '../generated/types.js';
import { deepEqual } from '../json/json.js';
import { fieldErrors } from '../status-errors.js';
import { definitionSchemaErrors } from './definition-schema.js';
import type { Schema } from './model.js';
import { resolveFieldPath } from './path.js';

const selectableFieldsMax = 8;
const warningBytesMax = 256;
const versionFieldNames = ['schema', 'subresources', 'additionalPrinterColumns', 'selectableFields'] as const;
type VersionFields = Pick<Version, (typeof versionFieldNames)[number]>;

/**
 * Kubernetes moves a field that is equal in all versions of a CRD up to `spec`, and reports its errors there.
 */
export function splitSharedFields(versions: readonly Version[]): {
  sharedFields: VersionFields;
  perVersion: Version[];
} {
  const sharedFields: VersionFields = { ...versions[0] };
  const perVersion = versions.map((version) => ({ ...version }));
  for (const name of versionFieldNames) {
    const isShared = versions.every((version) => deepEqual(version[name], sharedFields[name]));
    for (const versionFields of isShared ? perVersion : [sharedFields]) delete versionFields[name];
  }
  return { sharedFields, perVersion };
}

const schemaPath = (path: string) => `${path}.${path === 'spec' ? 'validation' : 'schema'}.openAPIV3Schema`;

/**
 * Returns each version's schema with the field path that its errors use. A schema that all versions share is
 * returned once.
 */
export function versionSchemas(versions: readonly Version[]): { schema: Schema; path: string }[] {
  const { sharedFields, perVersion } = splitSharedFields(versions);
  return [sharedFields, ...perVersion].flatMap((versionFields, at) => {
    const schema = versionFields.schema?.openAPIV3Schema;
    return schema === undefined
      ? []
      : { schema, path: schemaPath(at === 0 ? 'spec' : `spec.versions[${at - 1}]`) };
  });
}

/** `path` is `spec.versions[N]`, or `spec` for the fields that all versions share. */
export function versionFieldErrors(
  versionFields: VersionFields,
  path: string,
  hasStatusSubresource: boolean,
): FieldError[] {
  const schema = versionFields.schema?.openAPIV3Schema;
  return [
    ...(schema === undefined ? [] : definitionSchemaErrors(schema, schemaPath(path), hasStatusSubresource)),
    ...scaleErrors(versionFields, `${path}.subresources.scale`),
    ...columnErrors(versionFields, `${path}.additionalPrinterColumns`),
    ...selectableFieldErrors(versionFields, `${path}.selectableFields`),
  ];
}

export function* deprecationErrors(
  { deprecated, deprecationWarning: text }: Version,
  path: string,
): Iterable<FieldError> {
  if (text === undefined) return;
  const invalidError = (detail: string) => fieldErrors.invalid(`${path}.deprecationWarning`, text, detail);
  if (deprecated !== true) return yield invalidError('can only be set for deprecated versions');
  if (Buffer.byteLength(text) > warningBytesMax)
    yield invalidError(`must be <= ${warningBytesMax} characters long`);
  if (text === '') yield invalidError('must not be an empty string');
  const at = text.search(/[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/u);
  if (at < 0) return;
  const byteIndex = Buffer.byteLength(text.slice(0, at));
  yield invalidError(
    `must only contain printable UTF-8 characters; non-printable character found at index ${byteIndex}`,
  );
}

function simplePathError(field: string, path = ''): FieldError | undefined {
  if (path === '') return fieldErrors.required(field);
  return path.startsWith('.')
    ? undefined
    : fieldErrors.invalid(field, path, 'must be a simple json path starting with .');
}

/**
 * Each row has a field of the scale subresource, the pattern of its valid values, and the wording for the
 * error message.
 */
const scalePathRules = [
  ['specReplicasPath', /^\.spec\./, '.spec'],
  ['statusReplicasPath', /^\.status\./, '.status'],
  ['labelSelectorPath', /^$|^\.(spec|status)\./, 'either .spec or .status'],
] as const;

function scaleErrors({ subresources }: VersionFields, path: string): FieldError[] {
  const scale = subresources?.scale;
  if (scale === undefined) return [];
  return scalePathRules.flatMap(([name, validPattern, rootsText]) => {
    const [field, value] = [`${path}.${name}`, scale[name] ?? ''];
    if (validPattern.test(value)) return [];
    return (
      simplePathError(field, value) ??
      fieldErrors.invalid(field, value, `should be a json path under ${rootsText}`)
    );
  });
}

const columnTypes = ['boolean', 'date', 'integer', 'number', 'string'];
const columnFormats = ['byte', 'date', 'date-time', 'double', 'float', 'int32', 'int64', 'password'];

function* columnErrors({ additionalPrinterColumns = [] }: VersionFields, path: string): Iterable<FieldError> {
  for (const [at, { name, type, format, jsonPath }] of additionalPrinterColumns.entries()) {
    const field = `${path}[${at}]`;
    if (!name) yield fieldErrors.required(`${field}.name`);
    if (!type) yield fieldErrors.required(`${field}.type`, `must be one of ${columnTypes}`);
    else if (!columnTypes.includes(type))
      yield fieldErrors.invalid(`${field}.type`, type, `must be one of ${columnTypes}`);
    if (format && !columnFormats.includes(format))
      yield fieldErrors.invalid(`${field}.format`, format, `must be one of ${columnFormats}`);
    const error = simplePathError(`${field}.JSONPath`, jsonPath);
    if (error !== undefined) yield error;
  }
}

function* selectableFieldErrors(
  { selectableFields = [], schema }: VersionFields,
  path: string,
): Iterable<FieldError> {
  if (selectableFields.length === 0) return;
  const rootSchema = schema?.openAPIV3Schema;
  if (rootSchema === undefined) {
    const conditionText = path.includes('[')
      ? '`version.schema.openAPIV3Schema` is not'
      : 'validations.schema is';
    return yield fieldErrors.invalid(path, '', `may only be set when ${conditionText} included`);
  }
  const seenPaths = new Set<string>();
  for (const [at, { jsonPath = '' }] of selectableFields.entries()) {
    const field = `${path}[${at}].jsonPath`;
    const invalidError = (detail: string) => fieldErrors.invalid(field, jsonPath, detail);
    const resolvedField = resolveFieldPath(rootSchema, jsonPath, { allowsBrackets: false });
    if (jsonPath === '') yield fieldErrors.required(field);
    else if ('fault' in resolvedField) yield invalidError(`is an invalid path: ${resolvedField.fault}`);
    else {
      if (/^\.metadata($|\.)/.test(jsonPath)) yield invalidError('must not point to fields in metadata');
      if (!['string', 'integer', 'boolean'].includes(resolvedField.schema.type ?? ''))
        yield invalidError(
          'must point to a field of type string, boolean or integer. Enum string fields and strings with formats are allowed.',
        );
      if (seenPaths.has(jsonPath)) yield fieldErrors.duplicate(field, jsonPath);
      seenPaths.add(jsonPath);
    }
  }
  if (seenPaths.size > selectableFieldsMax)
    yield fieldErrors.tooMany(path, seenPaths.size, selectableFieldsMax);
}
