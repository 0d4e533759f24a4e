import type { FieldError } from '../contract.js';
import type { CustomResourceDefinition } from '../generated/types.js';
import { fieldErrors } from '../status-errors.js';
import { immutableErrors } from '../validate/common.js';
import { validateDns1035Label, validateDnsSubdomain } from '../validate/formats.js';
import { approvalErrors } from './definition-approval.js';
import { conversionErrors } from './definition-conversion.js';
import {
  deprecationErrors,
  splitSharedFields,
  versionFieldErrors,
  versionSchemas,
} from './definition-version.js';
import { kindNameErrors } from './embedded.js';
import { isKnownFormat } from './formats.js';
import { toCrdGoStruct } from './go-structs.js';
import { allSchemas, type Schema } from './model.js';

type Spec = CustomResourceDefinition['spec'];

const scopes = ['Cluster', 'Namespaced'];

/**
 * Validates a CRD, with Kubernetes' messages and order. CEL rules are compiled separately, by the apiserver.
 */
export function* definitionErrors(
  definition: CustomResourceDefinition,
  old: CustomResourceDefinition | undefined,
): Iterable<FieldError> {
  const { metadata, spec } = definition;
  const isEstablished = (old?.status?.conditions ?? []).some(
    ({ type, status }) => type === 'Established' && status === 'True',
  );
  if (old === undefined && metadata.name !== '' && metadata.name !== `${spec.names.plural}.${spec.group}`)
    yield fieldErrors.invalid('metadata.name', metadata.name, 'must be spec.names.plural+"."+spec.group');
  yield* groupErrors(spec);
  yield* specErrors(spec);
  yield* conversionErrors(spec.conversion, isEstablished ? old : undefined);
  if (isEstablished) {
    yield* immutableErrors('spec.scope', spec.scope, old?.spec.scope);
    yield* immutableErrors('spec.names.kind', spec.names.kind, old?.spec.names.kind);
  }
  if (old !== undefined) {
    yield* immutableErrors('spec.group', spec.group, old.spec.group);
    yield* immutableErrors('spec.names.plural', spec.names.plural, old.spec.names.plural);
  }
  yield* storedVersionErrors(definition);
  yield* approvalErrors(definition);
  const advice =
    'cannot set to true, set x-kubernetes-preserve-unknown-fields to true in spec.versions[*].schema instead';
  if (spec.preserveUnknownFields) yield fieldErrors.invalid('spec.preserveUnknownFields', true, advice);
}

/**
 * Returns a warning for each unrecognized string format in the schemas, unless the old spec already uses that
 * format.
 */
export function unknownFormatWarnings(spec: Spec | undefined, old: Spec | undefined): string[] {
  const unknownFormats = (crdSpec: Spec | undefined) =>
    schemasOf(crdSpec).flatMap(({ type, format }) =>
      type === 'string' && format && !isKnownFormat(format) ? format : [],
    );
  const oldFormats = new Set(unknownFormats(old));
  return unknownFormats(spec).flatMap((format) =>
    oldFormats.has(format) ? [] : `unrecognized format ${JSON.stringify(format)}`,
  );
}

function schemasOf(spec: Spec | undefined): Schema[] {
  return versionSchemas(spec?.versions ?? []).flatMap(({ schema }) => allSchemas(schema));
}

function groupErrors({ group }: Spec): FieldError[] {
  if (!group) return [fieldErrors.required('spec.group')];
  const detail =
    validateDnsSubdomain(group).join(',') ||
    (group.includes('.') ? '' : 'should be a domain with at least one dot');
  return detail === '' ? [] : [fieldErrors.invalid('spec.group', group, detail)];
}

