// Bundles each program of the cluster and the command line to one file, dist/NAME.mjs, because loading
// hundreds of modules takes most of a process' start. `node services/NAME/dist/src/main.js` is the same
// program, unbundled.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { rolldown } from 'rolldown';
import { root } from '../prepare.mjs';
import { collectInputs, recordInputs } from './inputs.mjs';
import { sourceLinesOf } from './source-lines.mjs';
import { compiledPath, importSource, sourcePath, typescript, workspaceSources } from './sources.mjs';

export const { componentKinds, descriptions } = await importSource('packages/topology/src/index.ts');
export const outputFolder = join(root, 'dist');
const stacksModule = join(root, 'scripts/build/stacks.mjs');
export const loaderFile = 'load-program.cjs';

const programs = {
  ...Object.fromEntries(descriptions.map(({ kind, main }) => [kind, main])),
  'end-pod': 'services/kubelet/dist/src/end-pod-main.js',
  'envtest-apiserver': 'cli/dist/src/features/envtest/apiserver-main.js',
  'envtest-etcd': 'cli/dist/src/features/envtest/etcd-main.js',
  'etcd-raft-restore': 'services/etcd-raft/dist/src/restore-main.js',
  health: 'packages/component/dist/src/health-main.js',
  kubelab: 'cli/dist/src/main.js',
  library: 'library/dist/src/index.js',
  'log-writer': 'services/kubelet/dist/src/log-writer-main.js',
  'prepare-images': 'services/kubelet/dist/src/prepare-images-main.js',
  sleep: 'packages/component/dist/src/sleep-main.js',
  'test-cleanup': 'cli/dist/src/features/test-run/cleanup-main.js',
  'volume-server': 'services/kubelet/dist/src/volume-server-main.js',
};

/**
 * Each of these contains a whole control plane. They share one bundle, dist/kubelab, so that a change of a
 * service is not bundled three more times.
 */
const controlPlanePrograms = ['kubelab', 'envtest-apiserver', 'library'];
const bundleOf = (name) => (controlPlanePrograms.includes(name) ? 'kubelab' : name);
export const bundles = [...new Set(Object.keys(programs).map(bundleOf))];
export const programsIn = (bundle) => Object.keys(programs).filter((name) => bundleOf(name) === bundle);

/**
 * The components of a cluster, which start together, and the command line are CommonJS modules, because
 * Node.js 20 can cache compiled code only for those (load-program.cjs). `dist/NAME.mjs` loads them.
 */
const commonJsBundles = new Set([...componentKinds, 'kubelab']);

/** See limitInlining() in load-program.cjs. */
const limitedInliningPrograms = ['apiserver', 'etcd-raft'];

/**
 * Returns the source of `dist/NAME.mjs`, which loads a CommonJS bundle. The library skips load-program.cjs,
 * because that loader would change how the user's process loads modules.
 */
function wrapperModuleSource({ name, fileName, exports }) {
  const requireStatement = `require('./${fileName}');`;
  const body =
    name === 'library'
      ? [`export const { ${exports.join(', ')} } = ${requireStatement}`]
      : [
          `require('./${loaderFile}')${limitedInliningPrograms.includes(name) ? '.limitInlining()' : ''};`,
          requireStatement,
        ];
  const preamble = [
    "import { createRequire } from 'node:module';",
    'const require = createRequire(import.meta.url);',
  ];
  return [...preamble, ...body, ''].join('\n');
}

/**
 * A plugin that generates a program's entry module, which first imports stacks.mjs for readable stack traces.
 * The library omits that import, so that it does not change stack traces in the user's process.
 */
const entryPlugin = (name) => {
  const path = JSON.stringify(sourcePath(programs[name]));
  const code =
    name === 'library'
      ? `export * from ${path};`
      : `import ${JSON.stringify(stacksModule)};\nimport ${path};`;
  const filter = { id: new RegExp(`^${name}$`) };
  return {
    name: `entry-${name}`,
    // `kubelab` is also the name under which the commands import the library.
    resolveId: { filter, handler: (id, importer) => (importer === undefined ? id : null) },
    load: { filter, handler: () => code },
  };
};

const programsByPath = new Map(Object.entries(programs).map(([name, main]) => [join(root, main), name]));
const siblingProgramPattern = /new URL\('([^']+-main\.js)', import\.meta\.url\)/g;

/**
 * A placeholder for the project's root. It is replaced by a relative path once the chunk's location is known.
 */
const rootMark = 'project-root:';

/**
 * A plugin that rewrites `import.meta.url`, so that relative paths still work in a bundle and child programs
 * start from their bundles. Line numbers do not change.
 */
