// Tests planted bugs: deliberate edits to a service's compiled code, which prove that the simulation's checks
// detect real bugs.

import { readFileSync } from 'node:fs';
import t from 'tap';
import { applyEdits, type PlantedBug } from '../src/planted/bugs.js';
import { controllerBugs } from '../src/planted/controller-bugs.js';
import { historyBugs } from '../src/planted/history-bugs.js';
import { importWithBug } from '../src/planted/load.adapter.js';
import { storeBugs } from '../src/planted/store-bugs.js';

const bugsByService: readonly (readonly [string, Readonly<Record<string, PlantedBug>>])[] = [
  ['@kubelab/etcd-raft', storeBugs],
  ['@kubelab/controller-manager', controllerBugs],
  ['@kubelab/history-service', historyBugs],
];

t.test('each edit of each bug matches the compiled code exactly once', async (t) => {
  for (const [name, bugs] of bugsByService)
    for (const [bug, { edits }] of Object.entries(bugs)) {
      const readCompiledCode = (file: string) =>
        readFileSync(new URL(file, import.meta.resolve(name)), 'utf8');
      for (const edit of edits) t.doesNotThrow(() => applyEdits(readCompiledCode(edit.file), [edit]), bug);
    }
});

t.test('an edit that no longer matches the code is reported', async (t) => {
  const edit = { file: 'a.js', find: 'x = 1', replace: 'x = 2' };
  t.equal(applyEdits('let x = 1;', [edit]), 'let x = 2;');
  t.throws(() => applyEdits('let y = 1;', [edit]), {
    message: 'a.js contains this 0 times instead of once: x = 1',
  });
  t.throws(() => applyEdits('x = 1; x = 1;', [edit]), { message: /2 times/ });
});

t.test('planting a bug in a service leaves the plain import of that service unchanged', async (t) => {
  const [edit] = storeBugs.followerReadsLocally.edits;
  const plainModule = await importWithBug('@kubelab/etcd-raft/core', undefined);
  const plantedModule = await importWithBug('@kubelab/etcd-raft/core', 'followerReadsLocally');
  t.notOk(String(plainModule.Raft).includes(edit.replace));
  t.ok(String(plantedModule.Raft).includes(edit.replace));
  t.equal(await importWithBug('@kubelab/etcd-raft/core', undefined), plainModule);
});
