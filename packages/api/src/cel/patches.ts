import { declare, type Library } from './functions.js';
import { type Field, structOf, type Type, types } from './types.js';
import { countVisitedValues, EntryMap, isList, type Value } from './values.js';

/**
 * Types and functions of mutations in a MutatingAdmissionPolicy
 * (https://kubernetes.io/docs/reference/access-authn-authz/mutating-admission-policy/).
 */
const stringField: Field = { type: types.string, property: '' };
const jsonPatchType = structOf(
  'JSONPatch',
  new Map([
    ['op', stringField],
    ['path', stringField],
    ['from', stringField],
    ['value', { type: types.dyn, property: '' }],
  ]),
);

/**
 * Resolves a type name in a mutation, such as `JSONPatch` or `Object.spec` (the type of the field `spec`).
 * The fields of `Object` types are checked when the change is applied.
 */
export function resolvePatchType(name: string): Type | undefined {
  if (name === jsonPatchType.name) return jsonPatchType;
  return /^Object(\.|$)/.test(name) ? { kind: 'struct', name, params: [] } : undefined;
}

export const patchLibrary: Library = [
  declare('jsonpatch.escapeKey(string): string', (key: string) =>
    key.replaceAll('~', '~0').replaceAll('/', '~1'),
  ),
];

/**
 * Finds objects whose type is not named after their field path: in `Object{spec: Object.wrong{}}`, the field
 * `spec` must have the type `Object.spec`. Lists and maps add nothing to the path, and the value of a JSON
 * patch can have any type.
 */
export function findTypeNameErrors(value: Value, fieldPath?: string): string[] {
  if (isList(value)) {
    countVisitedValues(value.length);
    return value.flatMap((item) => findTypeNameErrors(item, fieldPath));
  }
  if (!(value instanceof EntryMap)) return [];
  countVisitedValues(value.size);
  const isMap = value.typeName === 'map';
  const isPatch = value.typeName === jsonPatchType.name;
  const expectedName = fieldPath ?? value.typeName;
  const nestedProblems = [...value.keys()].flatMap((key) =>
    findTypeNameErrors(
      value.get(key) ?? null,
      isMap ? fieldPath : isPatch ? undefined : `${expectedName}.${String(key)}`,
    ),
  );
  if (isMap || value.typeName === expectedName) return nestedProblems;
  const problem = `unexpected type name "${value.typeName}", expected "${expectedName}", which matches field name path from root Object type`;
  return [problem, ...nestedProblems];
}