function* specErrors(spec: Spec): Iterable<FieldError> {
  const { scope, names, versions = [] } = spec;
  if (!scope) yield fieldErrors.required('spec.scope');
  else if (!scopes.includes(scope)) yield fieldErrors.notSupported('spec.scope', scope, scopes);
  for (const [at, { schema }] of versions.entries())
    if (schema?.openAPIV3Schema === undefined)
      yield fieldErrors.required(`spec.versions[${at}].schema.openAPIV3Schema`);
  if (spec.preserveUnknownFields && schemasOf(spec).some((schema) => schema.default !== undefined))
    yield fieldErrors.invalid(
      'spec.preserveUnknownFields',
      true,
      'must be false in order to use defaults in the schema',
    );
  const { sharedFields, perVersion } = splitSharedFields(versions);
  const hasStatusByVersion = versions.map(({ subresources }) => subresources?.status !== undefined);
  for (const [at, version] of perVersion.entries()) {
    const path = `spec.versions[${at}]`;
    yield* dnsLabelErrors(`${path}.name`, version.name);
    yield* deprecationErrors(version, path);
    yield* versionFieldErrors(version, path, hasStatusByVersion[at] === true);
  }
  const versionsError = (detail: string) =>
    fieldErrors.invalid(
      'spec.versions',
      perVersion.length === 0 ? null : perVersion.map((version) => toCrdGoStruct('version', version)),
      detail,
    );
  if (new Set(perVersion.map(({ name }) => name)).size < perVersion.length)
    yield versionsError('must contain unique version names');
  if (perVersion.filter(({ storage: isStorageVersion }) => isStorageVersion).length !== 1)
    yield versionsError('must have exactly one version marked as storage version');
  if (perVersion[0]?.name) yield* dnsLabelErrors('spec.version', perVersion[0].name);
  for (const name of ['plural', 'singular', 'kind', 'listKind'] as const)
    if (!names[name]) yield fieldErrors.required(`spec.names.${name}`);
  yield* namesErrors(names, 'spec.names');
  yield* versionFieldErrors(sharedFields, 'spec', hasStatusByVersion.includes(true));
}

function dnsLabelErrors(field: string, name: string): FieldError[] {
  const detail = validateDns1035Label(name).join(',');
  return detail === '' ? [] : [fieldErrors.invalid(field, name, detail)];
}

export function* namesErrors(names: Partial<Spec['names']>, path: string): Iterable<FieldError> {
  const { plural, singular, kind, listKind, shortNames = [], categories = [] } = names;
  if (plural) yield* dnsLabelErrors(`${path}.plural`, plural);
  if (singular) yield* dnsLabelErrors(`${path}.singular`, singular);
  if (kind) yield* kindNameErrors(`${path}.kind`, kind);
  if (listKind) yield* kindNameErrors(`${path}.listKind`, listKind);
  for (const [at, name] of shortNames.entries()) yield* dnsLabelErrors(`${path}.shortNames[${at}]`, name);
  if (kind && kind === listKind)
    yield fieldErrors.invalid(`${path}.listKind`, listKind, 'kind and listKind may not be the same');
  for (const [at, name] of categories.entries()) yield* dnsLabelErrors(`${path}.categories[${at}]`, name);
}

function* storedVersionErrors({
  spec: { versions = [] },
  status,
}: CustomResourceDefinition): Iterable<FieldError> {
  const field = 'status.storedVersions';
  const storageVersions = versions.filter((version) => version.storage).map(({ name }) => name);
  const storedVersions = status?.storedVersions?.length ? status.storedVersions : storageVersions.slice(0, 1);
  if (storedVersions.length === 0)
    yield fieldErrors.invalid(field, null, 'must have at least one stored version');
  for (const name of storageVersions)
    if (!storedVersions.includes(name))
      yield fieldErrors.invalid(field, storedVersions, `must have the storage version ${name}`);
  for (const [at, name] of storedVersions.entries()) {
    if (versions.some((version) => version.name === name)) continue;
    const detail =
      `missing from spec.versions; ${name} was previously a storage version, and must remain in spec.versions until ` +
      `a storage migration ensures no data remains persisted in ${name} and removes ${name} from ${field}`;
    yield fieldErrors.invalid(`${field}[${at}]`, name, detail);
  }
}
