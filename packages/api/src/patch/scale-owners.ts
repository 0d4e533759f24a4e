import type { KubeObject, ManagedFieldsEntry } from '../contract.js';
import { isObject } from '../json/json.js';
import { difference, emptySet, type FieldSet, intersection, isEmpty, union } from './field-set.js';

// Translates managedFields between an object and its scale subresource. The field managers that own an
// object's replicas also own `.spec.replicas` of its Scale.

/**
 * Returns the path of the replicas field in an API version. Each manager uses the field names of its own
 * version.
 */
type ReplicasPath = (apiVersion: string | undefined) => readonly string[];

const fieldSetOfPath = (path: readonly string[]) =>
  path.reduceRight<FieldSet>((inner, name) => ({ [`f:${name}`]: inner }), emptySet);
const scaleReplicasPath = ['spec', 'replicas'];
const isFieldSet = (value: unknown): value is FieldSet => isObject(value);
const fieldsIn = ({ fieldsV1 }: ManagedFieldsEntry) => (isFieldSet(fieldsV1) ? fieldsV1 : emptySet);
const keyOf = ({ manager, operation, subresource }: ManagedFieldsEntry) =>
  `${operation} ${subresource} ${manager}`;

function replicaManagersOf({ metadata }: KubeObject, replicasPathOf: ReplicasPath): ManagedFieldsEntry[] {
  return (metadata.managedFields ?? []).filter(
    (entry) => !isEmpty(intersection(fieldsIn(entry), fieldSetOfPath(replicasPathOf(entry.apiVersion)))),
  );
}

/** Returns the managedFields of the object's Scale. */
export function managedFieldsOfScale(object: KubeObject, replicasPathOf: ReplicasPath): ManagedFieldsEntry[] {
  return replicaManagersOf(object, replicasPathOf).map((entry) => ({
    ...entry,
    apiVersion: 'autoscaling/v1',
    fieldsV1: fieldSetOfPath(scaleReplicasPath),
  }));
}

/**
 * Returns the object's managedFields after a write of its Scale. As in Kubernetes, new entries have no
 * timestamp.
 */
export function managedFieldsFromScale(
  object: KubeObject,
  replicasPathOf: ReplicasPath,
  scale: KubeObject,
): ManagedFieldsEntry[] {
  const scaleEntries = new Map(
    replicaManagersOf(scale, () => scaleReplicasPath).map((entry) => [keyOf(entry), entry]),
  );
  const existingEntries = (object.metadata.managedFields ?? []).map((entry) => {
    const setOperation = scaleEntries.delete(keyOf(entry)) ? union : difference;
    return {
      ...entry,
      fieldsV1: setOperation(fieldsIn(entry), fieldSetOfPath(replicasPathOf(entry.apiVersion))),
    };
  });
  const addedEntries = [...scaleEntries.values()].map(({ time: _time, ...entry }) => ({
    ...entry,
    apiVersion: object.apiVersion,
    fieldsV1: fieldSetOfPath(replicasPathOf(object.apiVersion)),
  }));
  const sortKey = ({ operation }: ManagedFieldsEntry) => Number(operation === 'Update');
  return [...addedEntries, ...existingEntries]
    .filter(({ fieldsV1 }) => !isEmpty(fieldsV1))
    .sort((a, b) => sortKey(a) - sortKey(b));
}
