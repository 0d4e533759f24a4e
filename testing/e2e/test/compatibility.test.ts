// Checks the CLI and the library types against recordings of earlier releases. A "fact" is one recorded
// property, such as a flag or the type of a JSON field. See testing/e2e/fixtures/compatibility/README.md.

import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { root } from '../src/cluster.js';
import { compatibilityCalls } from '../src/compatibility/calls.js';
import { collectDeclaredFacts } from '../src/compatibility/declared.js';
import { findLostFacts, fixturesFolder, jsonFacts } from '../src/compatibility/facts.js';
import { addRelease, listTypeFolders, readRecordedFacts, readReleases } from '../src/compatibility/record.js';
import { run } from '../src/run.js';

const tempFolder = mkdtempSync(join(tmpdir(), 'kubelab-compatibility-'));
t.teardown(() => rmSync(tempFolder, { recursive: true, force: true }));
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
  const files = [join(fixturesFolder, 'library-types.ts')];
  writeFileSync(join(tempFolder, 'tsconfig.json'), JSON.stringify({ compilerOptions, files }));
  return run(join(root, 'node_modules/.bin/tsc'), ['-p', tempFolder]);
}

t.test('released commands, flags, defaults, names and scenario syntax still exist', async (t) => {
  const currentFacts = await collectDeclaredFacts(root);
  for (const [subject, facts] of Object.entries(readRecordedFacts('declared.json'))) {
    t.strictSame(findLostFacts(facts, currentFacts[subject]), [], subject);
  }
});

t.test('code for the released library types still compiles', async (t) => {
  for (const folder of listTypeFolders()) {
    const { code, stdout } = await compareTypes({ released: folder, current: currentTypes });
    t.strictSame({ code, stdout }, { code: 0, stdout: '' });
  }
});

t.test('compatibility.long.test.ts still makes every recorded call', async (t) => {
  t.strictSame(
    findLostFacts(
      Object.keys(readRecordedFacts('observed.json')),
      compatibilityCalls.map(({ line }) => line),
    ),
    [],
  );
});

t.test('a renamed or narrowed option is detected, and a new one passes', async (t) => {
  const modifiedTypes = join(tempFolder, 'types');
  cpSync(currentTypes, modifiedTypes, { recursive: true });
  const originalSource = readFileSync(join(modifiedTypes, 'options.d.ts'), 'utf8');
  for (const [replacement, shouldCompile] of [
    ['ports?: number', false],
    ['port?: 1', false],
    ['more?: 1; port?: number', true],
  ] as const) {
    writeFileSync(join(modifiedTypes, 'options.d.ts'), originalSource.replace('port?: number', replacement));
    t.equal(
      (await compareTypes({ released: currentTypes, current: modifiedTypes })).code === 0,
      shouldCompile,
      replacement,
    );
  }
});

t.test('removed fields, changed values and changed units are detected, and additions pass', async (t) => {
  const row = { url: 'http://a', text: 'works', timeMs: 1.8e12 };
  const factsOf = (rows: readonly object[]) => jsonFacts([rows], { exactValuePaths: /url/ });
  const factsLostBy = (...rows: object[]) => findLostFacts(factsOf([row]), factsOf(rows));
  t.strictSame(factsLostBy({}, { ...row, text: 'is ready', more: 1 }), []);
  t.strictSame(factsLostBy({ url: 'tcp://a', timeMs: 5 }), [
    '[].text has one type',
    '[].text: string',
    '[].timeMs: epoch milliseconds',
    '[].url = "http://a"',
  ]);
});

t.test('the record protects a released flag, field and export', async (t) => {
  const facts = { ...readRecordedFacts('declared.json'), ...readRecordedFacts('observed.json') };
  for (const [subject, fact] of [
    ['kubelab up', '--nodes VALUE'],
    ['status -o json', '.ready: boolean'],
    ['library exports', 'startCluster'],
  ] as const) {
    const remainingFacts = facts[subject]?.filter((other) => other !== fact);
    t.strictSame(findLostFacts(facts[subject], remainingFacts), [fact]);
  }
});

t.test('a release adds only its new facts, and a second run drops those that depend on timing', async (t) => {
  const record = { status: { '1.0': ['old', 'rare'] } };
  const first = addRelease(
    record,
    { status: ['old', 'new', 'early'] },
    { version: '1.1', isRepeated: false },
  );
  const second = addRelease(first.record, { status: ['new', 'late'] }, { version: '1.1', isRepeated: true });
  t.strictSame(second, {
    record: { status: { '1.0': ['old', 'rare'], '1.1': ['new'] } },
    droppedFacts: ['status: late', 'status: early'],
  });
});

t.test('a changed duration unit and an array item of the wrong type are detected', async (t) => {
  const factsOf = (tookMs: readonly unknown[]) =>
    jsonFacts([{ tookMs }], { lowerBounds: { '.tookMs[]': 100 } });
  const factsLostBy = (...tookMs: unknown[]) => findLostFacts(factsOf([1_500, 0]), factsOf(tookMs));
  t.strictSame(factsLostBy(9_000), []);
  for (const rescaledDuration of [1.5, 2, 1_500_000])
    t.strictSame(factsLostBy(rescaledDuration), ['.tookMs[] is between 100 and 100000']);
  t.strictSame(factsLostBy(1_500, '0'), ['.tookMs[] has one type']);
});

t.test('each release since 0.14.1 is recorded before the changelog gets another section', async (t) => {
  const sections: string[] = readFileSync(join(root, 'CHANGELOG.md'), 'utf8').match(/(?<=^## )\S+/gm) ?? [];
  const requiredVersions = ['0.13.0', '0.14.1', ...sections.slice(1, sections.indexOf('0.14.1'))];
  const recordedVersions = Object.keys(readReleases());
  t.strictSame(
    findLostFacts(requiredVersions, recordedVersions),
    [],
    'see testing/e2e/fixtures/compatibility/README.md',
  );
});
