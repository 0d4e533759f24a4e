// Diagnoses the recordings of real failover tests again, and scores their causes (replay/README.md).
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { loadRecording, replay, replayFolder } from './replay/recording.js';
import { parts, readLabels, scoreCauses, scorePart, totalOf } from './replay/score.js';

const scores = {
  tuning: { right: 104, wrong: 0, extra: 0, missing: 1, unknown: 0 },
  'held-out': { right: 34, wrong: 1, extra: 1, missing: 0, unknown: 1 },
};

for (const part of parts)
  t.test(`the causes of the ${part} part keep their score`, async (t) => {
    t.strictSame(totalOf(scorePart(part)), scores[part]);
  });

t.test('the timeouts in the queue of a new pod belong to its start alone', async (t) => {
  for (const name of ['quotes', 'quotes-busy'])
    for (const { causes = [] } of replay(loadRecording(name)).filter((row) => row.name !== 'freeze'))
      t.strictSame(
        causes.filter(({ symptom }) => symptom.includes('timeout')).map(({ id }) => id),
        ['ready-too-early'],
      );
});

t.test('every recording is labelled in exactly one part, and the corpus stays under 10 MB', async (t) => {
  const folder = join(replayFolder, 'recordings');
  const files = readdirSync(folder);
  const labelled = parts.flatMap((part) => Object.values(readLabels(part)).flatMap(Object.keys));
  t.strictSame(labelled.map((name) => `${name}.json.br`).sort(), files.toSorted());
  const bytes = files.reduce((sum, file) => sum + statSync(join(folder, file)).size, 0);
  t.ok(bytes < 10_000_000, `${bytes} bytes`);
});

t.test('a third of the applications is held out', async (t) => {
  const tuning = Object.keys(readLabels('tuning'));
  const heldOut = Object.keys(readLabels('held-out'));
  t.notOk(heldOut.some((application) => tuning.includes(application)));
  t.ok(heldOut.length * 2 >= tuning.length, `${heldOut.length} held out, ${tuning.length} for tuning`);
});

t.test('each expected or reported cause has one outcome', async (t) => {
  const none = { right: 0, wrong: 0, extra: 0, missing: 0, unknown: 0 };
  const expected = ['single-replica@db'];
  t.strictSame(scoreCauses(expected, expected), { ...none, right: 1 });
  t.strictSame(scoreCauses(expected, ['single-replica@web']), { ...none, wrong: 1 });
  t.strictSame(scoreCauses(expected, [...expected, 'no-timeout@web']), { ...none, right: 1, extra: 1 });
  t.strictSame(scoreCauses(expected, ['unknown']), { ...none, missing: 1, unknown: 1 });
  t.strictSame(scoreCauses([], ['no-timeout@web']), { ...none, extra: 1 });
});
