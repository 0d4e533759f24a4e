/** Stores the last applied manifest, so that the next `apply` can detect removed fields. */
import {
  deepEqual,
  getField,
  goJson,
  isObject,
  type JsonObject,
  type KubeObject,
  parseExact,
  strategicMergePatch,
} from '@kubelab/api';
import { KubectlError } from './contract.js';
import type { ObjectWithKind } from './session.js';

export const lastAppliedAnnotation = 'kubectl.kubernetes.io/last-applied-configuration';
export const applyManager = 'kubectl-client-side-apply';
/**
 * Earlier releases of the built-in kubectl used server-side apply with this field manager, and wrote no
 * annotation.
 */
const legacyServerSideManager = 'kubelab-kubectl';

export function withLastApplied(object: KubeObject): KubeObject {
  const { [lastAppliedAnnotation]: _old, ...declaredAnnotations } = object.metadata.annotations ?? {};
  const otherAnnotations = Object.fromEntries(
    Object.entries(declaredAnnotations).map(([key, value]) => [key, value ?? '']),
  );
  const withAnnotations = (annotations: Record<string, string>) => ({
    ...object,
    metadata: { ...object.metadata, annotations },
  });
  return withAnnotations({
    ...otherAnnotations,
    [lastAppliedAnnotation]: `${goJson(withAnnotations(otherAnnotations))}\n`,
  });
}

/** `create` and `replace` update the annotation if the manifest has one. */
export function withUpdatedLastApplied({ kind, object }: ObjectWithKind): ObjectWithKind {
  return {
    kind,
    object: object.metadata.annotations?.[lastAppliedAnnotation] ? withLastApplied(object) : object,
  };
}

/** Returns the manifest that was applied last, or undefined if there is no record of one. */
export function lastAppliedOf({ kind, object }: ObjectWithKind): JsonObject | undefined {
  const { annotations, managedFields = [] } = object.metadata;
  const text = annotations?.[lastAppliedAnnotation];
  const recordedManifest = text === undefined ? undefined : parseAnnotation(text || '{}');
  const entryOf = (name: string) => managedFields.find(({ manager }) => manager === name);
  const serverSideEntry = entryOf(legacyServerSideManager);
  if (serverSideEntry === undefined || (entryOf(applyManager)?.time ?? '') > (serverSideEntry.time ?? ''))
    return recordedManifest;
  const otherSets = managedFields
    .filter((other) => other !== serverSideEntry)
    .map(({ fieldsV1 }) => fieldsV1);
  const ownedFields =
    membersOf(serverSideEntry.fieldsV1).length === 0
      ? {}
      : extractOwnedFields(object, serverSideEntry.fieldsV1, otherSets);
  return strategicMergePatch(kind.schema, recordedManifest ?? {}, ownedFields);
}

function parseAnnotation(text: string): JsonObject {
  try {
    const value = parseExact(text);
    if (isObject(value)) return value;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
  }
  throw new KubectlError(`the annotation ${lastAppliedAnnotation} of the live object is not a JSON object`);
}

const membersOf = (fieldSet: unknown) =>
  isObject(fieldSet) ? Object.entries(fieldSet).filter(([key]) => key !== '.') : [];

/**
 * Returns the part of `value` that the managedFields set (FieldsV1) covers. `otherSets` holds the other
 * managers' sets. Each FieldsV1 key has a two-character prefix, such as `f:` or `k:`.
 */
function extractOwnedFields(value: unknown, fieldSet: unknown, otherSets: readonly unknown[]): unknown {
  const members = membersOf(fieldSet);
  // A set without members is an atomic value, or an empty map into which other managers have written.
  if (members.length === 0 && otherSets.every((other) => membersOf(other).length === 0)) return value;
  const extractMember = (child: unknown, [key, innerSet]: [string, unknown]) =>
    extractOwnedFields(
      child,
      innerSet,
      otherSets.map((other) => (isObject(other) ? other[key] : undefined)),
    );
  if (isObject(value))
    return Object.fromEntries(
      members.map((member) => [
        member[0].slice(2),
        extractMember(getField(value, member[0].slice(2)), member),
      ]),
    );
  if (!Array.isArray(value)) return value;
  return members.flatMap((member) => {
    const key = parseExact(member[0].slice(2));
    const item: unknown = value.find((candidate) =>
      deepEqual(candidate, isObject(key) ? { ...candidate, ...key } : key),
    );
    return item === undefined ? [] : [extractMember(item, member)];
  });
}
