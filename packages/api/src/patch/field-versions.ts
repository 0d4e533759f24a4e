// Handles managedFields entries that were written in another API version, where field names may differ.

import type { KindInfo, KubeObject } from '../contract.js';
import { fromStored, toStored } from '../convert.js';
import { deepClone } from '../json/json.js';
import { findKind, groupVersionOf } from '../kinds.js';
import { compareObjects } from './compare.js';
import { difference, emptySet, type FieldSet, fieldsOf, isEmpty, union } from './field-set.js';
import { removePaths } from './remove-paths.js';

/** Converts objects of a custom kind with a conversion webhook. */
export type ConvertVersion = (objects: readonly KubeObject[], to: KindInfo) => readonly KubeObject[];

/** A field set, with the API version whose field names it uses. */
export interface VersionedSet {
  readonly apiVersion: string;
  readonly ownedFields: FieldSet;
}

interface ConversionContext {
  readonly kind: KindInfo;
  /** Needed if the kind has a conversion webhook. */
  readonly convert?: ConvertVersion;
}

/** Returns the kind in `apiVersion` if its field names may differ from those of `kind`, else undefined. */
export function kindInOtherVersion(kind: KindInfo, apiVersion: string): KindInfo | undefined {
  if (apiVersion === groupVersionOf(kind)) return undefined;
  if (kind.custom !== undefined) return kind.custom.findVersion?.(apiVersion);
  const slashIndex = apiVersion.indexOf('/');
  const [group, version] = [apiVersion.slice(0, Math.max(0, slashIndex)), apiVersion.slice(slashIndex + 1)];
  const otherKind = findKind({ group, version, kind: kind.kind });
  return otherKind?.storedAs === undefined && kind.storedAs === undefined ? undefined : otherKind;
}

/**
 * Whether managedFields entries of this version are kept. If the kind has a conversion webhook, entries of a
 * removed version are dropped, because their fields may have had other names.
 */
export function isKnownVersion(kind: KindInfo, apiVersion: string): boolean {
  const { findVersion, convert } = kind.custom ?? {};
  return convert === undefined || findVersion === undefined || findVersion(apiVersion) !== undefined;
}

/**
 * Whether an entry was written through the kind's API group. Events are served in two groups, and Kubernetes
 * drops the entries of the other group.
 */
export function isInSameGroup(kind: KindInfo, { apiVersion }: VersionedSet): boolean {
  return (kindInOtherVersion(kind, apiVersion) ?? kind).group === kind.group;
}

function convertObjects(
  { convert }: ConversionContext,
  objects: readonly KubeObject[],
  { from, to }: { readonly from: KindInfo; readonly to: KindInfo },
): readonly KubeObject[] {
  if (from === to) return objects;
  if (to.custom === undefined) return objects.map((object) => fromStored(to, toStored(from, object)));
  if (to.custom.convert === undefined) return objects;
  if (convert === undefined) throw new Error(`nothing converts ${to.kind} to ${groupVersionOf(to)}`);
  return convert(objects, to);
}

/**
 * Compares two objects in another version, because an entry names the fields of the version in which it was
 * written.
 */
export function changesInVersion(
  otherKind: KindInfo,
  context: ConversionContext,
  before: KubeObject,
  after: KubeObject,
) {
  const [oldObject = before, newObject = after] = convertObjects(context, [before, after], {
    from: context.kind,
    to: otherKind,
  });
  return compareObjects(otherKind.schema, oldObject, newObject);
}

/**
 * Returns the fields of `mergedObject` that an apply leaves without an owner. `previousApply` holds the
 * fields of the manager's previous apply, and `owners` the fields of all managers. The function removes the
 * previous fields from the object, then converts the object to each manager's API version and restores the
 * fields that are still owned. (structured-merge-diff, Updater.prune)
 */
export function abandonedFields(
  context: ConversionContext,
  mergedObject: KubeObject,
  previousApply: VersionedSet,
  owners: readonly VersionedSet[],
): FieldSet {
  const { kind } = context;
  const kindOf = ({ apiVersion }: VersionedSet) => kindInOtherVersion(kind, apiVersion) ?? kind;
  const noOwners = { ownedByOthers: emptySet, intentFields: emptySet };
  let from = kindOf(previousApply);
  const [inAppliedVersion = mergedObject] = convertObjects(context, [mergedObject], { from: kind, to: from });
  let remainingObject = deepClone(inAppliedVersion);
  removePaths(from.schema, remainingObject, previousApply.ownedFields, noOwners);
  const otherVersions = new Set([from, ...owners.map(kindOf)]);
  otherVersions.delete(kind);
  for (const to of [...otherVersions, kind]) {
    const [fullObject = mergedObject] = convertObjects(context, [mergedObject], { from: kind, to });
    const [prunedObject = remainingObject] = convertObjects(context, [remainingObject], { from, to });
    const ownedFields = owners
      .filter((owner) => kindOf(owner) === to)
      .reduce((all, { ownedFields }) => union(all, ownedFields), emptySet);
    const retainedFields = union(fieldsOf(to.schema, prunedObject), ownedFields);
    if (to === kind)
      return removablePaths(
        kindOf(previousApply),
        context,
        mergedObject,
        difference(fieldsOf(to.schema, fullObject), retainedFields),
      );
    remainingObject = keepOnlyFields(to, fullObject, retainedFields);
    from = to;
  }
  return emptySet;
}

/**
 * Returns the paths in `candidates` that may be removed. A path is kept if it lies inside a remaining value
 * that is atomic in the version of the previous apply.
 */
function removablePaths(
  previousKind: KindInfo,
  context: ConversionContext,
  mergedObject: KubeObject,
  candidates: FieldSet,
): FieldSet {
  const { kind } = context;
  if (previousKind === kind || isEmpty(candidates)) return candidates;
  const withoutCandidates = keepOnlyFields(
    kind,
    mergedObject,
    difference(fieldsOf(kind.schema, mergedObject), candidates),
  );
  const [fullObject = mergedObject, prunedObject = withoutCandidates] = convertObjects(
    context,
    [mergedObject, withoutCandidates],
    {
      from: kind,
      to: previousKind,
    },
  );
  const remainingObject = keepOnlyFields(
    previousKind,
    fullObject,
    fieldsOf(previousKind.schema, prunedObject),
  );
  const [result = remainingObject] = convertObjects(context, [remainingObject], {
    from: previousKind,
    to: kind,
  });
  return difference(candidates, fieldsOf(kind.schema, result));
}

function keepOnlyFields({ schema }: KindInfo, object: KubeObject, retainedFields: FieldSet): KubeObject {
  const copy = deepClone(object);
  removePaths(schema, copy, difference(fieldsOf(schema, object), retainedFields), {
    ownedByOthers: retainedFields,
    intentFields: emptySet,
  });
  return copy;
}
