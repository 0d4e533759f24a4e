import { isObject, type JsonObject } from '../json/json.js';
import { type Field, type FieldType, objectType } from '../schema.js';

const coreTypePrefix = 'io.k8s.api.core.v1';
const ownerReferenceType = 'io.k8s.apimachinery.pkg.apis.meta.v1.OwnerReference';
/**
 * Types that server-side apply replaces as a whole when they are list items. Outside lists, the schema
 * already marks such fields as atomic.
 */
const atomicItemTypes: ReadonlySet<string> = new Set([
  `${coreTypePrefix}.LocalObjectReference`,
  `${coreTypePrefix}.NodeSelectorTerm`,
  `${coreTypePrefix}.ObjectReference`,
  'io.k8s.apimachinery.pkg.apis.meta.v1.LabelSelector',
  'io.k8s.api.admissionregistration.v1.Variable',
  ownerReferenceType,
]);

export function isAtomicItem(type: FieldType): boolean {
  if (type.is === 'scalar' || type.is === 'list') return false;
  return type.isAtomic === true || (type.is === 'object' && atomicItemTypes.has(type.name));
}

const anyType: FieldType = { is: 'scalar', scalar: 'any' };

/**
 * Returns the paths of lists, maps and objects that a merge would replace as a whole, such as
 * `.spec.selector` (https://kubernetes.io/docs/reference/using-api/server-side-apply/#merge-strategy).
 */
export function atomicFields(typeName: string, object: JsonObject): string[] {
  return atomicPathsIn({ is: 'object', name: typeName }, undefined, object, '');
}

function atomicPathsIn(type: FieldType, field: Field | undefined, value: unknown, path: string): string[] {
  if (Array.isArray(value)) {
    const isMerged = field?.listType === 'map' || field?.listType === 'set';
    const itemType = type.is === 'list' ? type.of : anyType;
    const nestedPaths = value.flatMap((item, at) =>
      atomicPathsIn(itemType, undefined, item, `${path}[${at}]`),
    );
    return isMerged ? nestedPaths : [path, ...nestedPaths];
  }
  if (!isObject(value)) return [];
  const isAtomicElement = field === undefined && isAtomicItem(type);
  const fields = type.is === 'object' ? objectType(type.name) : undefined;
  const nested = Object.entries(value).flatMap(([name, item]) => {
    const childField = fields?.get(name);
    return atomicPathsIn(
      type.is === 'map' ? type.of : (childField?.type ?? anyType),
      childField,
      item,
      `${path}.${name}`,
    );
  });
  return isAtomicElement || field?.listType === 'atomic' ? [path, ...nested] : nested;
}
