// The expected results are those of kustomize 5.5.

import { valueAt } from '@kubelab/world/helpers';
import t from 'tap';
import { buildKustomization } from '../src/kustomize/build.js';

const make = (apiVersion: string, kind: string, fields: object = {}, namespace?: string) => ({
  apiVersion,
  kind,
  metadata: { name: 'web', namespace },
  ...fields,
});
const makePod = (container: object) =>
  make('v1', 'Pod', { spec: { containers: [{ name: 'a', ...container }] } });
const makeMap = (namespace: string, a = '1') => make('v1', 'ConfigMap', { data: { a } }, namespace);
const patching = (patch: object, target?: object) => ({
  patches: [{ patch: JSON.stringify(patch), target }],
});

function build(objects: readonly object[], settings: object) {
  const file = (path: string, documents: readonly object[]) => [
    { path, bytes: Buffer.from(documents.map((item) => JSON.stringify(item)).join('\n---\n')) },
  ];
  const readFiles = async (path: string) =>
    path === 'k'
      ? file('k/kustomization.yaml', [{ resources: ['a.yaml'], ...settings }])
      : file(path, objects);
  return buildKustomization({ context: { readFiles }, warn() {} }, 'k');
}

t.test('the namespace selects the object of a patch or generator', async (t) => {
  const configMapGenerator = [{ name: 'web', namespace: 'b', behavior: 'merge', literals: ['a=2'] }];
  for (const settings of [patching(makeMap('b', '2')), { configMapGenerator }])
    t.strictSame(await build([makeMap('a'), makeMap('b')], settings), [makeMap('a'), makeMap('b', '2')]);
});

t.test("a target's group must match in full", async (t) => {
  const things = ['a.io', 'a.io.example', 'b.a.io'].map((group) => make(`${group}/v1`, 'Thing', { a: 1 }));
  const settings = patching([{ op: 'replace', path: '/a', value: 2 }], { group: 'a.io' });
  const objects = await build(things, settings);
  t.strictSame(
    objects.filter(({ a }) => a === 2).map(({ apiVersion }) => apiVersion),
    ['a.io/v1'],
  );
});

t.test('the target of a patch keeps its identity', async (t) => {
  const settings = patching(make('any', 'any', { data: { a: '2' } }, 'any'), { kind: 'ConfigMap' });
  t.strictSame(await build([makeMap('a')], settings), [makeMap('a', '2')]);
});

t.test('patched variables come first', async (t) => {
  const withEnv = (names: string) => makePod({ env: [...names].map((name) => ({ name })) });
  const [pod] = await build([withEnv('ABC')], patching(withEnv('CD')));
  t.strictSame(pod?.spec, valueAt(withEnv('CDAB'), 'spec'));
});

t.test('mistakes, and inputs whose result could differ, are refused', async (t) => {
  const route = make('a.io/v1', 'HTTPRoute');
  const withPort = (protocol: string) => makePod({ ports: [{ containerPort: 53, protocol }] });
  const role = make('rbac.authorization.k8s.io/v1', 'Role', { rules: [{ resourceNames: ['cfg'] }] });
  const cases: readonly (readonly [object, object, RegExp])[] = [
    [route, patching({ ...route, $patch: 'delete' }), /\$patch/],
    [withPort('TCP'), patching(withPort('UDP')), /ports/],
    [
      makePod({ ports: [{ containerPort: 1 }] }),
      patching(makePod({ ports: [{}] })),
      /^k\/kustomization.yaml/,
    ],
    [route, patching([{ op: 'remove', path: '/a/b' }], { name: 'web' }), /^k\/kustomization.yaml/],
    [route, { images: [{ name: 'a:1', newTag: '2' }] }, /tag or a pattern/],
    [route, { images: [{ name: '.*', newTag: '2' }] }, /tag or a pattern/],
    [role, { configMapGenerator: [{ name: 'cfg', literals: ['a=1'] }] }, /renamed ConfigMap cfg/],
  ];
  for (const [object, settings, message] of cases)
    await t.rejects(build([object], settings), { name: 'KubectlError', message });
});
