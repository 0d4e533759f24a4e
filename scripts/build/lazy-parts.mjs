// Splits the bundle of the in-browser cluster's web worker into parts that load at their first use. They load
// synchronously, so no virtual time passes, and a run is the same as in Node.js, where the imports are
// static.

import { parseSync } from 'rolldown/utils';
import { readWithoutTypes } from './sources.mjs';

const originalSuffix = '?original';

/**
 * The code that loads parts at run time. `atOnce` is a synchronous stand-in for Promise.resolve(). The
 * command `kubelab site` adds a build ID to each file name: `worker-BUILD.js` loads `part-NAME-BUILD.js`.
 */
const loaderSource = String.raw`
self.parts = {};
const loaded = {};
self.atOnce = (value) => ({ value, then: (next) => atOnce(next(value)) });
function load(name) {
  if (name in loaded) return loaded[name];
  if (!(name in self.parts))
    importScripts(location.href.replace(/worker(-\w+\.js)$/, name.replace('.js', '$1')));
  loaded[name] = {};
  self.parts[name](loaded[name], load);
  return loaded[name];
}`;

/**
 * Returns a plugin that replaces each exported function of the modules in `paths` with a stub that loads the
 * real module on its first call.
 */
export function lazyParts(paths) {
  return {
    name: 'lazy-parts',
    resolveId: { filter: { id: /\?original$/ }, handler: (id) => id },
    load(id) {
      if (id.endsWith(originalSuffix)) return readWithoutTypes(id.slice(0, -originalSuffix.length));
      return paths.includes(id) ? lazyProxySource(id) : null;
    },
    buildEnd(error) {
      const unimportedPath = paths.find((path) => this.getModuleInfo(path) === null);
      if (!error && unimportedPath !== undefined)
        throw new Error(`the worker does not import ${unimportedPath}`);
    },
    renderChunk(code, { fileName, isEntry }) {
      // The bundler turns import() into a chain of then(), which atOnce() runs without waiting.
      const body = code.replaceAll('loadPart(Promise.resolve()', '(atOnce()');
      if (body.includes('loadPart(')) throw new Error(`${fileName} imports a part in an unknown way`);
      const partSource = `self.parts['./${fileName}'] = (exports, require) => {${body}\n};`;
      return `'use strict';${isEntry ? `{${loaderSource}${partSource}load('./${fileName}');}` : partSource}`;
    },
  };
}

function lazyProxySource(path) {
  const { body } = parseSync(path, readWithoutTypes(path)).program;
  const stubs = body
    .filter(({ type }) => type.startsWith('Export'))
    .map(({ declaration }) => {
      if (declaration?.type !== 'FunctionDeclaration')
        throw new Error(`${path} loads on demand, so each export must be an 'export function'`);
      const { name } = declaration.id;
      return `export function ${name}(...args) { return part().${name}(...args); }`;
    });
  const importSpecifier = JSON.stringify(path + originalSuffix);
  return [`function part() { return loadPart(import(${importSpecifier})).value; }`, ...stubs].join('\n');
}
