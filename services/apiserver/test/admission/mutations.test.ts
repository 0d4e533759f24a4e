import { ApiError, findKind, type KindInfo, type KubeObject } from '@kubelab/api';
import { fromJson } from '@kubelab/api/cel';
import t from 'tap';
import { ExpressionError } from '../../src/admission/dynamic/expressions.js';
import { applyMutation } from '../../src/admission/dynamic/mutations.js';
import { pick } from '../harness.js';

/** Tests how the CEL expressions of a MutatingAdmissionPolicy (KEP-3962) change a Deployment. */
function requireKind(group: string, kind: string): KindInfo {
  const kindInfo = findKind({ group, version: 'v1', kind });
  if (kindInfo === undefined) throw new Error(`no ${kind}`);
  return kindInfo;
}

const makeDeployment = (): KubeObject => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web', labels: { app: 'web' } },
  spec: {
    replicas: 2,
    selector: { matchLabels: { app: 'web' } },
    template: {
      metadata: { labels: { app: 'web' } },
      spec: {
        containers: [{ name: 'a', image: 'a:1', env: [{ name: 'X', value: '1' }] }, { name: 'b' }],
      },
    },
  },
});
const podSpecMutation = (fields: string) =>
  `Object{spec: Object.spec{template: Object.spec.template{spec: Object.spec.template.spec{${fields}}}}}`;
const containerType = 'Object.spec.template.spec.containers';
const containersPath = 'spec.template.spec.containers';
const atomicError =
  'error applying patch: invalid ApplyConfiguration: may not mutate atomic arrays, maps or structs';
const conversionError = 'error applying patch: failed to convert patch object to typed object';

/**
 * Three nested loops over this list produce 1,331 long strings, which together exceed the size limit of a
 * result.
 */
const elevenItemList = '[0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10]';

/**
 * Each case is [title, expression, path in the mutated object, expected value]. The path 'error' selects the
 * error message instead.
 */
