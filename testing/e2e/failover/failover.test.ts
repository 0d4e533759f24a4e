// Runs the failover examples and the corpus of flawed applications KUBELAB_REPEAT times, and then guards.ts,
// which checks that a failover test cannot pass by accident. KUBELAB_SCENARIOS selects tests by
// space-separated parts of their names, and mistakes also by their row.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import { checkExample, expectedFailures, failoverExamples } from '../src/failover.js';
import { mustRun } from '../src/run.js';
import { checkCorpus } from './corpus/check.js';
import { mistakes } from './corpus/corpus.js';
import { checkGuards } from './guards.js';
import { checkJobs } from './jobs.js';

const repetitions = Number(process.env.KUBELAB_REPEAT ?? 1);
const filters = (process.env.KUBELAB_SCENARIOS ?? '').split(' ');
const isSelected = (name: string) => filters.some((word) => name.includes(word));
const exampleNames = Object.keys(expectedFailures).filter(isSelected);
const selectedMistakes = mistakes.filter(
  ({ name, row }) => isSelected(`corpus/${name}`) || filters.includes(row),
);
const { KUBELAB_REPORTS: reportsFolder } = process.env;
const imageArchive = join(failoverExamples, 'databases.tar');
const timeout = 1_300_000;

t.setTimeout(0);
// All examples outside web/ need the database image.
if (exampleNames.some((name) => !name.startsWith('web/')) && !existsSync(imageArchive)) {
  const script = join(failoverExamples, '../../testing/e2e/failover/build-image.sh');
  await mustRun('bash', [script, join(failoverExamples, 'Dockerfile'), imageArchive], { timeoutMs: timeout });
}
for (let round = 1; round <= repetitions; round += 1) {
  for (const name of exampleNames)
    await t.test(`${name}, run ${round}`, { timeout }, (t) => checkExample(t, name));
  if (selectedMistakes.length > 0)
    await t.test(`corpus, run ${round}`, { timeout: 3 * timeout }, (t) =>
      checkCorpus(t, selectedMistakes, reportsFolder && join(reportsFolder, String(round))),
    );
}
if (isSelected('guards')) await t.test('guards', { timeout }, checkGuards);
if (isSelected('jobs')) await t.test('jobs', { timeout }, checkJobs);
