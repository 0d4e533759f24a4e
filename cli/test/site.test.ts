// Tests `kubelab site`, which writes a static website that runs labs and exercises in the browser.

import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { createRealWorld } from '@kubelab/world';
import t from 'tap';
import { writeSite } from '../src/actions/site/write-site.js';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const noop = () => undefined;
const terminal = { print: noop, write: noop, progress: noop, colour: false };
const host = { world: createRealWorld({ host: 'test' }), root, version: '1.2.3', terminal, env: {} };
const makeLabYaml = (file: string) => `title: Mine\ngoal: Learn.\nsteps:\n  - apply: ${file}\n`;
const manifest = 'apiVersion: v1\nkind: Namespace\nmetadata: { name: mine }\n';

function readBuildId(siteFolder: string): string | undefined {
  return /name="kubelab-tab" content="(\w+)"/.exec(readFileSync(join(siteFolder, 'index.html'), 'utf8'))?.[1];
}

t.test('custom labs and exercises change the build id, and unused files are not published', async (t) => {
  const directory = t.testdir({
    labs: {
      'README.md': '',
      mine: { 'lab.yaml': makeLabYaml('ns.yaml'), 'ns.yaml': manifest, 'grades.yaml': '' },
    },
  });
  const siteFolder = join(directory, 'new/site');
  await writeSite(host, siteFolder, {});
  const firstBuildId = readBuildId(siteFolder);
  writeFileSync(join(siteFolder, 'CNAME'), '');
  writeFileSync(join(siteFolder, 'assets/slides.pdf'), '');
  await writeSite(host, siteFolder, {
    labs: join(directory, 'labs'),
    exercises: join(root, 'examples/exercises'),
    play: false,
  });
  t.not(readBuildId(siteFolder), firstBuildId);
  t.notOk(existsSync(join(siteFolder, `assets/worker-${firstBuildId}.js`)));
  t.ok(existsSync(join(siteFolder, 'CNAME')));
  t.ok(existsSync(join(siteFolder, 'assets/slides.pdf')));
  t.equal(statSync(join(siteFolder, 'index.html')).mode & 0o044, 0o044 & ~process.umask(), 'world-readable');
  const files = JSON.parse(
    readFileSync(join(siteFolder, `assets/material-${readBuildId(siteFolder)}.json`), 'utf8'),
  );
  const publishedPaths = [...new Map<string, string>(files).keys()];
  t.strictSame(
    publishedPaths.filter((path) => path.includes('/mine/')),
    ['examples/labs/mine/lab.yaml', 'examples/labs/mine/ns.yaml'],
  );
  t.ok(publishedPaths.some((path) => path.startsWith('own/exercises/manifests/')));
});

t.test('mistakes are reported before anything is written', async (t) => {
  const directory = t.testdir({
    'outside.yaml': manifest,
    empty: {},
    exercises: { 'mine.yaml': 'title: [' },
    labs: { mine: { 'lab.yaml': makeLabYaml('../../outside.yaml') } },
  });
  const pathTo = (name: string) => join(directory, name);
  await t.rejects(writeSite(host, directory, {}), /contains other files/);
  await t.rejects(writeSite(host, pathTo('site'), { exercises: pathTo('exercises') }), /mine.yaml, line/);
  await t.rejects(writeSite(host, pathTo('site'), { labs: pathTo('empty') }), /has no NAME\/lab.yaml/);
  await t.rejects(writeSite(host, pathTo('site'), { labs: pathTo('labs') }), /outside.yaml/);
  t.notOk(existsSync(pathTo('site')));
});
