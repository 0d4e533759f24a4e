import { ApiError, type FieldError, type ObjectMeta } from '../contract.js';
import { decodeAs } from '../decode.js';
import { isObject, type JsonObject } from '../json/json.js';
import { fieldErrors } from '../status-errors.js';
import { FieldCursor } from '../validate/cursor.js';
import { validateDns1035Label, validateDnsLabel, validatePathSegment } from '../validate/formats.js';
import { checkMetadata } from '../validate/metadata.js';
import { additionalPropertiesOf, isEmbeddedResource, itemsOf, propertyOf, type Schema } from './model.js';

const metadataType = 'io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta';
const typeMetaFields = ['apiVersion', 'kind'];

type Check = (object: JsonObject, path: string) => Iterable<FieldError>;

/** Validates the apiVersion, kind and metadata of embedded objects (x-kubernetes-embedded-resource). */
export function embeddedErrors(schema: Schema, value: unknown, path: string): FieldError[] {
  const typeMismatches = embeddedTypeErrors(schema, value, path);
  return typeMismatches.length > 0 ? typeMismatches : checkEmbeddedObjects(schema, value, path, objectErrors);
}

/** Finds values of a wrong JSON type in the apiVersion, kind and metadata of embedded objects. */
export function embeddedTypeErrors(schema: Schema, value: unknown, path: string): FieldError[] {
  return checkEmbeddedObjects(schema, value, path, typeErrors);
}

export function kindNameErrors(field: string, kind: string): FieldError[] {
  const detail = validateDns1035Label(kind.toLowerCase()).join(',');
  return detail === ''
    ? []
    : [fieldErrors.invalid(field, kind, `may have mixed case, but should otherwise match: ${detail}`)];
}

function checkEmbeddedObjects(
  schema: Schema | undefined,
  value: unknown,
  path: string,
  check: Check,
): FieldError[] {
  if (schema === undefined) return [];
  if (Array.isArray(value))
    return value.flatMap((item, at) => checkEmbeddedObjects(itemsOf(schema), item, `${path}[${at}]`, check));
  if (!isObject(value)) return [];
  const nestedErrors = Object.entries(value).flatMap(([name, item]) => {
    const property = propertyOf(schema, name);
    const itemPath = property === undefined ? `${path}[${name}]` : `${path}${path && '.'}${name}`;
    return checkEmbeddedObjects(property ?? additionalPropertiesOf(schema), item, itemPath, check);
  });
  return isEmbeddedResource(schema) ? [...check(value, path), ...nestedErrors] : nestedErrors;
}

function* typeErrors(object: JsonObject, path: string): Iterable<FieldError> {
  for (const name of typeMetaFields)
    if (object[name] !== undefined && typeof object[name] !== 'string')
      yield fieldErrors.invalid(`${path}.${name}`, object[name], 'must be a string');
  try {
    decodeMetadata(object);
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    yield fieldErrors.invalid(`${path}.metadata`, object.metadata, error.message.replace(/^: /, ''));
  }
}

/**
 * Decodes the metadata. The name of an embedded object is optional, so a placeholder replaces a missing name.
 */
function decodeMetadata({ metadata }: JsonObject): ObjectMeta {
  const { object } = decodeAs(metadataType, metadata ?? {}, '');
  return { ...object, name: String(object.name || 'unnamed') };
}

function* objectErrors(object: JsonObject, path: string): Iterable<FieldError> {
  const { apiVersion, kind } = object;
  for (const name of typeMetaFields) {
    if (object[name] === undefined) yield fieldErrors.required(`${path}.${name}`);
    if (object[name] === '') yield fieldErrors.invalid(`${path}.${name}`, '', 'must not be empty');
  }
  if (String(apiVersion).split('/').length > 2)
    yield fieldErrors.invalid(
      `${path}.apiVersion`,
      apiVersion,
      `unexpected GroupVersion string: ${apiVersion}`,
    );
  if (kind) yield* kindNameErrors(`${path}.kind`, String(kind));
  const metadata = new FieldCursor(decodeMetadata(object), metadataType).withErrorPath(`${path}.metadata`);
  metadata.ifSet('namespace')?.checkFormat(validateDnsLabel);
  checkMetadata(metadata, validatePathSegment);
  yield* metadata.errors;
}
