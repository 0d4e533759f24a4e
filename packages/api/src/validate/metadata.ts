import type { ObjectMeta, OwnerReference } from '../contract.js';
import type { Condition } from '../generated/types.js';
import type { FieldCursor } from './cursor.js';
import { asPrefix, type Format, regexFormat, validateLabelValue, validateQualifiedName } from './formats.js';

export type StringMap = Record<string, string>;

const annotationsBytesMax = 256 * 1024;
const builtInFinalizers = ['kubernetes', 'orphan', 'foregroundDeletion'];

export function checkMetadata(metadata: FieldCursor<ObjectMeta>, nameFormat: Format): void {
  metadata.ifSet('generateName')?.checkFormat(asPrefix(nameFormat));
  metadata.requireField('name', 'name or generateName is required')?.checkFormat(nameFormat);
  metadata.nonNegative('generation');
  checkLabelsAndAnnotations(metadata);
  metadata.ifSet('ownerReferences')?.check(checkOwners);
  metadata.ifSet('finalizers')?.check(checkFinalizers);
}

export function checkLabelsAndAnnotations(metadata: FieldCursor<ObjectMeta>): void {
  metadata.ifSet('labels')?.check(checkLabels);
  metadata.ifSet('annotations')?.check(checkAnnotations);
}

export function checkLabels(labels: FieldCursor<StringMap>): void {
  for (const [key, value] of Object.entries(labels.value ?? {})) {
    for (const detail of validateQualifiedName(key)) labels.invalid(detail, key);
    for (const detail of validateLabelValue(value)) labels.invalid(detail, value);
  }
}

export function checkAnnotations(annotations: FieldCursor<StringMap>): void {
  for (const key in annotations.value)
    for (const detail of validateQualifiedName(key.toLowerCase())) annotations.invalid(detail, key);
  annotations.maxBytes(annotationsBytesMax, bytesOfEntries(annotations.value));
}

export function bytesOfEntries(texts: StringMap = {}): number {
  return Object.entries(texts).reduce(
    (sum, [key, value]) => sum + Buffer.byteLength(key) + Buffer.byteLength(value),
    0,
  );
}

function checkOwners(owners: FieldCursor<OwnerReference[]>): void {
  let firstController: string | undefined;
  for (const item of owners.items()) {
    const owner = item.withErrorPath(owners);
    const { apiVersion = '', kind, name } = owner.fields;
    if (!/^([^/]*\/)?[^/]+$/.test(apiVersion)) owner.at('apiVersion').invalid('version must not be empty');
    for (const field of ['kind', 'name', 'uid'] as const)
      if (!owner.fields[field]) owner.at(field).invalid('must not be empty');
    if (apiVersion === 'v1' && kind === 'Event')
      owner.invalid('/v1, Kind=Event is disallowed from being an owner');
    if (owner.fields.controller !== true) continue;
    if (firstController !== undefined) {
      const conflictText = `Found "true" in references for ${firstController} and ${kind}/${name}`;
      owners.invalid(`Only one reference can have Controller set to true. ${conflictText}`);
    }
    firstController ??= `${kind}/${name}`;
  }
}

function checkFinalizers(finalizers: FieldCursor<string[]>): void {
  const names = finalizers.value ?? [];
  for (const name of names) finalizers.withValue(name).checkFormat(validateQualifiedName);
  if (names.includes('orphan') && names.includes('foregroundDeletion'))
    finalizers.invalid('finalizer orphan and foregroundDeletion cannot be both set');
}

export const validateQualifiedFinalizer: Format = (name) =>
  name.includes('/') || builtInFinalizers.includes(name)
    ? []
    : ['name is neither a standard finalizer name nor is it fully qualified'];

const reasonFormat = regexFormat(
  '[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?',
  'a condition reason must start with alphabetic character, optionally followed by a string of ' +
    "alphanumeric characters or '_,:', and must end with an alphanumeric character or '_'",
  ['my_name', 'MY_NAME', 'MyName', 'ReasonA,ReasonB', 'ReasonA:ReasonB'],
);

export const conditionStatuses = ['False', 'True', 'Unknown'];

export function checkConditions(conditions: FieldCursor<Condition[]>): void {
  const seenTypes = new Set();
  for (const condition of conditions.items()) {
    condition.at('type').checkUnique(seenTypes);
    condition.at('type').checkFormat(validateQualifiedName);
    condition.at('status').checkEnum(conditionStatuses);
    condition.at('observedGeneration').atLeast(0, 'must be greater than or equal to zero');
    condition.requireField('lastTransitionTime');
    condition.requireField('reason')?.checkFormat(reasonFormat);
    condition.at('reason').maxBytes(1024);
    condition.at('message').maxBytes(32 * 1024);
  }
}

/** The metadata of a PVC template or ResourceClaim template may contain only labels and annotations. */
export function checkTemplateMetadata(metadata: FieldCursor<ObjectMeta>): void {
  checkLabelsAndAnnotations(metadata);
  // Kubernetes spells the field `uid` as `uID` in this error path.
  for (const name of Object.keys(metadata.fields))
    if (name !== 'labels' && name !== 'annotations')
      metadata.withErrorPath(metadata, `.${name.replace('uid', 'uID')}`).forbidden('cannot be set');
}
