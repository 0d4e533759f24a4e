// @ts-check
// Makes `npx tap FILE` work; .taprc preloads this into each test process. tap's TypeScript loader needs the
// compiler API that TypeScript 7 removed, and tap would inject the loader into every process of a test
// cluster. A --require runs before that loader, so this file can run the compiled test instead.
const { spawnSync } = require('node:child_process');
const { join, relative } = require('node:path');
const { compile, prepare, root } = require('../prepare.mjs');
const { pathWithEtcd } = require('./fetch-etcd.mjs');
const { bundlesPseudoPath, compiledPathOf, FileGraph } = require('./file-graph.mjs');
const { testEnvironment } = require('./run-tests.mjs');

// tap also passes its loaders in this variable.
delete process.env.NODE_OPTIONS;
const [file = '', ...args] = process.argv.slice(1);
const path = relative(root, file).replaceAll('\\', '/');
const source = path.replace(/\/dist\/(.*)\.js$/, '/$1.ts');
const graph = new FileGraph(root);
const isCompiled = source.endsWith('.ts') && graph.files.has(source);
if (graph.usersOf([bundlesPseudoPath]).has(source)) prepare();
else if (isCompiled) compile();

const entry = isCompiled ? join(root, compiledPathOf(source)) : file;
const env = { ...testEnvironment(), PATH: pathWithEtcd };
const { status } = spawnSync(process.execPath, ['--enable-source-maps', entry, ...args], {
  env,
  stdio: 'inherit',
});
process.exit(status ?? 1);
