import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { isBriefRun } from '../src/brief.js';
import { root } from '../src/cluster.js';
import { reserveEchoPort, untilSubnetIsFree } from '../src/port-locks.js';
import { mustRun, run } from '../src/run.js';
import { runSteps } from '../src/run-steps.js';
import { npmStartSteps, toLocalStep, tourSteps } from '../src/tours.js';

/** A copy of the checkout, because the commands use its `.kubelab` folder and the default ports. */
const checkoutCopy = mkdtempSync(join(tmpdir(), 'kubelab-readme-'));
const env = { CI: 'true', KUBELAB_QUIET: '1' };

t.before(async () => {
  for (const name of readdirSync(root))
    if (!['.git', '.kubelab', '.tap', 'node_modules'].includes(name))
      cpSync(join(root, name), join(checkoutCopy, name), { recursive: true, preserveTimestamps: true });
  // Skip .cache, because parallel tests download programs into it.
  const packages = readdirSync(join(root, 'node_modules')).filter((name) => name !== '.cache');
  mkdirSync(join(checkoutCopy, 'node_modules'));
  await mustRun('cp', ['-al', ...packages, join(checkoutCopy, 'node_modules')], {
    cwd: join(root, 'node_modules'),
  });
});
t.teardown(async () => {
  await run(process.execPath, [join(checkoutCopy, 'dist/kubelab.mjs'), 'down'], { timeoutMs: 60_000 });
  rmSync(checkoutCopy, { recursive: true, force: true });
});

t.test("the README's Node.js quick start and the tour work as written", async (t) => {
  await reserveEchoPort();
  await untilSubnetIsFree(6443);
  // A shortened test run stops after the first kill, because the Docker Compose test covers the whole tour.
  const briefStepCount = tourSteps.findIndex(({ command }) => command.endsWith('kill leader')) + 1;
  const steps = isBriefRun ? tourSteps.slice(0, briefStepCount) : tourSteps;
  await runSteps(t, [...npmStartSteps, ...steps.map(toLocalStep)], { cwd: checkoutCopy, env });
});