const cases: readonly (readonly [string, string, string, unknown])[] = [
  ['a calculated field', 'Object{spec: Object.spec{replicas: object.spec.replicas + 1}}', 'spec.replicas', 3],
  ['no fields', 'Object{}', '', makeDeployment()],
  [
    'a map keeps its other keys',
    'Object{metadata: Object.metadata{labels: {"a/b": "c"}}}',
    'metadata.labels',
    { app: 'web', 'a/b': 'c' },
  ],
  [
    'a new item of a list with keys',
    podSpecMutation(`containers: [${containerType}{name: "c", image: "c:1"}]`),
    `${containersPath}.2`,
    { name: 'c', image: 'c:1' },
  ],
  [
    'a changed item, found by its key',
    podSpecMutation(
      `containers: [${containerType}{name: "a", env: [${containerType}.env{name: "Y", value: "2"}]}]`,
    ),
    `${containersPath}.0.env.1`,
    { name: 'Y', value: '2' },
  ],
  [
    'items made by a macro',
    podSpecMutation(
      `containers: object.${containersPath}.map(c, ${containerType}{name: c.name, imagePullPolicy: "Always"})`,
    ),
    `${containersPath}.1.imagePullPolicy`,
    'Always',
  ],
  [
    'an optional field that is absent',
    'Object{?spec: object.?none.optMap(x, Object.spec{replicas: 9})}',
    'spec.replicas',
    2,
  ],
  [
    'an atomic object',
    'Object{spec: Object.spec{selector: Object.spec.selector{matchLabels: {"l": "v"}}}}',
    'error',
    `${atomicError}: .spec.selector`,
  ],
  [
    'an atomic list',
    podSpecMutation(`containers: [${containerType}{name: "a", args: ["x"]}]`),
    'error',
    `${atomicError}: .spec.template.spec.containers[0].args`,
  ],
  [
    'an atomic item',
    podSpecMutation('imagePullSecrets: [Object.spec.template.spec.imagePullSecrets{name: "s"}]'),
    'error',
    `${atomicError}: .spec.template.spec.imagePullSecrets[0]`,
  ],
  [
    'a type that does not match its field',
    'Object{spec: Object.specx{replicas: 1}}',
    'error',
    'type mismatch: unexpected type name "Object.specx", expected "Object.spec", which matches field name path from root Object type',
  ],
  [
    'an unknown field',
    'Object{spec: Object.spec{replicasx: 1}}',
    'error',
    `${conversionError}: .spec.replicasx: field not declared in schema`,
  ],
  [
    'a repeated item',
    podSpecMutation(`containers: [${containerType}{name: "c"}, ${containerType}{name: "c"}]`),
    'error',
    `${conversionError}: .spec.template.spec.containers: duplicate entries for key [name="c"]`,
  ],
  ['a result that is not an object', '"text"', 'error', 'must evaluate to Object but got string'],
  [
    'a result of a nested type instead of Object',
    'Object.spec{}',
    'error',
    'must evaluate to Object but got Object.spec',
  ],
  [
    'an evaluation error',
    'Object{spec: Object.spec{replicas: object.spec.none}}',
    'error',
    "expression 'Object{spec: Object.spec{replicas: object.spec.none}}' resulted in error: no such key: none",
  ],
  [
    'add, with an escaped key',
    '[JSONPatch{op: "add", path: "/metadata/labels/" + jsonpatch.escapeKey("a/b~c"), value: "d"}]',
    'metadata.labels',
    { app: 'web', 'a/b~c': 'd' },
  ],
  [
    'add an object to the end of a list',
    `[JSONPatch{op: "add", path: "/spec/template/spec/containers/-",
      value: ${containerType}{name: "c", ports: [${containerType}.ports{containerPort: 80}]}}]`,
    `${containersPath}.2`,
    { name: 'c', ports: [{ containerPort: 80 }] },
  ],
  [
    'several operations',
    `[JSONPatch{op: "test", path: "/spec/replicas", value: 2},
      JSONPatch{op: "move", from: "/metadata/labels/app", path: "/metadata/labels/b"},
      JSONPatch{op: "copy", from: "/metadata/labels/b", path: "/metadata/labels/c"},
      JSONPatch{op: "remove", path: "/metadata/labels/b"}]`,
    'metadata.labels',
    { c: 'web' },
  ],
  [
    'replace adds a missing field',
    '[JSONPatch{op: "replace", path: "/metadata/annotations", value: {"a": "b"}}]',
    'metadata.annotations',
    { a: 'b' },
  ],
  [
    'a failed JSON Patch test operation leaves the object unchanged',
    '[JSONPatch{op: "replace", path: "/spec/replicas", value: 3}, JSONPatch{op: "test", path: "/spec/replicas", value: 2}]',
    'spec.replicas',
    2,
  ],
  [
    'a conditional patch',
    'has(object.metadata.annotations) ? [] : [JSONPatch{op: "add", path: "/metadata/annotations", value: {}}]',
    'metadata.annotations',
    {},
  ],
  [
    'the parent is missing',
    '[JSONPatch{op: "add", path: "/metadata/annotations/a", value: "b"}]',
    'error',
    'JSON Patch: add operation does not apply: doc is missing path: "/metadata/annotations/a": missing value',
  ],
  [
    'the item is missing',
    '[JSONPatch{op: "replace", path: "/spec/template/spec/containers/-", value: {"name": "x"}}]',
    'error',
    'JSON Patch: replace operation does not apply: doc is missing key: /spec/template/spec/containers/-: missing value',
  ],
  [
    'a missing key',
    '[JSONPatch{op: "remove", path: "/metadata/labels/x"}]',
    'error',
    "JSON Patch: error in remove for path: '/metadata/labels/x': Unable to remove nonexistent key: x: missing value",
  ],
  ['an unknown operation', '[JSONPatch{op: "x"}]', 'error', 'JSON Patch: Unexpected kind: x'],
  [
    'an object that the schema does not allow',
    `[JSONPatch{op: "add", path: "/spec/template/spec/containers/-", value: ${containerType}{namex: "x"}}]`,
    'error',
    'Internal error occurred: strict decoding error: unknown field "spec.template.spec.containers[2].namex"',
  ],
  [
    'a JSONPatch that is not in a list',
    'true ? JSONPatch{} : JSONPatch{}',
    'error',
    'must evaluate to Object but got JSONPatch',
  ],
  [
    'a result that exceeds the size limit',
    `Object{data: ${elevenItemList}.map(a, ${elevenItemList}.map(b, ${elevenItemList}.map(c, "${'x'.repeat(5_000)}")))}`,
    'error',
    'values with more than 5000000 parts',
  ],
];

const isJsonPatch = (text: string) => text.startsWith('[') || text.startsWith('has(');

function mutateDeployment(expression: string): unknown {
  const object = makeDeployment();
  const mutation = isJsonPatch(expression)
    ? { patchType: 'JSONPatch', jsonPatch: { expression } }
    : { patchType: 'ApplyConfiguration', applyConfiguration: { expression } };
  try {
    return applyMutation(mutation, requireKind('apps', 'Deployment'), object, () => ({
      object: fromJson(object),
    }));
  } catch (error) {
    if (error instanceof ExpressionError || error instanceof ApiError) return { error: error.message };
    throw error;
  }
}

t.test('each mutation expression gives the expected object or error', async (t) => {
  for (const [name, expression, path, expected] of cases) {
    const result = mutateDeployment(expression);
    const value = path === '' ? result : pick(result, path);
    t.strictSame(value, expected, `${name}: ${JSON.stringify(result)}`);
  }
});
