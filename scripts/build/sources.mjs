// Lets the bundlers read the workspaces' TypeScript sources, so that a build needs no output of tsc.
import { readFileSync } from 'node:fs';
import { join, posix, relative } from 'node:path';
import { rolldown } from 'rolldown';
import { transformSync } from 'rolldown/utils';
import { root } from '../prepare.mjs';

const readJson = (path) => JSON.parse(readFileSync(join(root, path), 'utf8'));

/** Returns the absolute path of `cli/src/main.ts` for `cli/dist/src/main.js`. */
export function sourcePath(compiledFile) {
  return join(root, compiledFile.replace('/dist/', '/').replace(/\.js$/, '.ts'));
}

/** The inverse of sourcePath(). */
export function compiledPath(source) {
  return relative(root, source).replace('/src/', '/dist/src/').replace(/\.ts$/, '.js');
}

/** The package.json of every workspace. */
export const manifests = Object.values(readJson('package-lock.json').packages)
  .filter(({ link }) => link)
  .map(({ resolved }) => `${resolved}/package.json`);

/** Source files by import specifier, such as `@kubelab/wire/grpc`. */
export const exportedSources = new Map(
  manifests.flatMap((manifest) => {
    const { name, exports = {} } = readJson(manifest);
    return Object.entries(exports).map(([subpath, target]) => [
      name + subpath.slice(1),
      sourcePath(manifest.replace('package.json', target.default ?? target)),
    ]);
  }),
);

/** Throws instead of letting the bundler fall back to output of tsc, which a new clone lacks. */
function resolveExport(specifier) {
  const wildcardTarget = exportedSources.get(`${posix.dirname(specifier)}/*`);
  const path = exportedSources.get(specifier) ?? wildcardTarget?.replace('*', posix.basename(specifier));
  if (path === undefined) throw new Error(`no workspace exports '${specifier}'`);
  return path;
}

/** A plugin for Rolldown and Vite. */
export const workspaceSources = {
  name: 'workspace-sources',
  enforce: 'pre',
  resolveId: { filter: { id: /^@?kubelab(\/|$)/ }, handler: resolveExport },
};

/**
 * Matches `verbatimModuleSyntax` of tsconfig.base.json, so that modules load in the same order as in tests.
 */
export const typescript = { onlyRemoveTypeImports: true };

export function readWithoutTypes(path) {
  const { code, errors } = transformSync(path, readFileSync(path, 'utf8'), { typescript, tsconfig: false });
  if (errors.length > 0) throw new Error(`${path}: ${errors[0].message}`);
  return code;
}

/** Imports a TypeScript module into the build script. `path` is relative to the project. */
export async function importSource(path) {
  const bundle = await rolldown({
    input: join(root, path),
    platform: 'node',
    tsconfig: false,
    plugins: [workspaceSources],
    checks: { bundlerTimings: false },
    transform: { define: { 'import.meta.url': JSON.stringify(import.meta.url) } },
    treeshake: { moduleSideEffects: false },
  });
  const { output } = await bundle.generate({ codeSplitting: false });
  await bundle.close();
  return import(`data:text/javascript,${encodeURIComponent(output[0].code)}`);
}
