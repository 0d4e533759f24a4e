// Checks that `kubelab shake` finds each deliberate bug of the example operators in examples/shake.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { readScenarioFile } from '@kubelab/chaos-engine/scenario';
import { builtInIgnores } from '@kubelab/checker/objects';
import { createRealWorld } from '@kubelab/world';
import { startCluster } from 'kubelab';
import t from 'tap';
import { Baseline } from '../src/features/shake/baseline.js';
import { parsePlan, planText } from '../src/features/shake/plan-text.js';
import { derivePlans } from '../src/features/shake/plans.js';
import { type RunSettings, runInNewCluster } from '../src/features/shake/run.js';
import { stagesOf } from '../src/features/shake/stages.js';

const directory = fileURLToPath(new URL('../../../examples/shake', import.meta.url));
const world = createRealWorld({ host: 'test' });
const readme = readFileSync(join(directory, 'README.md'), 'utf8');
/**
 * The README's table of bugs. Each match captures the operator, the bug's name, and the fault plan that
 * exposes the bug.
 */
const bugRows = [...readme.matchAll(/^\| (\w+) \| `([\w-]+)` \|.*\| `(step .*)` \|$/gm)];
const operatorCommands = { shop: [process.execPath, 'dist/shop.js'], team: ['python3', 'team.py'] };
/** The difference that each bug must cause. */
const symptoms: Readonly<Record<string, RegExp>> = {
  'one-check': /books-client is missing/,
  'unsaved-password': /\.data\.password differs from/,
  'state-in-memory': /books-server was created 2 times/,
  'count-from-cache': /books-till-\* .* was created \d+ times/,
  'stale-deletion': /books-orders was created 3 times/,
  'finalizer-first': /books-orders exists/,
  'delete-event': /kube-public\/red exists/,
  'name-for-uid': /uid of a deleted teams/,
  'name-in-status': /red-token-\* .* exists 2 times/,
  'status-first': /kube-public\/red is missing/,
  'no-retry': /kube-public\/red is missing/,
  'no-resync': /kube-public\/red is missing/,
};

function makeSettings(command: readonly string[], idleTimeoutMs: number): RunSettings {
  return {
    world,
    signal: new AbortController().signal,
    launchCluster: async () => ({
      cluster: await startCluster({
        crds: [join(directory, 'crds.yaml')],
        controllers: ['garbage-collector'],
        scheduler: false,
      }),
    }),
    operator: { command, env: process.env, directory },
    identity: { user: 'operator', groups: ['system:masters'] },
    ignores: builtInIgnores,
    quietMs: 200,
    idleTimeoutMs,
    timeoutMs: 120_000,
  };
}

t.setTimeout(450_000);
t.jobs = 2;
t.strictSame(
  bugRows.map(([, , bug]) => bug),
  Object.keys(symptoms),
  'the README has a plan for each bug',
);

for (const [operator, command] of Object.entries(operatorCommands))
  t.test(
    `each mistake of ${operator} is exposed by its fault plan, and the correct operator passes`,
    { timeout: 450_000 },
    async (t) => {
      const { scenario } = await readScenarioFile(world.disk, join(directory, `${operator}.yaml`), {
        customKinds: true,
      });
      const stages = stagesOf(operator, scenario.steps);
      // Without faults, all variants of the operator behave the same.
      let baseline = new Baseline(stages, [], builtInIgnores);
      while (baseline.runs.length < 2) {
        const run = await runInNewCluster(makeSettings(command, 2_000), { baseline });
        baseline = new Baseline(stages, [...baseline.runs, run], builtInIgnores);
      }
      const derivedPlans = derivePlans(baseline).map(planText);
      for (const [, , bug = '', planName = ''] of bugRows.filter((row) => row[1] === operator)) {
        const plan = parsePlan(planName);
        assert(plan !== undefined, planName);
        t.ok(derivedPlans.includes(planName), `${planName} is derived`);
        const [buggyRun, correctRun] = await Promise.all([
          runInNewCluster(makeSettings([...command, bug], 2_000), { baseline, plan }),
          runInNewCluster(makeSettings(command, 20_000), { baseline, plan }),
        ]);
        t.match(buggyRun.differences.map((difference) => difference.text).join('\n'), symptoms[bug], bug);
        t.strictSame(
          [buggyRun.hasFired, correctRun.hasFired, correctRun.differences],
          [true, true, []],
          planName,
        );
      }
    },
  );