const modulePathsPlugin = {
  name: 'module-paths',
  transform: {
    filter: { id: /\.ts$/, code: 'import.meta.url' },
    handler(source, path) {
      const compiledFile = compiledPath(path);
      const urlExpression = (projectPath) =>
        `new URL(${JSON.stringify(rootMark + projectPath)}, import.meta.url)`;
      const code = source
        .replaceAll(siblingProgramPattern, (text, file) => {
          const program = programsByPath.get(resolve(root, dirname(compiledFile), file));
          return program === undefined ? text : urlExpression(`dist/${program}.mjs`);
        })
        .replaceAll(/(?<!"project-root:[^"]+", )import\.meta\.url/g, `${urlExpression(compiledFile)}.href`);
      return { code, map: null };
    },
  },
  renderChunk: (code, { fileName }) => ({
    code: code
      .replaceAll(rootMark, `${relative(dirname(join(outputFolder, fileName)), root)}/`)
      .replaceAll(/[–’“”]/g, (character) => asciiReplacements[character]),
    map: null,
  }),
};

/**
 * The source file and line of each bundled line, as two numbers (0, 0: none). Stack traces need no more of a
 * source map, and this is faster to read. A chunk that only re-exports has no map.
 */
function buildLineTable(fileName) {
  const path = join(outputFolder, `${fileName}.map`);
  if (!existsSync(path)) return { files: [], lines: [] };
  const { sources, mappings } = JSON.parse(readFileSync(path, 'utf8'));
  const lines = sourceLinesOf(mappings);
  return { files: sources.map((source) => relative(root, resolve(dirname(path), source))), lines };
}

/**
 * V8 keeps a program's text in memory, with one byte per character, or two if any character is not in
 * Latin-1. So such characters are escaped, except in licences, which must not change.
 */
const latin1Options = { charset: 'ascii', comments: { legal: true, annotation: false, jsdoc: false } };
/**
 * Short names of variables make that text a fifth smaller. Functions keep their names and statements their
 * lines, for stack traces.
 */
const shortNames = { compress: false, mangle: { keepNames: true }, codegen: { removeWhitespace: false } };
const asciiReplacements = { '–': '-', '’': "'", '“': '"', '”': '"' };

function assertLatin1(fileName, code) {
  const [offendingText] = code.match(/[^\0-\xff].*/) ?? [];
  if (offendingText !== undefined)
    throw new Error(
      `${fileName} holds a character beyond Latin-1, which doubles its memory: ${offendingText.slice(0, 200)}`,
    );
}

async function build(name) {
  const isCommonJs = commonJsBundles.has(name);
  const moduleIds = new Set();
  const bundle = await rolldown({
    input: programsIn(name),
    platform: 'node',
    external: ['lmdb'], // Native code, which finds its files relative to its own path.
    resolve: { alias: { bufferutil: join(root, 'packages/world/src/websocket-mask.ts') } },
    // Timing warnings only show a busy machine. A module that one program loads lazily may be static in another.
    checks: { bundlerTimings: false, ineffectiveDynamicImport: false },
    experimental: { attachDebugInfo: 'none' }, // A comment for each module would stay in memory.
    tsconfig: false,
    transform: { typescript, target: 'es2023' },
    plugins: [
      ...programsIn(name).map(entryPlugin),
      workspaceSources,
      modulePathsPlugin,
      collectInputs(moduleIds),
    ],
    // Only entry modules have side effects, so other unused modules can be left out.
    treeshake: { moduleSideEffects: [{ test: /(?<!main)\.ts$/, sideEffects: false }] },
  });
  const { output: files } = await bundle.write({
    dir: outputFolder,
    sourcemap: true,
    sourcemapExcludeSources: true,
    ...(isCommonJs
      ? { format: 'cjs', entryFileNames: `${name}/main-[hash].cjs` }
      : { entryFileNames: '[name].mjs' }),
    // Chunks are loaded on demand.
    chunkFileNames: `${name}/[name]-[hash].${isCommonJs ? 'cjs' : 'mjs'}`,
    ...latin1Options,
    minify: shortNames,
  });
  await bundle.close();
  for (const file of files) {
    if (file.type !== 'chunk') continue;
    assertLatin1(file.fileName, file.code);
    writeFileSync(
      join(outputFolder, `${file.fileName}.lines`),
      JSON.stringify(buildLineTable(file.fileName)),
    );
    if (isCommonJs && file.isEntry)
      writeFileSync(join(outputFolder, `${file.name}.mjs`), wrapperModuleSource(file));
    if (file.isEntry && file.name === 'kubelab')
      writeFileSync(
        join(outputFolder, 'kubelab.cjs'),
        `require('./${loaderFile}');\nrequire('./${file.fileName}');\n`,
      );
  }
  recordInputs(modulesFile(name), moduleIds);
}

/**
 * Rolldown uses several threads for each bundle. More bundles at once double its memory, and gain no time.
 */
const concurrentBundles = 3;

export async function buildBundles(bundleNames) {
  const queue = bundleNames.values();
  const runWorker = async () => {
    for (const name of queue) await build(name);
  };
  await Promise.all(Array.from({ length: concurrentBundles }, runWorker));
}

export function modulesFile(name) {
  return join(outputFolder, `${name}.modules`);
}
