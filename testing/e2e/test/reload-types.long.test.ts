// The `reload` service checks types with other settings than `tsc -b`, so it could reject valid code.

import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import t from 'tap';
import { root } from '../src/cluster.js';

const importScript = (path: string) => import(pathToFileURL(join(root, 'scripts/build', path)).href);
const { componentKinds } = await importScript('bundles.mjs');
const { inputsOf } = await importScript('reload/builds.mjs');
const { checkTypes } = await importScript('reload/type-check.mjs');

t.test('the type check of a reload accepts all components and the dashboard', async (t) => {
  t.doesNotThrow(() => checkTypes(componentKinds.flatMap(inputsOf), t.testdir()));
});
