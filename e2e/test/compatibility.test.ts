import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { root } from '../src/cluster.js';
import { calls } from '../src/compatibility/calls.js';
import { declaredFacts } from '../src/compatibility/declared.js';
import { fixtures, jsonFacts, lostFacts, recordedFacts, releaseFolders } from '../src/compatibility/facts.js';
import { run } from '../src/run.js';

const scratch = mkdtempSync(join(tmpdir(), 'kubelab-compatibility-'));
t.teardown(() => rmSync(scratch, { recursive: true, force: true }));
const currentTypes = join(root, 'dist/types');

function compareTypes({ released, current }: { readonly released: string; readonly current: string }) {
  const paths = { released: [join(released, 'index.d.ts')], current: [join(current, 'index.d.ts')] };
  const strictness = { strict: true, exactOptionalPropertyTypes: true, skipDefaultLibCheck: true };
  const compilerOptions = {
    ...strictness,
    noEmit: true,
    module: 'preserve',
    lib: ['es2022'],
    types: [],
    paths,
  };
  const files = [join(fixtures, 'library-types.ts')];
  writeFileSync(join(scratch, 'tsconfig.json'), JSON.stringify({ compilerOptions, files }));
  return run(join(root, 'node_modules/.bin/tsc'), ['-p', scratch]);
}

t.test('released commands, flags, views and exports still exist', async (t) => {
  const current = await declaredFacts(root);
  for (const [subject, facts] of Object.entries(recordedFacts('declared.json'))) {
    t.strictSame(lostFacts(facts, current[subject]), [], subject);
  }
});

t.test('code for the released library types still compiles', async (t) => {
  for (const folder of releaseFolders()) {
    const { code, stdout } = await compareTypes({ released: join(folder, 'types'), current: currentTypes });
    t.strictSame({ code, stdout }, { code: 0, stdout: '' });
  }
});

t.test('the long test still makes every recorded call', async (t) => {
  t.strictSame(
    lostFacts(
      Object.keys(recordedFacts('observed.json')),
      calls.map(({ line }) => line),
    ),
    [],
  );
});

t.test('a renamed or narrowed option is noticed, and a new one passes', async (t) => {
  const current = join(scratch, 'types');
  cpSync(currentTypes, current, { recursive: true });
  const original = readFileSync(join(current, 'options.d.ts'), 'utf8');
  for (const [replacement, passes] of [
    ['ports?: number', false],
    ['port?: 1', false],
    ['more?: 1; port?: number', true],
  ] as const) {
    writeFileSync(join(current, 'options.d.ts'), original.replace('port?: number', replacement));
    t.equal((await compareTypes({ released: currentTypes, current })).code === 0, passes, replacement);
  }
});

t.test('a removed field, another value and another unit are noticed, and additions pass', async (t) => {
  const row = { url: 'http://a', text: 'works', timeMs: 1.8e12 };
  const facts = (rows: readonly object[]) => jsonFacts(rows, { values: /url/ });
  const lost = (...rows: object[]) => lostFacts(facts([row]), facts(rows));
  t.strictSame(lost({}, { ...row, text: 'is ready', more: 1 }), []);
  t.strictSame(lost({ url: 'tcp://a', timeMs: 5 }), [
    '[].url = "http://a"',
    '[].text: string',
    '[].timeMs: epoch milliseconds',
  ]);
});
